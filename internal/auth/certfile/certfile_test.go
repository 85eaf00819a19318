package certfile

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
)

// Copy copies only the certificate, and nothing that the service could not read itself.
func TestCopy(t *testing.T) {
	dir, out := t.TempDir(), t.TempDir()
	from, to := filepath.Join(dir, "certificate.pem"), filepath.Join(out, "public.pem")
	want := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("DER")}))
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("secret")}))
	if err := os.WriteFile(from, []byte("secret\n"+key+want), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Copy(from, to); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(to); err != nil || string(text) != want {
		t.Errorf("%q, %v", text, err)
	}
	secret := filepath.Join(out, "secret")
	for _, err := range []error{os.Remove(to), os.WriteFile(secret, []byte(key+want), 0o600), os.Remove(from), os.Symlink(secret, from)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := Copy(from, to); err == nil {
		t.Error("a link is followed")
	}
	if _, err := os.Stat(to); err == nil {
		t.Error("a file was published")
	}
}
