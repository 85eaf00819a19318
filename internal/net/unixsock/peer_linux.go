package unixsock

import (
	"io/fs"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// peer returns the user who listens at the other end: SO_PEERCRED of unix(7), which he cannot choose.
func peer(c *net.UnixConn) (user int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var failed error
	err = raw.Control(func(fd uintptr) {
		var of *unix.Ucred
		if of, failed = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); failed == nil {
			user = int(of.Uid)
		}
	})
	if err == nil {
		err = failed
	}
	return user, err
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
