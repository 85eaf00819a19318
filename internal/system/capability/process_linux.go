package capability

import (
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

// state is the capabilities of a thread. The kernel keeps the ambient set within the last two.
type state struct{ effective, permitted, inheritable Set }

// readState returns no capabilities if a seccomp filter hides them.
func readState() state {
	var data [2]unix.CapUserData
	_ = unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &data[0])
	low, high := data[0], data[1]
	return state{
		effective:   Set(high.Effective)<<32 | Set(low.Effective),
		permitted:   Set(high.Permitted)<<32 | Set(low.Permitted),
		inheritable: Set(high.Inheritable)<<32 | Set(low.Inheritable),
	}
}

// ReadPermitted returns the capabilities that this process may use.
func ReadPermitted() Set { return readState().permitted }

// writeState changes every thread. Later threads inherit from these.
func writeState(s state) error {
	if err := mount.AwaitThreads(mount.ShortWait); err != nil {
		return err
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	data := [2]unix.CapUserData{
		{Effective: uint32(s.effective), Permitted: uint32(s.permitted), Inheritable: uint32(s.inheritable)},
		{Effective: uint32(s.effective >> 32), Permitted: uint32(s.permitted >> 32), Inheritable: uint32(s.inheritable >> 32)},
	}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&data)), 0)
	switch errno {
	case 0:
		return nil
	case unix.ENOTSUP:
		return errors.New("capset: this binary uses cgo; build it with CGO_ENABLED=0")
	}
	return os.NewSyscallError("capset", errno)
}

func limitThreads(active, reserved Set) error {
	current := readState()
	wanted := state{
		effective:   current.permitted & active,
		permitted:   current.permitted & (active | reserved),
		inheritable: current.inheritable & active & (Files | LockedMemory),
	}
	if wanted == current {
		return nil
	}
	return writeState(wanted)
}

// SelectForEBPF returns what this process needs, besides [Network], to load eBPF programs, and what it
// needs afterwards to attach them and to use their maps.
func SelectForEBPF() (load, use Set) {
	var name unix.Utsname
	_ = unix.Uname(&name) // an unknown kernel counts as an old one
	return selectForKernel(unix.ByteSliceToString(name.Release[:]), readState().permitted)
}

func selectForKernel(release string, permitted Set) (load, use Set) {
	if load = bpf | perfmon; permitted&load != load {
		load |= sysAdmin // it implies both, which Linux has had since 5.8
	}
	var major, minor int
	_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor)
	if major < 5 || major == 5 && minor < 19 { // kernel.unprivileged_bpf_disabled refuses every bpf(2) call
		use = load &^ perfmon
	}
	return load, use
}

// ExplainEBPFError replaces a permission error of loading an eBPF program with its cause and remedy.
func ExplainEBPFError(err error) error {
	if !errors.Is(err, os.ErrPermission) {
		return err
	}
	if !readState().effective.CanForwardInKernel() {
		return errors.New("this process is not permitted to use eBPF; " + KernelForwardingRemedy)
	}
	// The kernel itself answers an unknown command with EINVAL.
	if _, _, errno := unix.Syscall(unix.SYS_BPF, math.MaxInt32, 0, 0); errno == unix.EPERM {
		return errors.New("this process has the capabilities for eBPF, but a seccomp filter blocks the system call bpf; " +
			"allow it in the container's seccomp profile or the unit's SystemCallFilter")
	}
	return fmt.Errorf("this process has the capabilities for eBPF, but is not permitted to use it, as in a user namespace: %w", err)
}

// Pass gives a child process those capabilities of a set that this process has, also reserved ones. Set
// the child's user first.
func Pass(s Set, child *syscall.SysProcAttr) {
	switch own := readState(); {
	case child.Credential != nil:
		child.AmbientCaps = (s & own.permitted).listNumbers()
	case os.Geteuid() != 0: // root regains them
		// If Limit was refused, the child inherits them, and a further capset(2) would fail its start.
		child.AmbientCaps = (s & own.permitted &^ own.inheritable).listNumbers()
	}
}

// Exec replaces the process with a program that has a set of capabilities as ambient ones. It returns
// only on failure.
func Exec(s Set, argv, env []string) error {
	runtime.LockOSThread() // the program gets the ambient set of this thread
	if err := writeState(state{permitted: s, inheritable: s}); err != nil {
		return err
	}
	for _, number := range s.listNumbers() {
		if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_RAISE, number, 0, 0); err != nil {
			return fmt.Errorf("raise ambient capability %d: %w", number, err)
		}
	}
	return fmt.Errorf("run %s: %w", argv[0], syscall.Exec(argv[0], argv, env))
}

func (s Set) listNumbers() (numbers []uintptr) {
	for number := range uintptr(64) {
		if s&(1<<number) != 0 {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
