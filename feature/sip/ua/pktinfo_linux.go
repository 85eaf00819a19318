package ua

import (
	"net"
	"net/netip"

	"golang.org/x/sys/unix"
)

// enablePacketInfo makes a socket report the local address of each datagram. One of the two options
// fails on a socket of a single address family.
func enablePacketInfo(conn *net.UDPConn) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
		})
	}
}

// parsePacketInfo returns the local address in a datagram's control messages, or the zero value.
func parsePacketInfo(control []byte) netip.Addr {
	messages, _ := unix.ParseSocketControlMessage(control)
	for _, m := range messages {
		switch h := m.Header; {
		case h.Level == unix.IPPROTO_IP && h.Type == unix.IP_PKTINFO && len(m.Data) >= unix.SizeofInet4Pktinfo:
			return netip.AddrFrom4([4]byte(m.Data[4:])) // ipi_spec_dst, which is unicast even for a broadcast
		case h.Level == unix.IPPROTO_IPV6 && h.Type == unix.IPV6_PKTINFO && len(m.Data) >= unix.SizeofInet6Pktinfo:
			if addr := netip.AddrFrom16([16]byte(m.Data)); !addr.Is4In6() && !addr.IsMulticast() {
				return addr
			}
		}
	}
	return netip.Addr{}
}

// formatPacketInfo returns the control message that selects a source address, or nil for the zero value.
func formatPacketInfo(source netip.Addr) []byte {
	switch {
	case source.Is4():
		return unix.PktInfo4(&unix.Inet4Pktinfo{Spec_dst: source.As4()})
	case source.Is6():
		return unix.PktInfo6(&unix.Inet6Pktinfo{Addr: source.As16()})
	}
	return nil
}
