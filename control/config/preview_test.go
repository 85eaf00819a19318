package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPreviewRevealsNoSecret(t *testing.T) {
	running, err := Load("", []byte("[store]\ndatabase = \"postgres://sotto:classified@localhost/sotto\"\n"+
		"[[turn.realms]]\nname = \"b.example\"\nserves = [\"https://b.example\"]\nusers = [\"dora:classified\"]\n"))
	if err != nil {
		t.Fatal(err)
	}
	masked := FormatMasked(running)
	if strings.Contains(masked, "classified") {
		t.Errorf("a secret is not masked:\n%s", masked)
	}
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("not a database URL"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, line := range map[string]string{
		"masked":      `database = "********"`,
		"wrong guess": `database = "postgres://sotto:guess@localhost/sotto"`,
		"file":        `database_file = "` + file + `"`,
		"absent file": `database_file = "` + file + `.absent"`,
	} {
		report := Preview([]byte(strings.Replace(masked, `database = "********"`, line, 1)), running)
		if changed := NeedsRestart(running.Static, report.Config.Static); report.Err() != nil || len(changed) > 0 {
			t.Errorf("%s: changed %v, %v", name, changed, report.Err())
		}
	}
}

func TestAdminNameIsValidated(t *testing.T) {
	for keys, want := range map[string]string{
		`admin_url = "https://admin.example.org/console"`:                                          "server.admin_url",
		`admin_url = "http://localhost:8444"`:                                                      "server.admin_url",
		`admin_cert_file = "/c.pem"`:                                                               "set without admin_key_file",
		"admin_url = \"https://[::1]\"\nadmin_cert_file = \"/c.pem\"\nadmin_key_file = \"/k.pem\"": "needs a host name",
	} {
		if _, err := Load("", []byte("[server]\n"+keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", keys, err, want)
		}
	}
}

func TestPreviewConfirmsNoDatabaseGuess(t *testing.T) {
	const secret = "postgres://sotto:classified@localhost/sotto"
	running, err := Load("", []byte("[store]\ndatabase = \""+secret+"\"\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{`database = "********"`, `database_file = "/absent"`} {
		for _, guess := range []string{secret, "postgres://sotto:wrong@localhost/sotto"} {
			if err := Preview([]byte("[store]\n"+line+"\n[kms]\ndatabase = \""+guess+"\"\n"), running).Err(); err != nil {
				t.Errorf("%s, and the guess %s: %v", line, guess, err)
			}
		}
	}
	if Preview([]byte("[store]\ndatabase = \""+secret+"\"\n[kms]\ndatabase = \""+secret+"\"\n"), running).Err() == nil {
		t.Error("a document that repeats its own database URL is valid")
	}
}
