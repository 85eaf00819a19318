package operationstest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/feature/access"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The backup of a running appliance restores its secrets, and a closed room stays closed.
func TestBackupOfARunningAppliance(t *testing.T) {
	t.Parallel()
	r := appliancelab.Start(t, lab.Config{})
	if err := os.WriteFile(datadir.WebhookSecret(r.DataDir), []byte("whsec_c2VjcmV0"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, opened, _ := r.RunCtl(t, "conferences", "open")
	room := appliancelab.FindRoom(t, opened)
	if code, _, errs := r.RunCtl(t, "conferences", "close", room); code != 0 {
		t.Fatalf("close: %s", errs)
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	private, public := lab.WriteFile(t, "key", key.String()+"\n"), lab.WriteFile(t, "key.pub", key.Recipient().String()+"\n")
	phrase, short := lab.WriteFile(t, "phrase", "correct horse battery\n"), lab.WriteFile(t, "short", "horse\n")
	file, byPhrase := filepath.Join(t.TempDir(), "b.age"), filepath.Join(t.TempDir(), "p.age")
	here := []string{"-config", r.ConfigFile, "-data", r.DataDir}
	with := func(command string, args ...string) (int, string) {
		t.Helper()
		code, out, errs := lab.Run(t, append(append([]string{command}, args...), here...)...)
		return code, out + errs
	}
	for _, x := range []struct {
		code int
		part string
		args []string
	}{
		{0, " rows of ", []string{"backup", "-output", file, "-key-file", public}},
		{0, " rows of ", []string{"backup", "-output", byPhrase, "-passphrase-file", phrase}},
		{1, "exists", []string{"backup", "-output", file, "-key-file", private}},
		{1, "12 characters", []string{"backup", "-output", file + "2", "-passphrase-file", short}},
		{2, "passphrase-file", []string{"backup", "-output", file + "2"}},
		{0, "is valid", []string{"restore", "-verify", "-from", file, "-key-file", private}},
		{0, "is valid", []string{"restore", "-verify", "-from", byPhrase, "-passphrase-file", phrase}},
		{1, "private keys", []string{"restore", "-verify", "-from", file, "-key-file", public}},
		{1, "passphrase", []string{"restore", "-verify", "-from", file, "-passphrase-file", phrase}},
		{1, "serves", []string{"restore", "-force", "-from", file, "-key-file", private}},
	} {
		if slices.Contains(x.args, byPhrase) && !suite.Selected(suite.Appliance) {
			continue // scrypt takes seconds
		}
		if code, out := with(x.args[0], x.args[1:]...); code != x.code || !strings.Contains(out, x.part) {
			t.Errorf("%v: code %d, want %d and %q in: %s", x.args, code, x.code, x.part, out)
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the backup: %v, %v", info, err)
	}
	if left, err := filepath.Glob(filepath.Join(filepath.Dir(file), ".*")); err != nil || len(left) > 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
	if err := r.Shutdown(); err != nil {
		t.Fatal(err)
	}
	if code, out := with("restore", "-from", file, "-key-file", private); code != 1 || !strings.Contains(out, "-force") {
		t.Errorf("over a data folder in use: %d, %s", code, out)
	}

	// An empty machine.
	there := lab.TempDir(t)
	if code, out, errs := lab.Run(t, "restore", "-from", file, "-key-file", private, "-config", r.ConfigFile, "-data", there); code != 0 {
		t.Fatalf("restore: %s%s", out, errs)
	}
	for _, name := range []string{"seed", "owner-token", "admin/token", "webhook-secret"} {
		was, err := os.ReadFile(filepath.Join(r.DataDir, name))
		if err != nil {
			t.Fatal(err)
		}
		if is, err := os.ReadFile(filepath.Join(there, name)); err != nil || string(is) != string(was) {
			t.Errorf("%s did not come back: %v", name, err)
		}
	}
	again := appliancelab.Start(t, lab.Config{DataDir: there})
	if code, _, errs := again.RunCtl(t, "tokens", "join", room); code == 0 || !strings.Contains(errs, "not found") {
		t.Errorf("the closed room: %d, %s", code, errs)
	}
	_, opened, _ = again.RunCtl(t, "conferences", "open")
	if code, _, errs := again.RunCtl(t, "tokens", "join", appliancelab.FindRoom(t, opened)); code != 0 {
		t.Errorf("another room: %s", errs)
	}
}

// An incremental backup is restored with the full backup in its directory, or with the one that
// -full names.
func TestRestoreIncremental(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	r, key := appliancelab.Start(t, lab.Config{}), must.Get(age.GenerateX25519Identity())(t)
	_, opened, _ := r.RunCtl(t, "conferences", "open")
	if code, _, errs := r.RunCtl(t, "conferences", "close", appliancelab.FindRoom(t, opened)); code != 0 {
		t.Fatalf("close: %s", errs)
	}
	there, elsewhere := t.TempDir(), t.TempDir()
	name := backup.Name{Of: "core", Made: time.Unix(0, 0)}
	source := backup.Source{Dir: r.DataDir, Files: []string{"seed", "owner-token"}, Store: store.Config{Database: filepath.Join(r.DataDir, "core.db"), Domains: []*store.Domain{signaling.Domain, activity.Domain, access.Domain}}}
	put := func(name backup.Name) (string, backup.Manifest) {
		t.Helper()
		file, err := os.Create(filepath.Join(there, name.String()))
		if err != nil {
			t.Fatal(err)
		}
		m, err := backup.Write(t.Context(), file, source, key.Recipient())
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
		return file.Name(), m
	}
	full, m := put(name)
	had := m.Remember(name.String())
	source.Full = &had
	part, _ := put(backup.Name{Of: "core", Made: time.Unix(3600, 0), On: name.Made})
	private := lab.WriteFile(t, "key", key.String()+"\n")
	verify := func(want int, part string, args ...string) {
		t.Helper()
		code, out, errs := lab.Run(t, append([]string{"restore", "-verify", "-key-file", private, "-data", r.DataDir}, args...)...)
		if code != want || !strings.Contains(out+errs, part) {
			t.Errorf("%v: %d, %s%s", args, code, out, errs)
		}
	}
	verify(0, "is valid: ", "-from", part)
	moved := filepath.Join(elsewhere, "full")
	if err := os.Rename(full, moved); err != nil {
		t.Fatal(err)
	}
	verify(1, "-full", "-from", part)
	verify(0, "is valid: ", "-from", part, "-full", moved)
}

// Root restores a service's files as the service's user, and backs up only files that this user can
// read.
func TestBackupOfAnotherUser(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	suite.RequireRoot(t)
	const uid = 60901
	above := lab.TempDir(t)
	if err := os.Chmod(above, 0o711); err != nil {
		t.Fatal(err)
	}
	folder := func(name string) string {
		t.Helper()
		name = filepath.Join(above, name)
		if err := errors.Join(os.Mkdir(name, 0o700), os.Chown(name, uid, uid)); err != nil {
			t.Fatal(err)
		}
		return name
	}
	was, data, databases := filepath.Join(above, "was"), folder("kms"), folder("databases")
	if code, out, errs := lab.Run(t, "kms", "init", "-data", was, "-new-shares", "3/5"); code != 0 {
		t.Fatalf("%s%s", out, errs)
	}
	if err := os.WriteFile(filepath.Join(was, "static-seed"), []byte("seed"), 0o600); err != nil {
		t.Fatal(err)
	}
	private, file := lab.WriteFile(t, "key", must.Get(age.GenerateX25519Identity())(t).String()+"\n"), filepath.Join(t.TempDir(), "kms.age")
	if out, err := lab.RunCombined(t, "kms", "backup", "-data", was, "-output", file, "-key-file", private); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	database := filepath.Join(databases, "kms.db")
	if out, err := lab.RunCombined(t, "kms", "restore", "-data", data, "-database", database, "-from", file, "-key-file", private); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, name := range []string{database, filepath.Join(data, "static-seed"), filepath.Join(data, "lock")} {
		if info, err := os.Stat(name); err != nil || appliancelab.OwnerOf(info) != uid {
			t.Errorf("%s has another owner: %v, %v", name, info, err)
		}
	}

	secret := filepath.Join(above, "secret")
	if err := errors.Join(os.WriteFile(secret, []byte("root's"), 0o600), os.Link(secret, filepath.Join(data, "issuers.pem"))); err != nil {
		t.Fatal(err)
	}
	if out, err := lab.RunCombined(t, "kms", "backup", "-data", data, "-database", database, "-output", file+"2", "-key-file", private); err == nil || !strings.Contains(out, "denied") {
		t.Errorf("a file of root's: %v: %s", err, out)
	}
}
