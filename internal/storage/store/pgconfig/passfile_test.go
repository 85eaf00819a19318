package pgconfig

import (
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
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

func TestCredentialIsFoundForEachReference(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("CREDENTIALS_DIRECTORY", dir)
	t.Setenv("PGPASSFILE", dir+"/environment")
	for _, name := range []string{"environment", "parameter", "service"} {
		must.Succeed(t, os.WriteFile(dir+"/"+name+".cred", nil, 0o600), os.WriteFile(dir+"/sotto-"+name, []byte("*:*:*:*:"+name), 0o600))
	}
	must.Succeed(t, os.WriteFile(dir+"/services", []byte("[with]\npassfile="+dir+"/service\n[without]\nport=1\n"), 0o600))
	for database, want := range map[string]string{
		"postgres://kms@db/kms":                                       "environment",
		"postgres://kms@db/kms?passfile=DIR/parameter":                "parameter",
		"postgres://kms@db/kms?passfile=DIR/absent":                   "",
		"postgres://kms:own@db/kms":                                   "own",
		"postgres://kms@db/kms?service=with&servicefile=DIR/services": "service",
		"host=db service=without servicefile=DIR/services":            "environment",
		"host=db passfile=DIR/parameter user=kms":                     "parameter",
		"host=db passfile = 'DIR/parameter'":                          "parameter",
		`host=db application_name='a\' passfile=DIR/parameter'`:       "environment",
	} {
		if got := must.Get(Parse(strings.ReplaceAll(database, "DIR", dir), ""))(t).Password; got != want {
			t.Errorf("%s: got the password %q, want %q", database, got, want)
		}
	}
}
