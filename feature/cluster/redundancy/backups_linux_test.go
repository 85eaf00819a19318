package redundancy

import "testing"

func TestBackupsOnOneNodeAreASinglePoint(t *testing.T) {
	for _, tt := range []struct {
		to   []string
		want int
	}{
		{nil, 0},
		{[]string{t.TempDir()}, 1},
		{[]string{t.TempDir() + "/absent"}, 1},
		{[]string{t.TempDir(), "https://s3.example.net/backups"}, 0},
	} {
		var r Report
		if NewBackupCheck(tt.to, "n1")(t.Context(), &r); len(r.SinglePoints) != tt.want {
			t.Errorf("%v: %+v", tt.to, r.SinglePoints)
		}
	}
}
