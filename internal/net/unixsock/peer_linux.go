package unixsock

import (
	"io/fs"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// peer returns the user and the process at the other end: SO_PEERCRED of unix(7), which it cannot choose.
func peer(c *net.UnixConn) (user, pid int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, 0, err
	}
	var failed error
	err = raw.Control(func(fd uintptr) {
		var of *unix.Ucred
		if of, failed = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); failed == nil {
			user, pid = int(of.Uid), int(of.Pid)
		}
	})
	if err == nil {
		err = failed
	}
	return user, pid, err
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
