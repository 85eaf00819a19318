package link

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// setUserTimeout limits the time for which sent data may stay unacknowledged (RFC 9293 §3.10.8).
func setUserTimeout(c *Conn, d time.Duration) {
	if raw, err := c.NetConn().(*net.TCPConn).SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d.Milliseconds()))
		})
	}
}
