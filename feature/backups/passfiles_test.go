package backups

import (
	"crypto/hmac"
	"crypto/sha256"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestPassfileIsBackedUpWithoutTheTPM(t *testing.T) {
	t.Setenv("PATH", "") // no credential can be decrypted
	dir, mac := t.TempDir(), hmac.New(sha256.New, []byte("seal key"))
	mac.Write([]byte("sotto storage key recovery 1\x00kms.pgpass"))
	f := servicesecrets.DatabaseFile{Path: dir + "/kms.pgpass", User: "sotto-kms"}
	must.Succeed(t, os.WriteFile(f.Path+".cred", nil, 0o600), os.WriteFile(f.LocateRecoveryCopy(), secretfile.Key(mac.Sum(nil)).Encrypt([]byte("password")), 0o600))
	for sealKey, want := range map[string]string{"seal key\n": "password", "another": "", "": ""} {
		c := configuration{Path: dir + "/sotto.toml", Files: map[string]savedFile{}, SealedFiles: map[string]savedFile{}}
		c.addPassfile(f)
		var report strings.Builder
		r := restorer{out: &report}
		if r.reportPassfiles(c, []byte(sealKey)); (r.defects == 1) != (sealKey == "another") || (report.Len() == 0) != (want != "") {
			t.Errorf("with %q: the verification finds %d defects: %s", sealKey, r.defects, &report)
		}
		c.openPassfiles([]byte(sealKey))
		if got := string(c.Files["kms.pgpass"].Content); got != want || (len(c.Omitted) == 1) != (want == "") {
			t.Errorf("with %q: got %q, and omitted %q", sealKey, got, c.Omitted)
		}
	}
}
