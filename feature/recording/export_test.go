package recording

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestPartInheritsTheLastEscrowedEpoch(t *testing.T) {
	root, continues := t.TempDir(), "null"
	for i, part := range []struct {
		own  []escrowRecord
		want string
	}{
		{[]escrowRecord{{Key: "a"}, {Key: "b"}}, "ab"},
		{nil, "b"}, // its node was lost before it had a connector
		{[]escrowRecord{{Key: "c"}}, "bc"},
	} {
		id := fmt.Sprintf("20260101T00000%dZ-aaaaaaaaaaaaaaaa", i)
		dir, manifest := filepath.Join(root, id), fmt.Sprintf(`{"version": 1, "id": %q, "continues": %s}`, id, continues)
		must.Succeed(t, os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(manifest), 0o600), appendRecords(filepath.Join(dir, escrowFile), &part.own))
		var got string
		for _, line := range must.Get(readEscrow(dir))(t) {
			got += line.Key
		}
		if continues = fmt.Sprintf(`{"id": %q}`, id); got != part.want {
			t.Errorf("%s has the keys %q, want %q", id, got, part.want)
		}
	}
}
