package pionturn

import (
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"

	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// RFC 6062 cannot use the virtual socket. pion/turn dials a peer on the goroutine that read the
// Connect request, and copies a peer's bytes to the connection that carried ConnectionBind. Each
// control connection and each data connection therefore has a connection of its own to pion/turn.

// TCPRelay is the relayed transport address of a TCP allocation. Addr returns a *net.TCPAddr.
type TCPRelay interface {
	net.Listener
	// DialPeer connects to a peer from the relayed transport address (RFC 6062 §5.2).
	DialPeer(network string, peer netip.AddrPort) (net.Conn, error)
	// SendIndication sends the client a ConnectionAttempt indication (RFC 6062 §5.3).
	SendIndication(b []byte)
}

// AllocateTCP creates a TCP allocation. Only the same user can bind its peers' connections.
func (s *Server) AllocateTCP(user string, ipv6 bool, relay TCPRelay) (Allocation, int) {
	a := s.dial(user, relay)
	s.tcpRelays.Store(a.conn.realm, relay)
	code := a.allocate(protocolTCP, ipv6)
	if code != 0 {
		a.closeControlConn()
	}
	return a, code
}

func (a Allocation) closeControlConn() {
	a.server.tcpRelays.Delete(a.conn.realm)
	a.conn.pipe.close()
}

// Connect opens a connection to a peer of a TCP allocation, and waits for it.
func (a Allocation) Connect(peer netip.AddrPort) (connectionID uint32, code int) {
	r := a.send(methodConnect, func(b stun.Builder) stun.Builder {
		b.XORAddress(attrXORPeerAddress, peer)
		return b
	})
	return r.connectionID, r.code
}

// BindConnection claims a peer's connection (RFC 6062 §5.4). After a success the caller must call splice,
// from when pion/turn copies between the peer and the client's data connection, and finally closes both.
func (s *Server) BindConnection(user string, connectionID uint32) (splice func(client io.ReadWriteCloser), code int) {
	a := s.dial(user, nil)
	code = a.send(methodConnectionBind, func(b stun.Builder) stun.Builder {
		b.Attr(attrConnectionID, binary.BigEndian.AppendUint32(nil, connectionID))
		return b
	}).code
	if code != 0 {
		a.conn.pipe.close()
		return nil, code
	}
	return func(client io.ReadWriteCloser) {
		a.conn.client = client
		close(a.conn.spliced)
	}, 0
}

// dial opens a connection to pion/turn. relay is nil for a data connection.
func (s *Server) dial(user string, relay TCPRelay) Allocation {
	id := s.lastID.Add(1)
	c := &virtualConn{pipe: newPipe(s.password), id: id, user: user, realm: strconv.FormatUint(id, 10), relay: relay, spliced: make(chan struct{})}
	select {
	case s.listener.conns <- c:
	case <-s.listener.closed:
		c.pipe.close()
	}
	return Allocation{server: s, id: id, conn: c}
}

func (g generator) findTCPRelay(realm string) (TCPRelay, error) {
	if relay, ok := g.server.tcpRelays.Load(realm); ok {
		return relay.(TCPRelay), nil
	}
	return nil, net.ErrClosed
}

func (g generator) AllocateListener(c pion.AllocateListenerConfig) (net.Listener, net.Addr, error) {
	relay, err := g.findTCPRelay(c.Realm)
	if err != nil {
		return nil, nil, err
	}
	return relay, relay.Addr(), nil
}

func (g generator) AllocateConn(c pion.AllocateConnConfig) (net.Conn, error) {
	relay, err := g.findTCPRelay(c.Realm)
	if err != nil {
		return nil, err
	}
	peer := c.RemoteAddr.(*net.TCPAddr).AddrPort()
	return relay.DialPeer(c.Network, netip.AddrPortFrom(peer.Addr().Unmap(), peer.Port()))
}

// virtualConn is a control connection or a data connection, as pion/turn sees it.
type virtualConn struct {
	noDeadlines
	pipe  *pipe
	id    uint64
	user  string
	realm string   // unique, because the realm is all that pion/turn tells the generator about a request
	relay TCPRelay // of a control connection

	bound   atomic.Bool // ConnectionBind has succeeded
	spliced chan struct{}
	client  io.ReadWriteCloser // set before spliced is closed
}

func (c *virtualConn) Read(b []byte) (int, error) {
	if c.bound.Load() {
		<-c.spliced
		return c.client.Read(b)
	}
	n, _, err := c.pipe.readRequest(b)
	return n, err
}

func (c *virtualConn) Write(b []byte) (int, error) {
	if c.bound.Load() {
		<-c.spliced
		return c.client.Write(b)
	}
	if stun.Type(binary.BigEndian.Uint16(b)).Class() == stun.ClassIndication {
		c.relay.SendIndication(b)
		return len(b), nil
	}
	r := parseResponse(b)
	c.bound.Store(c.relay == nil && r.code == 0)
	c.pipe.finishRequest(r)
	return len(b), nil
}

func (c *virtualConn) Close() error {
	c.pipe.close()
	if !c.bound.Load() {
		return nil
	}
	<-c.spliced
	return c.client.Close()
}

func (c *virtualConn) LocalAddr() net.Addr { return serverTCPAddr }

func (c *virtualConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(makeSyntheticAddress(c.id))
}

// virtualListener is the net.Listener from which pion/turn takes each virtualConn.
type virtualListener struct {
	conns     chan net.Conn
	closed    chan struct{}
	closeOnce sync.Once
}

func newVirtualListener() *virtualListener {
	return &virtualListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *virtualListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *virtualListener) Addr() net.Addr { return serverTCPAddr }

func (l *virtualListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return nil
}
