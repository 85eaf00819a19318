package turnserver

import "golang.org/x/sys/unix"

// reserveDescriptors grows the process's table of file descriptors in one step. The kernel would double it
// several times during a replay, and wait for an RCU grace period each time.
func reserveDescriptors(count int) {
	if count == 0 {
		return
	}
	if fd, err := unix.FcntlInt(uintptr(unix.Stderr), unix.F_DUPFD_CLOEXEC, count); err == nil {
		_ = unix.Close(fd)
	}
}
