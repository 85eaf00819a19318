//go:build linux

package installtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// machine is a fresh Debian system whose systemd runs in a container. Its changes to the file system
// end with the test.
type machine struct {
	t      *testing.T
	pid    string // of its systemd
	nspawn *lab.Process
}

var bootCount atomic.Int32

// bootMachine boots the system that `scripts/deps.sh operations` has installed. The files in shared
// appear in /mnt/test. A nil network is the test's own.
func bootMachine(t *testing.T, shared string, network lab.Namespace) *machine {
	t.Helper()
	return bootSystem(t, suite.RequireTool(t, "debian"), t.TempDir(), shared, network)
}

// bootSystem boots the system in the directory base, and keeps its changes in the directory layers.
// It can boot the same layers again after destroy.
func bootSystem(t *testing.T, base, layers, shared string, network lab.Namespace) *machine {
	t.Helper()
	for _, dir := range []string{"upper", "work", "root"} {
		must.Succeed(t, os.MkdirAll(filepath.Join(layers, dir), 0o755))
	}
	script := fmt.Sprintf("mount -t overlay -o lowerdir=%s,upperdir=upper,workdir=work overlay root\n", base)
	script += "echo 127.0.0.1 localhost > root/etc/hosts\n" // as the installer does
	script += "truncate -s 0 root/etc/apt/sources.list\n"   // apt must not look for recommended packages
	options := "--quiet --boot --register=no --console=read-only --link-journal=no --resolv-conf=off --directory=root --bind=" + shared + ":/mnt/test"
	options += " --capability=CAP_IPC_LOCK,CAP_NET_ADMIN,CAP_BPF,CAP_PERFMON --system-call-filter='bpf memfd_secret'" // as on a real machine
	name := "sotto-test-" + strconv.Itoa(os.Getpid()) + "-" + strconv.Itoa(int(bootCount.Add(1)))
	if _, err := os.Stat("/run/systemd/system"); err != nil { // no service manager creates the container's cgroup
		options += " --keep-unit"
		for _, group := range createCgroups(t, name) {
			script += "echo $$ > " + group + "/cgroup.procs\n"
		}
	}
	cmd := exec.Command("sh", "-ec", script+"exec systemd-nspawn --machine="+name+" "+options+" systemd.show_status=no")
	cmd.Dir, cmd.SysProcAttr = layers, &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	if strings.HasSuffix(base, "-cluster") { // Debian 13 and systemd's address filter need cgroup v2, even on a host with both versions
		cmd.Env = append(os.Environ(), "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1")
	}
	nspawn := lab.StartProcess(t, network, cmd)
	m := &machine{t: t, nspawn: nspawn}
	t.Cleanup(func() {
		if t.Failed() && !nspawn.Exited() && m.pid != "" {
			journal, _ := m.try("systemctl list-jobs; journalctl --no-pager --no-hostname -n 50 -u 'sotto*'")
			t.Logf("journal:\n%s", journal)
		}
	})
	must.Eventually(t, func() error {
		if nspawn.Exited() {
			t.Fatalf("systemd-nspawn: %v", nspawn.AwaitExit(t))
		}
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
		m.pid = strings.TrimSpace(string(children))
		if name, _ := os.ReadFile("/proc/" + m.pid + "/comm"); string(name) != "systemd\n" {
			return errors.Join(err, errors.New("systemd has not started"))
		}
		_, err = m.try("systemctl is-active multi-user.target")
		return err
	})
	return m
}

// destroy kills all processes of the machine at once.
func (m *machine) destroy() {
	must.Succeed(m.t, syscall.Kill(must.Get(strconv.Atoi(m.pid))(m.t), syscall.SIGKILL))
	must.WaitFor(m.t, "the end of the machine", m.nspawn.Exited)
}

// createCgroups creates a cgroup below this process's own in each hierarchy that systemd uses.
func createCgroups(t *testing.T, name string) (groups []string) {
	for line := range strings.Lines(string(must.Get(os.ReadFile("/proc/self/cgroup"))(t))) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		for _, mount := range map[string][]string{"name=systemd": {"systemd"}, "": {"unified", ""}}[fields[1]] {
			own := filepath.Join("/sys/fs/cgroup", mount, fields[2])
			if _, err := os.Stat(own + "/cgroup.procs"); err == nil {
				groups = append(groups, filepath.Join(own, name))
			}
		}
	}
	for _, group := range groups {
		suite.RequireKernel(t, "a cgroup for systemd", os.Mkdir(group, 0o755))
		t.Cleanup(func() {
			var dirs []string
			_ = filepath.WalkDir(group, func(path string, entry fs.DirEntry, err error) error {
				if err == nil && entry.IsDir() {
					dirs = append(dirs, path)
				}
				return nil
			})
			for _, dir := range slices.Backward(dirs) {
				if err := os.Remove(dir); err != nil {
					t.Log(err)
				}
			}
		})
	}
	return groups
}

// try runs a shell script as root, with a login's environment.
func (m *machine) try(script string) (string, error) { return m.tryWithin(must.Timeout, script) }

func (m *machine) tryWithin(limit time.Duration, script string) (string, error) {
	cmd := exec.Command("timeout", fmt.Sprint(limit.Seconds()), "nsenter", "--target", m.pid, "--mount", "--net", "--uts", "--ipc", "--pid", "--root", "--wd", "bash", "-eo", "pipefail", "-c", script)
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"}
	return tryRun(cmd)
}

func (m *machine) run(script string) string {
	m.t.Helper()
	return must.Get(m.try(script))(m.t)
}

// await runs a script until it succeeds and prints all parts.
func (m *machine) await(script string, parts ...string) {
	m.t.Helper()
	must.Eventually(m.t, func() error {
		out, err := m.try(script)
		if err != nil {
			return err
		}
		return contains(out, parts...)
	})
}

// expectDenied checks that a user lacks the permission for a command.
func (m *machine) expectDenied(user, command string) {
	m.t.Helper()
	if out, err := m.try("runuser -u " + user + " -- " + command); err == nil || !strings.Contains(strings.ToLower(out), "permission denied") {
		m.t.Errorf("%s as %s: %v; want a denied permission", command, user, err)
	}
}
