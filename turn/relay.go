package turn

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/turn/policy"
)

var (
	errNoRoom = errors.New("turn: allocation quota reached")
	errNoPort = errors.New("turn: no free relay port")
	errFamily = errors.New("turn: no relay address of the requested family")
)

// relays opens relayed addresses for the library.
type relays struct{ *Server }

// Validate implements pion's RelayAddressGenerator.
func (relays) Validate() error { return nil }

// address returns the address to bind for a request of pion/turn, and the one that clients are told.
func (r relays) address(c pion.AllocateListenerConfig) (bind, tell netip.Addr, err error) {
	t := r.network.topology.Load()
	probe := c.UserID == "" // pion/turn always looks for an even port over IPv4
	if bind, tell = t.relayAddress(strings.HasSuffix(c.Network, "6") || probe && !t.Relay4.IsValid()); !bind.IsValid() {
		return bind, tell, errFamily
	}
	return bind, tell, nil
}

// relay opens a relayed address: what UDP and TCP ones have in common.
func (r relays) relay(c pion.AllocateListenerConfig, tcp bool, listen func(netip.AddrPort) (io.Closer, net.Addr, error)) (*relayed, error) {
	bind, tell, err := r.address(c)
	if err != nil {
		return nil, err
	}
	of, name := r.byID(c.UserID)
	u, ok := r.table.enter(of, name, r.cfg.Limits.Allocations)
	if !ok {
		r.counters.quota.Add(1)
		return nil, errNoRoom
	}
	var under io.Closer
	var at net.Addr
	search := portSearch{relays: r, addr: bind, tcp: tcp, listen: func(a netip.AddrPort) (err error) {
		under, at, err = listen(a)
		return err
	}}
	if err := search.open(uint16(c.RequestedPort), name == ""); err != nil {
		r.table.leave(u)
		return nil, err
	}
	local := addrPort(at)
	out := &relayed{server: r.Server, user: u, under: under, tcp: tcp, local: local, told: netip.AddrPortFrom(tell, local.Port()), free: make(chan struct{})}
	r.network.relays.add(out)
	return out, nil
}

// AllocatePacketConn implements pion's RelayAddressGenerator.
func (r relays) AllocatePacketConn(c pion.AllocateListenerConfig) (net.PacketConn, net.Addr, error) {
	var conn net.PacketConn
	if bind, _, err := r.address(c); err == nil && c.RequestedPort%2 != 0 {
		conn = r.claim(netip.AddrPortFrom(bind, uint16(c.RequestedPort)))
	}
	at, err := r.relay(c, false, func(a netip.AddrPort) (io.Closer, net.Addr, error) {
		if conn == nil {
			c, err := r.cfg.ListenPeers(a)
			if err != nil {
				return nil, nil, err
			}
			conn = c
		}
		return conn, conn.LocalAddr(), nil
	})
	if err != nil {
		if conn != nil {
			_ = conn.Close()
		}
		return nil, nil, err
	}
	at.peers = &peers{PacketConn: conn, relayed: at}
	return at.peers, net.UDPAddrFromAddrPort(at.told), nil
}

// AllocateListener implements pion's RelayAddressGenerator.
func (r relays) AllocateListener(c pion.AllocateListenerConfig) (net.Listener, net.Addr, error) {
	var l net.Listener
	at, err := r.relay(c, true, func(a netip.AddrPort) (_ io.Closer, _ net.Addr, err error) {
		if l, err = listenShared(a); err != nil {
			return nil, nil, err
		}
		return l, l.Addr(), nil
	})
	if err != nil {
		return nil, nil, err
	}
	return &doorway{Listener: l, relayed: at}, net.TCPAddrFromAddrPort(at.told), nil
}

// listenShared opens the listener of a TCP allocation. The port is shared with the allocation's
// outgoing connections only after it is bound, so that no second listener can get it.
func listenShared(at netip.AddrPort) (net.Listener, error) {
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
	return l, nil
}

// dialLimit is how long a peer may take to accept (RFC 6062 §5.2 wants 30 s at least).
const dialLimit = 30 * time.Second

// AllocateConn implements pion's RelayAddressGenerator: a connection from the relayed address to a peer (RFC 6062 §5.2).
func (r relays) AllocateConn(c pion.AllocateConnConfig) (net.Conn, error) {
	from := r.network.relays.find(toldBy(c.LocalAddr))
	if from == nil {
		return nil, net.ErrClosed
	}
	to := addrPort(c.RemoteAddr)
	if target := r.network.findRelayed(from.user.realm, told{to, true}); target != nil {
		to = target.local // a NAT may not hairpin
	} else if !from.user.realm.Peers.Peer(to) {
		r.counters.forbidden.Add(1)
		return nil, errForbidden
	}
	d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(from.local), Timeout: dialLimit, Control: share}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { // The dial must not outlive the allocation or the server.
		select {
		case <-from.free:
		case <-r.closing:
		case <-ctx.Done():
		}
		cancel()
	}()
	conn, err := d.DialContext(ctx, c.Network, to.String())
	if err != nil {
		return nil, err
	}
	return &throttled{Conn: conn, relayed: from, peer: c.RemoteAddr}, nil
}

// relayed is what UDP and TCP allocations have in common.
type relayed struct {
	server      *Server
	user        *user
	under       io.Closer // the socket
	peers       *peers    // the socket behind permissions and limits; nil for TCP
	tcp         bool
	local, told netip.AddrPort
	alloc       atomic.Pointer[allocation] // nil until it is one
	tx          stun.TxID                  // of the Allocate request
	mediaOnly   bool                       // see scope.go; set before alloc

	audioTypes atomic.Pointer[tunnel.AudioTypes] // see classifyMedia

	dontFragment bool        // nothing goes out in fragments
	whole        atomic.Bool // the next packet does not
	readerless   bool        // see replaceReader
	once         sync.Once
	ended        atomic.Bool
	released     atomic.Bool   // by the library
	free         chan struct{} // closed when the library has forgotten it
}

// close ends the allocation. The address stays registered until disposeSocket has returned, so that
// Server.Close finds it and waits.
func (r *relayed) close(disposeSocket func()) {
	r.once.Do(func() {
		s := r.server
		r.ended.Store(true)
		if a := r.alloc.Load(); a != nil {
			a.end()
			s.counters.deleted.Add(1)
			s.log.Debug("TURN allocation ended", "client", a.at().client, "relayed", a.relayed, "user", truncateText(a.user.name))
		}
		s.table.leave(r.user)
		disposeSocket()
		s.network.relays.remove(r)
	})
}

// shut closes the socket, too, which the library may hold no more. The caller holds no lock of the library's.
func (r *relayed) shut() {
	if a := r.alloc.Load(); a != nil {
		r.server.flows.withdraw(a)
	}
	r.close(func() {})
	_ = r.under.Close()
}

// release is the library's way to end it: it has struck it from its table before.
func (r *relayed) release() {
	if r.released.Swap(true) {
		return
	}
	r.close(func() {
		if r.tcp || r.alloc.Load() == nil {
			_ = r.under.Close()
		} else {
			r.server.flows.enqueue(flowTask{socket: r.under}) // behind its flows
		}
	})
	if a := r.alloc.Load(); a != nil {
		r.server.removeOrphan(a)
	}
	close(r.free)
}

// exitIfReleased ends the calling goroutine, pion/turn's reader of the relayed address, if pion/turn
// has deleted the allocation. Given an error, the reader would delete whatever allocation the
// 5-tuple has by then, which may be the client's next one.
func (r *relayed) exitIfReleased() {
	if r.released.Load() {
		runtime.Goexit()
	}
}

// peers is the UDP socket of a relayed address. It lets through what permissions, policy and limits let.
type peers struct {
	net.PacketConn
	*relayed
	known  atomic.Pointer[reached] // the last peer
	buffer []byte                  // of readFitting
}

// reached is the route to a peer under one topology.
type reached struct {
	netip.AddrPort
	addr     *net.UDPAddr
	topology *topology
	route    peerRoute
	own      bool // the peer may be a relayed address of this server, which then takes precedence
}

// WriteTo relays the payload of a Send indication for pion/turn.
func (p *peers) WriteTo(b []byte, addr net.Addr) (int, error) {
	p.relay(b, addrPort(addr), p.whole.Swap(false))
	return len(b), nil
}

// relay sends a payload to a peer, and counts failures. With whole, it is not fragmented.
func (p *peers) relay(b []byte, to netip.AddrPort, whole bool) {
	a := p.alloc.Load()
	if a == nil {
		return
	}
	peer := p.findRoute(to)
	var target *relayed
	if peer.own {
		target = p.server.network.relays.find(told{addr: to})
	}
	if forbidden := target == nil && peer.route == routeRefused; forbidden || !a.allows(to.Addr()) {
		if forbidden {
			a.logForbiddenPeer(to)
		}
		a.refused.Add(1)
		p.server.counters.refused.Add(1)
		return
	}
	if !a.spend(len(b)) {
		return
	}
	a.up.add(len(b))
	p.server.relayed.up.add(len(b))
	sent := true
	switch {
	case target != nil:
		target.deliver(p.told, b)
	case peer.route == routeNode:
		sent = peer.topology.sendToNode(p.told, to, b)
	case peer.route == routeMedia && p.server.cfg.Media != nil:
		sent = p.server.cfg.Media.Deliver(p.told, to, b)
	default:
		sent = p.send(b, peer.addr, whole && !p.dontFragment)
	}
	if !sent {
		p.server.counters.sendErrors.Add(1)
	}
}

// send writes to the socket; with whole, without fragmentation.
func (p *peers) send(b []byte, to net.Addr, whole bool) bool {
	if whole {
		dontFragment(p.under, p.local.Addr(), true)
		defer dontFragment(p.under, p.local.Addr(), false)
	}
	_, err := p.PacketConn.WriteTo(b, to)
	return err == nil
}

func (p *peers) findRoute(to netip.AddrPort) *reached {
	t, cfg := p.server.network.topology.Load(), &p.server.cfg
	if last := p.known.Load(); last != nil && last.AddrPort == to && last.topology == t {
		return last
	}
	rules := p.user.realm.Peers
	peer := &reached{AddrPort: to, addr: net.UDPAddrFromAddrPort(p.translateDestination(to)), topology: t, route: p.chooseRoute(t, to)}
	if !p.mediaOnly && to.Port() >= cfg.FirstPort && to.Port() <= cfg.LastPort && rules.AllowsAllocations(to.Addr()) {
		peer.own = t.isOwn(to.Addr()) || p.server.network.relays.find(told{addr: to}) != nil || to.Addr() == p.told.Addr()
	}
	p.known.Store(peer)
	return peer
}

// patience is how many errors in a row a relayed socket survives.
const patience = 16

// ReadFrom waits for a packet of a permitted peer.
func (p *peers) ReadFrom(b []byte) (int, net.Addr, error) {
	if p.readerless {
		runtime.Goexit()
	}
	for failed := 0; ; {
		n, from, err := p.readFitting(b)
		if err != nil {
			p.exitIfReleased()
			if errors.Is(err, net.ErrClosed) {
				return 0, nil, err
			}
			p.server.counters.receiveErrors.Add(1)
			if failed++; failed > patience {
				return 0, nil, err
			}
			continue // an ICMP message is no end of the allocation
		}
		a := p.alloc.Load()
		if a == nil {
			continue
		}
		if peer := addrPort(from); !a.allows(peer.Addr()) || !p.isInScope(p.server.network.topology.Load(), peer) {
			a.refused.Add(1)
			p.server.counters.refused.Add(1)
			continue
		}
		if !a.spend(n) {
			continue
		}
		a.down.add(n)
		p.server.relayed.down.add(n)
		return n, from, nil
	}
}

// Close ends the allocation. The library stops at the first allocation that does not close, so this one always does.
func (p *peers) Close() error {
	p.release()
	return nil
}

// doorway is the listener of a TCP allocation.
type doorway struct {
	net.Listener
	*relayed
}

// Accept waits for a permitted peer.
func (d *doorway) Accept() (net.Conn, error) {
	for {
		c, err := d.Listener.Accept()
		if err != nil {
			d.exitIfReleased()
			return nil, err
		}
		peer := addrPort(c.RemoteAddr())
		if from := d.server.network.relays.findBound(told{peer, true}); from != nil {
			peer = from.told // another allocation of this server, which clients know by its public address
		}
		if a := d.alloc.Load(); a != nil && a.allows(peer.Addr()) {
			return &throttled{Conn: c, relayed: d.relayed, peer: net.TCPAddrFromAddrPort(peer)}, nil
		}
		d.server.counters.refused.Add(1)
		_ = c.Close()
	}
}

// Close ends the allocation.
func (d *doorway) Close() error {
	d.release()
	return nil
}

// throttled is a connection to a peer. Bytes are not dropped on a stream: it waits until they are within the limits.
type throttled struct {
	net.Conn
	relayed *relayed
	peer    net.Addr
}

// RemoteAddr returns the peer's address as the client knows it.
func (t *throttled) RemoteAddr() net.Addr { return t.peer }

// Read takes from the peer.
func (t *throttled) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	if n > 0 {
		t.account(n, false)
	}
	return n, err
}

// Write gives to the peer.
func (t *throttled) Write(b []byte) (int, error) {
	n, err := t.Conn.Write(b)
	if n > 0 {
		t.account(n, true)
	}
	return n, err
}

func (t *throttled) account(n int, up bool) {
	a := t.relayed.alloc.Load()
	if a == nil {
		return
	}
	if up {
		a.up.add(n)
		t.relayed.server.relayed.up.add(n)
	} else {
		a.down.add(n)
		t.relayed.server.relayed.down.add(n)
	}
	now := time.Now()
	for _, b := range []*policy.Bucket{a.user.bytes, a.user.realm.bytes} {
		if !b.Spend(float64(n), now) {
			select {
			case <-time.After(time.Duration(float64(n) / b.Rate() * float64(time.Second))):
			case <-t.relayed.server.closing:
			}
		}
	}
}

// addrPort is an address of package net as a plain one.
func addrPort(a net.Addr) netip.AddrPort {
	var ap netip.AddrPort
	switch x := a.(type) {
	case *net.UDPAddr:
		ap = x.AddrPort()
	case *net.TCPAddr:
		ap = x.AddrPort()
	}
	return netip.AddrPortFrom(ap.Addr().Unmap().WithZone(""), ap.Port())
}
