package turn

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/turn/policy"
)

// dialTimeout is how long a peer may take to accept. RFC 6062 §5.2 requires at least 30 s.
const dialTimeout = 30 * time.Second

var errForbidden = errors.New("turn: the peer is not allowed")

// connect executes a Connect request (RFC 6062 §5.2). It waits for the peer without a lock, on the
// goroutine of the control connection.
func (s *Server) connect(r *request, held *allocation) (res response) {
	if !held.rel.tcp {
		s.counters.connectsRefused.Add(1)
		return response{code: codeBadRequest}
	}
	if res.code = s.checkPeers(r, held); res.code == 0 {
		res.connectionID, res.code = held.pion.Connect(r.peers[0])
	}
	return res
}

// bindConnection executes a ConnectionBind request, which needs a connection of its own (RFC 6062 §§4.3, 5.4).
func (s *Server) bindConnection(r *request, held *allocation) response {
	if !r.stream || held != nil || r.mediaOnly {
		return response{code: codeBadRequest}
	}
	splice, code := s.pion.BindConnection(r.realm.id(r.user), r.connectionID)
	return response{code: code, connectionID: r.connectionID, splice: splice}
}

// tcpRelay is the listener of a TCP allocation. It implements pionturn.TCPRelay.
type tcpRelay struct {
	net.Listener
	rel    *relayed
	open   context.Context // ends with Close
	cancel context.CancelFunc
	conns  sync.Map // the open *peerConn, as keys
}

// listenTCPRelay shares the port with the allocation's outgoing connections only after it is bound,
// so that no second listener can get it.
func listenTCPRelay(rel *relayed, at netip.AddrPort) (*tcpRelay, error) {
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return nil, err
	}
	raw, err := l.SyscallConn()
	if err == nil {
		err = share("", "", raw)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	open, cancel := context.WithCancel(context.Background())
	return &tcpRelay{Listener: l, rel: rel, open: open, cancel: cancel}, nil
}

// Addr returns the address that clients know.
func (l *tcpRelay) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.rel.public) }

// Accept waits for a peer that has a permission. A failure ends the allocation.
func (l *tcpRelay) Accept() (net.Conn, error) {
	s, a := l.rel.server, l.rel.alloc
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			if l.open.Err() == nil {
				s.endAllocation(a, endSocketClosed)
			}
			return nil, err
		}
		peer := addrPort(c.RemoteAddr())
		if from := s.network.relays.findBound(relayKey{peer, true}); from != nil {
			peer = from.public // another allocation of this server, which clients know by its public address
		}
		if conn, ok := l.addConn(&peerConn{Conn: c, alloc: a, peer: peer, accepted: true}); ok {
			return conn, nil
		}
		s.counters.refused.Add(1)
	}
}

// DialPeer connects to a peer from the relayed address.
func (l *tcpRelay) DialPeer(network string, peer netip.AddrPort) (net.Conn, error) {
	s, of, to := l.rel.server, l.rel.user.realm, peer
	if target := s.network.findRelayed(of, relayKey{peer, true}); target != nil {
		to = target.local // a NAT may not hairpin
	} else if !of.getPeers().Peer(peer) {
		s.counters.forbidden.Add(1)
		return nil, errForbidden
	}
	d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(l.rel.local), Timeout: dialTimeout, Control: share}
	conn, err := d.DialContext(l.open, network, to.String())
	if err != nil {
		return nil, err
	}
	if conn, ok := l.addConn(&peerConn{Conn: conn, alloc: l.rel.alloc, peer: peer}); ok {
		return conn, nil
	}
	return nil, errForbidden
}

// addConn enters a connection, or closes it if its peer is not permitted. It checks afterwards, so that
// either it or a concurrent closeForbidden sees a new policy.
func (l *tcpRelay) addConn(c *peerConn) (_ net.Conn, ok bool) {
	l.conns.Store(c, nil)
	if !c.isPermitted() || c.accepted && !c.alloc.hasPermission(c.peer.Addr()) {
		_ = c.Close()
		return nil, false
	}
	return c, true
}

// closeForbidden closes the connections whose peers the policy no longer permits.
func (l *tcpRelay) closeForbidden() {
	for key := range l.conns.Range {
		if c := key.(*peerConn); !c.isPermitted() {
			_ = c.Close()
		}
	}
}

// SendIndication sends a message over the control connection.
func (l *tcpRelay) SendIndication(b []byte) { l.rel.alloc.at().port.(*stream).respond(b) }

// Close closes the listener and cancels DialPeer. Both the server and pion/turn call it, and it never
// fails, because pion/turn would then stop closing other allocations.
func (l *tcpRelay) Close() error {
	l.cancel()
	_ = l.Listener.Close()
	return nil
}

// peerConn is a peer data connection. It cannot drop bytes, so it waits until they are within the
// bandwidth limits.
type peerConn struct {
	net.Conn
	alloc    *allocation
	peer     netip.AddrPort
	accepted bool // the peer opened it, so the policy for addresses applies
}

func (c *peerConn) isPermitted() bool {
	rel := c.alloc.rel
	return rel.server.network.permitsPeer(rel, c.peer) || c.accepted && rel.permitsAddress(c.peer.Addr())
}

// Close implements net.Conn.
func (c *peerConn) Close() error {
	c.alloc.rel.listener.conns.Delete(c)
	return c.Conn.Close()
}

// RemoteAddr returns the peer's address as the client knows it.
func (c *peerConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer) }

func (c *peerConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.countBytes(n, &c.alloc.down, &c.alloc.server.relayed.down)
	return n, err
}

func (c *peerConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.countBytes(n, &c.alloc.up, &c.alloc.server.relayed.up)
	return n, err
}

func (c *peerConn) countBytes(n int, ofAllocation, ofServer *traffic) {
	if n <= 0 {
		return
	}
	ofAllocation.add(n)
	ofServer.add(n)
	now := time.Now()
	for _, b := range []*policy.Bucket{c.alloc.user.bytes, c.alloc.user.realm.bytes} {
		if rate := b.Rate(); rate > 0 && !b.Spend(float64(n), now) {
			select {
			case <-time.After(time.Duration(float64(n) / rate * float64(time.Second))):
			case <-c.alloc.server.closing:
			}
		}
	}
}
