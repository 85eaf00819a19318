package pgconfig

import (
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/must"
)

func TestCredentialReplacesPassfile(t *testing.T) {
	passfile, delivered := t.TempDir()+"/kms.pgpass", t.TempDir()
	database := "postgres://kms@db1,db2/kms?passfile=" + passfile
	t.Setenv("CREDENTIALS_DIRECTORY", delivered)
	t.Setenv("PATH", "")
	must.Succeed(t, os.WriteFile(passfile+".cred", nil, 0o600))
	if _, err := Parse(database, ""); err == nil || !strings.Contains(err.Error(), "seal-key protect") {
		t.Errorf("with an unreadable credential: %v", err)
	}
	for _, file := range []string{delivered + "/sotto-kms.pgpass", passfile} { // in rising precedence
		must.Succeed(t, os.WriteFile(file, []byte("*:*:core:core:other\n*:*:kms:kms:"+file+"\n"), 0o600))
		if got := must.Get(Parse(database, ""))(t).Password; got != file {
			t.Errorf("got the password %q, want that of %s", got, file)
		}
	}
}
