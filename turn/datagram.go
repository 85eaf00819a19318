package turn

import (
	"errors"
	"net"
	"net/netip"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// udpListener serves the clients of one UDP socket.
type udpListener struct {
	server *Server
	socket Socket
	at     netip.AddrPort
	closed atomic.Bool
}

func newUDPListener(s *Server, socket Socket) *udpListener {
	l := &udpListener{server: s, socket: socket, at: socket.LocalAddr()}
	if port, ok := socket.(tunnel.Port); ok && s.cfg.Media != nil {
		port.SetChannelHandler(l.relayToMedia)
	}
	return l
}

// serve reads until the socket is closed, and then ends the allocations that cannot move elsewhere.
func (l *udpListener) serve() {
	s, buffer, from := l.server, make([]byte, maxDatagram), source{transport: UDP, port: l}
	for !l.isClosed() {
		switch n, path, err := l.socket.Read(buffer); {
		case err == nil:
			from.fiveTuple, from.path = fiveTuple{client: path.Remote, server: l.at}, path
			if response := s.receive(buffer[:n], &from); response != nil {
				l.deliver(response, path)
			}
		case errors.Is(err, net.ErrClosed):
			l.closed.Store(true)
		default:
			s.counters.receiveErrors.Add(1)
		}
	}
	s.endAllocations(endSocketClosed, func(a *allocation) bool { return !a.mobile && a.at().port == clientPort(l) })
}

func (l *udpListener) deliver(b []byte, to udp.Path) {
	if l.socket.Write(b, to) != nil {
		l.server.counters.sendErrors.Add(1)
	}
}

func (l *udpListener) isClosed() bool { return l.closed.Load() }

// Listen opens a UDP port on one address of this host, so that responses leave from the address that the client called.
func Listen(addr netip.AddrPort) (Socket, error) {
	c, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(addr))
	if err != nil {
		return nil, err
	}
	buffers(c, 4<<20)
	return &socket{c, addrPort(c.LocalAddr())}, nil
}

type socket struct {
	*net.UDPConn
	local netip.AddrPort
}

func (s *socket) Read(b []byte) (int, udp.Path, error) {
	n, from, err := s.ReadFromUDPAddrPort(b)
	return n, udp.Path{Remote: netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), Local: s.local.Addr()}, err
}

func (s *socket) Write(b []byte, to udp.Path) error {
	_, err := s.WriteToUDPAddrPort(b, to.Remote)
	return err
}

func (s *socket) LocalAddr() netip.AddrPort { return s.local }
