package operationstest

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// mountShare returns a directory on a FUSE file system, and a function that makes it hang until the test ends.
func mountShare(t *testing.T) (dir string, hang func()) {
	suite.Require(t, suite.Operations)
	dir = lab.TempDir(t)
	server := exec.Command(suite.RequireTool(t, "bindfs"), "-f", lab.TempDir(t), dir)
	lab.StartProcess(t, nil, server)
	t.Cleanup(func() {
		_ = errors.Join(server.Process.Signal(syscall.SIGCONT), syscall.Unmount(dir, syscall.MNT_DETACH))
	})
	must.Eventually(t, func() error { return exec.Command("mountpoint", "-q", dir).Run() })
	return dir, func() { must.Succeed(t, server.Process.Signal(syscall.SIGSTOP)) }
}

// A server that runs as root drops its capabilities in every thread, which a thread on the share would block.
func TestServerStartsWhileItsShareHangs(t *testing.T) {
	share, hang := mountShare(t)
	dir, admin := lab.TempDir(t), lab.ReserveAddress(t)
	must.Succeed(t, os.Chmod(dir, 0o755))
	config := "--config=" + dir + "/sotto.toml"
	must.Get(lab.RunCombined(t, "setup", "ann@example.org", config, "--host", lab.ReserveAddress(t), "--data", dir+"/data",
		"--backup-to", share, "--set", "server.admin_listen="+admin))(t)
	hang()
	for range 8 {
		server := lab.StartProcess(t, nil, lab.Command(t, "serve", config))
		must.Eventually(t, func() error {
			_, err := lab.RunCombined(t, "kms", "state", config)
			return err
		})
		must.Succeed(t, server.Stop())
	}
	if out, err := lab.RunCombined(t, "config", "check", dir+"/sotto.toml"); err != nil || !strings.Contains(out, "backup.to") {
		t.Errorf("config check: %v\n%s", err, out)
	}
}

func TestUserIsNotSwitchedWhileAThreadHangs(t *testing.T) {
	share, hang := mountShare(t)
	dir := t.TempDir()
	must.Succeed(t, os.Chown(dir, 65534, 65534), mount.AwaitThreads(must.Timeout))
	hang()
	must.WaitFor(t, "a blocked thread", func() bool { return mount.Probe(share, time.Second) != nil })
	if err := dirowner.Run(dir, func() error { return nil }); !errors.Is(err, mount.ErrNoResponse) {
		t.Errorf("got %v", err)
	}
}
