package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDetect(t *testing.T) {
	for _, c := range []struct {
		files, dir string
		want       Kind
	}{
		{"", ".", KindUnknown},
		{"lock backup.age", ".", KindUnknown},
		{"core.db seed", ".", KindCore},
		{"seed owner-token", ".", KindCore},
		{"core.db seed static-seed identity.db kms.db", ".", KindCore},
		{"kms/kms.db", ".", KindCore},
		{"kms.db", ".", KindKMS},
		{"static-seed tls/key.pem", ".", KindKMS},
		{"identity.db", ".", KindIdentity},
		{"static-seed seed", ".", KindIdentity},
		{"identity/static-seed identity-door/socket", "identity", KindIdentity},
		{"core.db", "kms", KindKMS},
		{"core.db", "identity", KindIdentity},
		{"core.db", "other", KindUnknown},
		{"", "kms", KindUnknown},
	} {
		root := t.TempDir()
		for _, name := range strings.Fields(c.files) {
			name = filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(name, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := Detect(filepath.Join(root, c.dir)); got != c.want {
			t.Errorf("%q with files %q: got %q, want %q", c.dir, c.files, got, c.want)
		}
	}
}
