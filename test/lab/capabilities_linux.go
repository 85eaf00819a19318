package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// Masks of capabilities.
const (
	CapBind     = 1 << unix.CAP_NET_BIND_SERVICE
	CapNetAdmin = 1 << unix.CAP_NET_ADMIN
	CapLoadEBPF = 1<<unix.CAP_BPF | 1<<unix.CAP_PERFMON
)

// WrapUnprivileged returns a wrapper that runs a server as the user nobody, with the ambient
// capabilities for kernel forwarding and low ports, and with CAP_NET_RAW, which it never needs.
func WrapUnprivileged() []string {
	const granted = "-all,+bpf,+net_admin,+perfmon,+net_bind_service,+net_raw"
	return []string{
		"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--no-new-privs",
		"--bounding-set=" + granted, "--inh-caps=" + granted, "--ambient-caps=" + granted,
	}
}

// AwaitCapabilities waits until every thread of a process has exactly these capabilities, and none that
// a child would inherit.
func AwaitCapabilities(t T, pid int, effective, permitted uint64) {
	t.Helper()
	want := fmt.Sprintf("CapInh:\t%016x\nCapPrm:\t%016x\nCapEff:\t%016x\n", 0, permitted, effective)
	must.Eventually(t, func() error {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid)) // the pattern is valid
		if len(threads) < 2 {
			return fmt.Errorf("process %d has %d threads", pid, len(threads))
		}
		for _, file := range threads {
			if status, _ := os.ReadFile(file); !strings.Contains(string(status), want) {
				return fmt.Errorf("%s lacks\n%sin\n%s", file, want, status)
			}
		}
		return nil
	})
}

// CopyForEveryone copies a program into a new directory that every user may write to.
func CopyForEveryone(t T, program string) string {
	t.Helper()
	dir := TempDir(t)
	copied := filepath.Join(dir, filepath.Base(program))
	content := must.Get(os.ReadFile(program))(t)
	syscall.ForkLock.RLock() // a child that inherited the open file would cause ETXTBSY
	defer syscall.ForkLock.RUnlock()
	must.Succeed(t, os.Chmod(dir, 0o777|os.ModeSticky), os.WriteFile(copied, content, 0o755))
	return copied
}
