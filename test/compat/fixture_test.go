package compat

import (
	"database/sql"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	_ "modernc.org/sqlite"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var writeData = flag.String("write-data", "", "write the fixture of this `release` with its own binary and SDK")

// populate creates an account with keys and rooms, and data of the features.
func (s *server) populate(t *testing.T, name string, features []feature) generation {
	t.Helper()
	email := name + "@example.org"
	// The first account needs the claim code, and every later one an invitation.
	code := s.ctl(t, "organisations", "list")["organisations"].([]any)[0].(map[string]any)["claim"]
	if code == nil {
		code = s.ctl(t, "users", "invite", email)["code"]
	}
	record := s.runClient(t, "populate", email, fmt.Sprint(code))
	must.Get(s.Ctl(must.Context(t), "conferences", "close", "--", decodeJSON[struct{ ClosedRoom string }](t, record).ClosedRoom))(t)
	g := generation{Client: json.RawMessage(record), Features: map[string]json.RawMessage{}}
	for _, f := range features {
		g.Features[f.name] = json.RawMessage(f.write(t, s))
	}
	return g
}

// TestWriteReleasedData generates a release's fixture, except for its configuration files.
func TestWriteReleasedData(t *testing.T) {
	r := release(*writeData)
	if r == "" {
		suite.Inapplicable(t, "runs with -write-data")
	}
	if !slices.Contains(releases, r) {
		t.Fatalf("add %s to the list of releases first", r)
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	binary, client, dir, destination := r.buildBinary(t), r.buildClient(t), lab.TempDir(t), lab.TempDir(t)
	must.Succeed(t, os.Chmod(destination, 0o777)) // the services run as other users
	start := func(config string) *server { return startInstallation(t, r, binary, client, dir, config) }
	var generations []generation
	for i, added := range []struct {
		account  string
		features []feature
	}{{"alice", r.listFeatures()}, {"bob", nil}} {
		s := start("")
		g := s.populate(t, added.account, added.features)
		s.ctl(t, "policy", "set", "-inactive-days", "0", "-session", fmt.Sprintf("%dh", 100+i))
		must.Succeed(t, s.Stop()) // flushes the activity log
		for _, f := range added.features {
			for file, statement := range f.undate {
				updateRows(t, filepath.Join(dir, file), statement)
			}
		}

		s = start("")
		g.Reports = s.readReports(t, r)
		generations = append(generations, g)
		must.Succeed(t, s.Stop())

		// Without its status file a service backs up at once: in full the first time, then incrementally.
		for _, status := range listBackupStatuses(dir) {
			if err := os.Remove(status); err != nil {
				t.Fatal(err)
			}
		}
		s = start(fmt.Sprintf("backup.keys = [%q]\nbackup.to = [%q]\n", key.Recipient(), destination))
		must.WaitFor(t, "a backup of each service", func() bool { return s.hasFinishedBackups(t, r) })
		must.Succeed(t, s.Stop())
		for _, file := range glob(dir, "backup", "*set*.json") { // they name the destination
			must.Succeed(t, os.Remove(file))
		}
	}

	for _, old := range []string{backupsDir, manualBackup} {
		if err := os.RemoveAll(r.path(old)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(r.path(backupsDir), os.DirFS(destination)); err != nil {
		t.Fatal(err)
	}
	writeFile(t, r.path(backupKey), key.String()+"\n")
	if r.includes(sinceBackupSets) {
		config := lab.WriteFile(t, "sotto.toml", fmt.Sprintf("backup.keys = [%q]\nbackup.to = ['/mnt/nas/sotto']\n", key.Recipient()))
		writeFile(t, r.path(kitFile), run(t, binary, "recovery-kit", "--config", config, "--data", dir, "--key-file", r.path(backupKey)))
	}
	writeFile(t, r.path(passphraseFile), "a passphrase for test data\n")
	manual := filepath.Join(lab.TempDir(t), manualBackup) // the files of messages are copied next to it
	run(t, binary, "backup", "-data", dir, "-output", manual, "-passphrase-file", r.path(passphraseFile))
	writeFile(t, r.path(manualBackup), readFile(t, manual))
	run(t, "tar", "czf", r.path(dataArchive), "--owner=0", "--group=0", "--numeric-owner", "-C", dir, ".")
	writeFile(t, r.path(contentsFile), encodeJSON(t, generations)+"\n")
	checkNoPaths(t, dir)
	checkNoPaths(t, r.path())
}

// readReports returns the output of the commands that list stored data. Devices and invitations are
// left out, because they expire.
func (s *server) readReports(t *testing.T, r release) map[string]map[string]any {
	t.Helper()
	commands := []string{"activity -limit 1000", "audit", "organisations list", "users list", "policy get"}
	for _, f := range r.listFeatures() {
		commands = append(commands, f.reports...)
	}
	reports := map[string]map[string]any{}
	for _, args := range commands {
		reports[args] = s.ctl(t, strings.Fields(args)...)
	}
	return reports
}

// hasFinishedBackups relies on the status files only for a release without sets, which writes them at
// the end of a backup.
func (s *server) hasFinishedBackups(t *testing.T, r release) bool {
	t.Helper()
	if !r.includes(sinceBackupSets) {
		return len(listBackupStatuses(s.DataDir)) == len(glob(s.DataDir, "*.db"))+len(glob(s.DataDir, "*", "*.db"))
	}
	sets := decodeJSON[struct{ Sets []struct{ State string } }](t, s.admin.get(t, "/admin/v1/backups")).Sets
	return len(sets) > 0 && sets[0].State == "complete"
}

func listBackupStatuses(dir string) []string {
	return append(glob(dir, "backup", "*-status.json"), glob(dir, "*", "backup", "*-status.json")...)
}

// updateRows runs a statement in an SQLite database, and fails if it changes nothing.
func updateRows(t *testing.T, file, statement string) {
	t.Helper()
	db, err := sql.Open("sqlite", file+"?_pragma=busy_timeout(60000)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	result, err := db.ExecContext(t.Context(), statement)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := result.RowsAffected(); err != nil || n == 0 {
		t.Fatalf("%s: %d rows, %v", statement, n, err)
	}
}

// checkNoPaths fails if a file below dir names a directory of this machine.
func checkNoPaths(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			if text := readFile(t, file); strings.Contains(text, filepath.Join(os.TempDir(), "sotto-")) || strings.Contains(text, *tree) {
				t.Errorf("%s contains a path of this machine", file)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
