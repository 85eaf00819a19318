package operationstest

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// hashFiles returns the SHA-256 of every regular file below dir.
func hashFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	sums := map[string]string{}
	if err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			sums[name] = fmt.Sprintf("%x", sha256.Sum256(must.Get(os.ReadFile(name))(t)))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return sums
}

// A restore runs only if the command, the backup, the directory and the database are of one service.
func TestRestoreRefusesOtherKinds(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	// Below a private directory the services run as this user, so permissions refuse nothing.
	root, files := filepath.Join(lab.TempDir(t), "data"), t.TempDir()
	_, key := appliancelab.NewBackupKey(t)
	s := appliancelab.Start(t, lab.Config{Services: true, DataDir: root})
	s.AwaitServices(t)
	must.Succeed(t, s.Shutdown())

	type service struct {
		command     []string
		dir, backup string
	}
	core := service{nil, root, filepath.Join(files, "core.age")}
	kms := service{[]string{"kms"}, filepath.Join(root, "kms"), filepath.Join(files, "kms.age")}
	identity := service{[]string{"identity"}, filepath.Join(root, "identity"), filepath.Join(files, "identity.age")}
	all := []service{core, kms, identity}
	run := func(s service, args ...string) (string, error) {
		return lab.RunCombined(t, slices.Concat(s.command, args, []string{"-key-file", key})...)
	}
	for _, s := range all {
		if out, err := run(s, "backup", "-data", s.dir, "-output", s.backup); err != nil {
			t.Fatalf("%v backup: %v: %s", s.command, err, out)
		}
	}

	before := hashFiles(t, root)
	refused := func(want string, s service, args ...string) {
		t.Helper()
		if out, err := run(s, args...); err == nil || !strings.Contains(out, want) || strings.Contains(out, "-force") {
			t.Errorf("%v %v: got %v: %s\nwant an error with %q that does not suggest -force", s.command, args, err, out, want)
		}
		if diff := cmp.Diff(before, hashFiles(t, root)); diff != "" {
			t.Fatalf("%v %v changed files:\n%s", s.command, args, diff)
		}
	}
	refused("-data "+identity.dir, identity, "restore", "-data", root, "-from", identity.backup, "-force")
	refused("-data "+kms.dir, kms, "restore", "-data", root, "-from", kms.backup)
	for i, s := range all {
		for _, other := range slices.Concat(all[:i], all[i+1:]) {
			refused("is the data directory of", s, "restore", "-data", other.dir, "-from", s.backup, "-force")
			refused("is the data directory of", s, "backup", "-data", other.dir, "-output", s.backup+".2")
			refused("is a backup of", s, "restore", "-data", s.dir, "-from", other.backup, "-force")
			refused("is a backup of", s, "restore", "-data", s.dir, "-from", other.backup, "-verify")
		}
	}
	refused("is a database of the appliance", identity, "restore", "-data", identity.dir, "-database", filepath.Join(root, "core.db"), "-from", identity.backup, "-force")

	// The right combinations work, over a damaged database and on an empty machine, services first.
	lab.WriteFile(t, filepath.Join(identity.dir, "identity.db"), "damaged")
	empty := lab.TempDir(t)
	for _, s := range slices.Backward(all) {
		for _, target := range [][]string{{"-data", s.dir, "-force"}, {"-data", strings.Replace(s.dir, root, empty, 1)}} {
			if out, err := run(s, append([]string{"restore", "-from", s.backup}, target...)...); err != nil {
				t.Errorf("%v restore %v: %v: %s", s.command, target, err, out)
			}
		}
	}
}
