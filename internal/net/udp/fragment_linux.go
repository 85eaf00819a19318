package udp

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// SetAtomicDatagrams sets whether a group sends IPv4 datagrams that cannot be fragmented
// (RFC 6864 §4), for which the kernel need not generate an identification. A socket leaves this mode
// by itself at the first datagram that exceeds its path's MTU, and sends that one in fragments.
// Turn the mode off before another process inherits the sockets.
func SetAtomicDatagrams(group []*Socket, on bool) {
	for _, s := range group {
		s.postMu.RLock()
		if on {
			replaceMTUDiscovery(s.fd, unix.IP_PMTUDISC_WANT, unix.IP_PMTUDISC_DO)
		} else {
			allowFragmentation(s.fd)
		}
		s.postMu.RUnlock()
	}
}

func allowFragmentation(fd int) { replaceMTUDiscovery(fd, unix.IP_PMTUDISC_DO, unix.IP_PMTUDISC_WANT) }

// replaceMTUDiscovery leaves any other mode alone, such as that of net.ipv4.ip_no_pmtu_disc.
func replaceMTUDiscovery(fd, from, to int) {
	if mode, err := unix.GetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MTU_DISCOVER); err == nil && mode == from {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, to) // both modes are valid
	}
}

// sendDatagram sends one datagram, in fragments if necessary.
func sendDatagram(fd int, h *unix.Msghdr, c *counters) unix.Errno {
	for retried := false; ; {
		_, _, errno := unix.RawSyscall(unix.SYS_SENDMSG, uintptr(fd), uintptr(unsafe.Pointer(h)), unix.MSG_DONTWAIT)
		c.sendCalls.Add(1)
		switch {
		case errno == unix.EMSGSIZE && !retried:
			allowFragmentation(fd)
			retried = true
		case errno != unix.EINTR:
			return errno
		}
	}
}
