package preview

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

var resourceLimits = map[int]uint64{unix.RLIMIT_CPU: 60, unix.RLIMIT_DATA: 2 << 30, unix.RLIMIT_FSIZE: 256 << 20, unix.RLIMIT_CORE: 0}

var auditArchitectures = map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}

// systemPaths are the programs, libraries and fonts that a converter may read.
var systemPaths = []string{
	"/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/fonts", "/etc/libreoffice", "/etc/ld.so.cache", "/etc/localtime", "/etc/passwd",
	"/etc/nsswitch.conf", "/var/cache/fontconfig", "/var/lib/libreoffice", "/var/spool/libreoffice", "/dev/urandom",
}

// Landlock access rights.
const (
	accessRead  = unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_READ_DIR
	accessFile  = unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_EXECUTE | unix.LANDLOCK_ACCESS_FS_TRUNCATE
	accessWrite = unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_TRUNCATE | unix.LANDLOCK_ACCESS_FS_REFER | unix.LANDLOCK_ACCESS_FS_MAKE_REG |
		unix.LANDLOCK_ACCESS_FS_MAKE_DIR | unix.LANDLOCK_ACCESS_FS_REMOVE_FILE | unix.LANDLOCK_ACCESS_FS_REMOVE_DIR
)

func readLandlockVersion() (int, error) {
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if errno != 0 {
		return 0, fmt.Errorf("preview: the sandbox of converters needs Landlock (Linux 5.13 or later): %w", errno)
	}
	return int(version), nil
}

func checkConfinement() error {
	if auditArchitectures[runtime.GOARCH] == 0 {
		return errors.New("preview: the sandbox of converters needs amd64 or arm64")
	}
	_, err := readLandlockVersion()
	return err
}

// runConfined runs a command in a directory, and leaves none of its processes behind.
func runConfined(ctx context.Context, dir string, command []string) error {
	cmd := exec.CommandContext(ctx, "/proc/self/exe", slices.Concat(ConfineCommand, command)...)
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "TMPDIR=" + dir, "PATH=/usr/bin:/bin", "LC_ALL=C.UTF-8"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	// Until the leader is reaped, the ID of its group cannot be reused.
	for errors.Is(unix.Waitid(unix.P_PID, cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil), unix.EINTR) {
	}
	_ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL) // the group may have no other member
	return cmd.Wait()
}

// Confine replaces the process with a command that can write only in the working directory, read only
// that and the system's programs, and open no connection. It returns only on failure.
func Confine(command []string) error {
	runtime.LockOSThread() // the restrictions apply to the thread, which execve makes the only one
	if err := errors.Join(checkConfinement(), unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), dropCapabilities()); err != nil {
		return err
	}
	for resource, limit := range resourceLimits {
		var present unix.Rlimit
		if err := unix.Getrlimit(resource, &present); err != nil {
			return err
		}
		limit = min(limit, present.Max)
		if err := unix.Setrlimit(resource, &unix.Rlimit{Cur: limit, Max: limit}); err != nil {
			return err
		}
	}
	if err := errors.Join(restrictFiles(), restrictSystemCalls()); err != nil {
		return err
	}
	return unix.Exec(command[0], command, os.Environ())
}

// dropCapabilities gives up all capabilities of the thread. With no_new_privs, not even root regains them.
func dropCapabilities() error {
	var none [2]unix.CapUserData
	return os.NewSyscallError("capset", unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]))
}

func restrictFiles() error {
	version, err := readLandlockVersion()
	if err != nil {
		return err
	}
	attributes := unix.LandlockRulesetAttr{Handled_access_fs: unix.LANDLOCK_ACCESS_FS_REFER - 1} // the rights of version 1
	if version >= 2 {
		attributes.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_REFER
	}
	if version >= 3 {
		attributes.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_TRUNCATE
	}
	if version >= 6 {
		attributes.Scoped = unix.LANDLOCK_SCOPE_SIGNAL | unix.LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET
	}
	ruleset, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&attributes)), unsafe.Sizeof(attributes), 0)
	if errno != 0 {
		return fmt.Errorf("preview: create a Landlock ruleset: %w", errno)
	}
	rules := map[string]uint64{
		".": accessRead | accessWrite, "/dev/null": accessRead | accessWrite,
		"/tmp": unix.LANDLOCK_ACCESS_FS_MAKE_SOCK | unix.LANDLOCK_ACCESS_FS_REMOVE_FILE, // LibreOffice does not start without its socket there
	}
	for _, path := range systemPaths {
		rules[path] = accessRead | unix.LANDLOCK_ACCESS_FS_EXECUTE
	}
	for path, access := range rules {
		if err := allowPath(ruleset, path, access&attributes.Handled_access_fs); err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("preview: Landlock rule for %s: %w", path, err)
		}
	}
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0, 0); errno != 0 {
		return fmt.Errorf("preview: apply the Landlock ruleset: %w", errno)
	}
	return nil
}

func allowPath(ruleset uintptr, path string, access uint64) error {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return err
	}
	if stat.Mode&unix.S_IFMT != unix.S_IFDIR {
		access &= accessFile
	}
	rule := unix.LandlockPathBeneathAttr{Allowed_access: access, Parent_fd: int32(fd)}
	if _, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, ruleset, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0); errno != 0 {
		return errno
	}
	return unix.Close(fd)
}

// listRefusedCalls returns the calls that connect, leave the process group, or change a file by its path
// past Landlock, which covers no permissions, and truncation only since Linux 6.2.
func listRefusedCalls() []uint32 {
	calls := []uint32{
		unix.SYS_CONNECT, unix.SYS_IO_URING_SETUP, unix.SYS_SETSID, unix.SYS_SETPGID,
		unix.SYS_TRUNCATE, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2, unix.SYS_SETXATTR, unix.SYS_LSETXATTR, unix.SYS_SETXATTRAT,
	}
	if runtime.GOARCH == "amd64" {
		const chmod = 90 // arm64 has no such call
		calls = append(calls, chmod)
	}
	return calls
}

// restrictSystemCalls installs a seccomp filter that refuses network sockets and listRefusedCalls.
func restrictSystemCalls() error {
	const numberOffset, architectureOffset, argumentOffset, x32Bit = 0, 4, 16, 0x40000000 // struct seccomp_data
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	compare := func(test uint16, value uint32, skipIfTrue, skipIfFalse uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: value, Jt: skipIfTrue, Jf: skipIfFalse}
	}
	allow := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}
	refuse := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)}
	filter := []unix.SockFilter{
		load(architectureOffset), compare(unix.BPF_JEQ, auditArchitectures[runtime.GOARCH], 1, 0), refuse,
		load(numberOffset), compare(unix.BPF_JGE, x32Bit, 0, 1), refuse,
	}
	for _, number := range listRefusedCalls() {
		filter = append(filter, compare(unix.BPF_JEQ, number, 0, 1), refuse)
	}
	filter = append(filter, compare(unix.BPF_JEQ, unix.SYS_SOCKET, 1, 0), allow, load(argumentOffset), compare(unix.BPF_JEQ, unix.AF_UNIX, 1, 0), refuse, allow)
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return fmt.Errorf("preview: install the seccomp filter: %w", errno)
	}
	return nil
}
