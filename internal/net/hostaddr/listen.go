package hostaddr

import (
	"net"
	"net/netip"
)

// ListenTCP listens on both families if the address has no host. For such an address, net.Listen
// would choose IPv4 alone on a machine without 127.0.0.1.
func ListenTCP(address string) (*net.TCPListener, error) {
	if wildcard, err := netip.ParseAddrPort("[::]" + address); err == nil {
		if l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(wildcard)); err == nil {
			return l, nil
		}
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return l.(*net.TCPListener), nil
}

// ListenUDPBeside opens the UDP port with the address and the families of a TCP listener.
func ListenUDPBeside(l *net.TCPListener) (*net.UDPConn, error) {
	return net.ListenUDP("udp", net.UDPAddrFromAddrPort(l.Addr().(*net.TCPAddr).AddrPort()))
}
