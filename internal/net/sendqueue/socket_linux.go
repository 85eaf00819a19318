package sendqueue

import (
	"net"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket writes to a TCP socket without waiting. The Queue's lock guards it.
type socket struct {
	raw     syscall.RawConn
	send    func(fd uintptr) // bound once, so that writing does not allocate
	data    []byte
	written int
	query   func(fd uintptr)
	info    unix.TCPInfo
	unacked int32
}

// findSocket looks through the wrappers that pass writes on unchanged, which they say with a method Unwrap.
func findSocket(conn net.Conn) *socket {
	switch c := conn.(type) {
	case interface{ Unwrap() net.Conn }:
		return findSocket(c.Unwrap())
	case *net.TCPConn:
		if raw, err := c.SyscallConn(); err == nil {
			s := &socket{raw: raw}
			s.send, s.query = s.sendData, s.queryInfo
			return s
		}
	}
	return nil
}

// tryWrite returns the number of bytes that the socket has taken, which is 0 after any error.
func (s *socket) tryWrite(b []byte) int {
	s.data, s.written = b, 0
	_ = s.raw.Control(s.send)
	s.data = nil
	return s.written
}

// sendData does not tell the runtime of the system call, which would wake its monitor thread.
func (s *socket) sendData(fd uintptr) {
	n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&s.data[0])), uintptr(len(s.data)), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, 0, 0)
	if errno == 0 {
		s.written = int(n)
	}
}

func (s *socket) limitUnsent(bytes int) {
	_ = s.raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) // without it, a slow client only lags more
	})
}

// measureBacklog returns the zero backlog after an error.
func (s *socket) measureBacklog() backlog {
	s.info, s.unacked = unix.TCPInfo{}, 0
	_ = s.raw.Control(s.query)
	info := &s.info
	return backlog{
		acked: int64(info.Bytes_acked), unacked: int64(s.unacked), unsent: int(info.Notsent_bytes),
		pacingRate: float64(info.Pacing_rate), minRTT: time.Duration(min(info.Min_rtt, info.Rtt)) * time.Microsecond,
	}
}

func (s *socket) queryInfo(fd uintptr) {
	size := uint32(unix.SizeofTCPInfo)
	_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.IPPROTO_TCP, unix.TCP_INFO, uintptr(unsafe.Pointer(&s.info)), uintptr(unsafe.Pointer(&size)), 0)
	// TCP_INFO does not give this: its count of sent bytes includes those that a local queue has refused.
	_, _, _ = unix.RawSyscall(unix.SYS_IOCTL, fd, unix.SIOCOUTQ, uintptr(unsafe.Pointer(&s.unacked)))
}
