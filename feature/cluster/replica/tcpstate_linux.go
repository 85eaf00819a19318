package replica

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// controlSocket calls f with the descriptor of c, if that is an open socket.
func controlSocket(c net.Conn, f func(fd int)) {
	if socket, ok := c.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { f(int(fd)) }) // fails only if the connection is closed
		}
	}
}

// readTCPState reads TCP_INFO. It reports false if c is not an open TCP connection.
func readTCPState(c net.Conn) (state tcpState, ok bool) {
	controlSocket(c, func(fd int) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if ok = err == nil; ok {
			state = tcpState{
				unacknowledged: info.Unacked > 0,
				sinceLastAck:   time.Duration(info.Last_ack_recv) * time.Millisecond,
				rtt:            time.Duration(info.Min_rtt) * time.Microsecond,
				received:       info.Bytes_received,
			}
		}
	})
	return state, ok
}

// setLowWaterMark sets the number of bytes that wake a reader. The end of the connection always does.
func setLowWaterMark(c net.Conn, bytes int) {
	controlSocket(c, func(fd int) { _ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVLOWAT, bytes) })
}
