package smoketest

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// refuseCommand is the first argument of the wrapper that wrapWithoutSystemCall returns.
const refuseCommand = "refuse-system-call"

func TestMain(m *testing.M) {
	if len(os.Args) > 3 && os.Args[1] == refuseCommand {
		fmt.Fprintln(os.Stderr, execWithoutSystemCall(os.Args[2], os.Args[3:]))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// wrapWithoutSystemCall returns a wrapper under which a system call fails with ENOSYS.
func wrapWithoutSystemCall(t *testing.T, number int) []string {
	return []string{must.Get(os.Executable())(t), refuseCommand, strconv.Itoa(number)}
}

func execWithoutSystemCall(number string, command []string) error {
	refused, err := strconv.ParseUint(number, 10, 32)
	if err != nil {
		return err
	}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: uint32(refused), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread() // the filter applies to this thread
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return errno
	}
	return unix.Exec(command[0], command, os.Environ())
}

// readProcessFile returns a file of /proc/PID.
func readProcessFile(t *testing.T, pid int, name string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name)))(t))
}

// findField returns the rest of the line that begins with a name, with single spaces.
func findField(text, name string) string {
	_, rest, _ := strings.Cut("\n"+text, "\n"+name)
	line, _, _ := strings.Cut(rest, "\n")
	return strings.Join(strings.Fields(line), " ")
}

// runAs runs a program as a user without capabilities, and returns its output.
func runAs(t *testing.T, uid int, program string, args ...string) (succeeded bool, output string) {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = "/", []string{"LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(uid)}}
	code, stdout, stderr := lab.RunCommand(t, nil, cmd)
	return code == 0, stdout + stderr
}

// readDoctor returns the output of `sotto doctor`, with single spaces.
func readDoctor(t *testing.T, a *appliancelab.Appliance) string {
	t.Helper()
	_, stdout, stderr := lab.Run(t, "doctor", "--config", a.ConfigFile)
	return strings.Join(strings.Fields(stdout+stderr), " ")
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}
