package operationstest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRestoredInstallationKnowsItsDestination(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	to, moved, restored := t.TempDir(), t.TempDir(), t.TempDir()
	key, private := appliancelab.NewBackupKey(t)
	config := fmt.Sprintf("backup = {keys = [%q], to = [%q]}", key.Recipient(), to)
	r := appliancelab.Start(t, lab.Config{TOML: config})
	must.Get(lab.RunCombined(t, "backup", "--config", r.ConfigFile, "--data", r.DataDir))(t)
	must.Succeed(t, r.Shutdown(), os.Rename(to+"/core", moved+"/core"))
	must.Get(lab.RunCombined(t, "restore", "--config", r.ConfigFile, "--data", restored, "--from", moved, "--key-file", private))(t)

	r = appliancelab.Start(t, lab.Config{DataDir: restored, TOML: config})
	must.WaitFor(t, "the refusal", func() bool { return strings.Contains(r.Log(), "lacks its marker") })
	if written := must.Get(os.ReadDir(to))(t); len(written) > 0 {
		t.Errorf("the empty destination got %v", written)
	}
	must.Get(lab.RunCombined(t, "backup", "--config", r.ConfigFile, "--data", restored, "--accept-destination", to))(t)
}

// Expired backups of the KMS fill the destination, so the appliance's part, which is first, finds no room.
func TestFullBackupDestination(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	to := t.TempDir()
	suite.RequireKernel(t, "a tmpfs", syscall.Mount("tmpfs", to, "tmpfs", 0, "size=2m"))
	t.Cleanup(func() { _ = syscall.Unmount(to, syscall.MNT_DETACH) })
	key, private := appliancelab.NewBackupKey(t)
	r := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("backup = {keys = [%q], to = [%q]}", key.Recipient(), to)})
	run := func(args ...string) {
		t.Helper()
		if out, err := lab.RunCombined(t, append(args, "--config", r.ConfigFile, "--data", r.DataDir)...); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	run("backup")
	part := must.Get(os.ReadFile(must.Get(filepath.Glob(to + "/kms/*-full.age"))(t)[0]))(t)
	var err error
	for year := 2020; err == nil; year-- {
		err = os.WriteFile(fmt.Sprintf("%s/kms/kms-%d0101T000000Z-full.age", to, year), part, 0o600)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	run("backup")
	if !strings.Contains(r.Log(), "no space left") {
		t.Error("the destination was never full")
	}
	run("restore", "--verify", "--from", to, "--key-file", private)
}
