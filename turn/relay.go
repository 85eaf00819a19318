package turn

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/system/offheap"
	"github.com/sotto-edge/sotto/turn/relay"
)

// maxDatagram holds any UDP payload.
const maxDatagram = 1 << 16

// maxReceiveErrors is how many errors in a row a relayed socket survives.
const maxReceiveErrors = 16

// relayed is the socket of a relayed transport address. It relays what the permissions, the peer
// policy and the limits allow.
type relayed struct {
	server        *Server
	alloc         *allocation
	user          *user
	local, public netip.AddrPort // as it is bound, and as clients know it
	conn          net.PacketConn // of a UDP allocation
	listener      *tcpRelay      // of a TCP allocation
	tcp           bool
	mediaOnly     bool // see scope.go
	dontFragment  bool

	ended      atomic.Bool
	lastRoute  atomic.Pointer[cachedRoute]
	audioTypes atomic.Pointer[tunnel.AudioTypes] // see classifyMedia
}

// openRelayed binds the relay port for an Allocate request and counts it for the user's quota. It
// returns nil if either fails.
func (s *Server) openRelayed(r *request, t *topology, ipv6 bool) *relayed {
	rel := &relayed{server: s, tcp: r.tcp, mediaOnly: r.mediaOnly, dontFragment: r.dontFragment}
	var fixed netip.AddrPort
	if r.saved != nil {
		fixed = r.saved.Bound
	}
	bind, public := t.chooseRelayAddress(cmp.Or(fixed.Addr(), r.calledAddress()), ipv6)
	if r.saved != nil {
		public = r.saved.Relayed.Addr()
	}
	if fixed.IsValid() && fixed.Addr() != bind {
		return nil
	}
	if r.hasToken {
		if rel.conn, public = s.claimReservation(r.token); rel.conn == nil {
			return nil
		}
	}
	if rel.user = s.table.acquireQuota(r.realm, r.user, s.getAllocationLimit()); rel.user == nil {
		s.counters.quota.Add(1)
		if r.hasToken {
			_ = rel.Close()
		}
		return nil
	}
	if !r.hasToken {
		search := portSearch{server: s, addr: bind, tcp: r.tcp, listen: rel.listen}
		if r.bindErr = search.open(fixed.Port(), r.evenPort); r.bindErr != nil {
			s.table.releaseQuota(rel.user)
			return nil
		}
	}
	if r.tcp {
		rel.local = addrPort(rel.listener.Listener.Addr())
	} else {
		rel.local = addrPort(rel.conn.LocalAddr())
	}
	rel.public = netip.AddrPortFrom(public, rel.local.Port())
	if r.dontFragment {
		dontFragment(rel.conn, rel.local.Addr(), true)
	}
	return rel
}

func (r *relayed) listen(at netip.AddrPort) (err error) {
	if r.tcp {
		r.listener, err = listenTCPRelay(r, at)
	} else {
		r.conn, err = r.server.cfg.ListenPeers(at)
	}
	return err
}

// Close closes the socket.
func (r *relayed) Close() error {
	if r.tcp {
		return r.listener.Close()
	}
	return r.conn.Close()
}

// startReceiving passes the peers' datagrams to the client. A socket of the batch engine needs no
// goroutine and no buffer while it is idle.
func (r *relayed) startReceiving() {
	if socket, ok := r.conn.(relay.PushSocket); ok {
		socket.SetHandler(r.receive)
	} else {
		r.server.running.Go(r.readSocket)
	}
}

func (r *relayed) receive(from netip.AddrPort, b []byte) { r.deliver(r.translateSource(from), b) }

// readSocket runs until the socket is closed or fails, and then ends the allocation.
func (r *relayed) readSocket() {
	defer r.server.endAllocation(r.alloc, endRelayFailed)
	owner := new(*relayed)
	defer runtime.KeepAlive(owner)
	buffer := offheap.Bytes(owner, maxDatagram) // only the pages that datagrams reach take memory
	for failed := 0; failed <= maxReceiveErrors; {
		switch n, from, err := r.conn.ReadFrom(buffer); {
		case err == nil:
			failed = 0
			r.receive(addrPort(from), buffer[:n])
		case errors.Is(err, net.ErrClosed):
			return
		default: // such as an ICMP error
			failed++
			r.server.counters.receiveErrors.Add(1)
		}
	}
}

// relay sends a client's payload to a peer, and counts failures.
func (r *relayed) relay(b []byte, to netip.AddrPort, dontFragment bool) {
	s, a, peer := r.server, r.alloc, r.findRoute(to)
	var target *relayed
	if peer.own {
		target = s.network.relays.find(relayKey{addr: to})
	}
	if forbidden := target == nil && peer.route == routeRefused; forbidden || !a.hasPermission(to.Addr()) {
		if forbidden {
			a.logForbiddenPeer(to)
		}
		a.refused.Add(1)
		s.counters.refused.Add(1)
		return
	}
	if !a.spend(len(b)) {
		return
	}
	a.up.add(len(b))
	s.relayed.up.add(len(b))
	if a.activity.notePayload(b); peer.local && (target == nil || !peer.topology.isFloating(to.Addr())) {
		a.activity.noteLocalPeer(peer, b)
	}
	sent := true
	switch {
	case target != nil:
		target.deliver(r.public, b)
	case peer.route == routeNode:
		sent = peer.topology.sendToNode(r.public, to, b)
	case peer.route == routeMedia && s.cfg.Media != nil:
		sent = s.cfg.Media.Deliver(r.public, to, b)
	default:
		sent = r.send(b, peer.addr, dontFragment && !r.dontFragment)
	}
	if !sent {
		s.counters.sendErrors.Add(1)
	}
}

// send writes to the socket. With setDF, it sets the DF bit for this datagram alone.
func (r *relayed) send(b []byte, to net.Addr, setDF bool) bool {
	if setDF {
		dontFragment(r.conn, r.local.Addr(), true)
		defer dontFragment(r.conn, r.local.Addr(), false)
	}
	_, err := r.conn.WriteTo(b, to)
	return err == nil
}

// cachedRoute is the route to a peer under one topology.
type cachedRoute struct {
	peer     netip.AddrPort
	addr     *net.UDPAddr
	topology *topology
	route    peerRoute
	own      bool // the peer may be a relayed address of this server, which then takes precedence
	local    bool // the peer is on this machine
}

func (r *relayed) findRoute(to netip.AddrPort) *cachedRoute {
	t, cfg := r.server.network.topology.Load(), &r.server.cfg
	if last := r.lastRoute.Load(); last != nil && last.peer == to && last.topology == t {
		return last
	}
	route := &cachedRoute{peer: to, addr: net.UDPAddrFromAddrPort(r.translateDestination(to)), topology: t, route: r.chooseRoute(t, to)}
	if !r.mediaOnly && to.Port() >= cfg.FirstPort && to.Port() <= cfg.LastPort && r.user.realm.getPeers().AllowsAllocations(to.Addr()) {
		route.own = t.isOwn(to.Addr()) || r.server.network.relays.find(relayKey{addr: to}) != nil || to.Addr() == r.public.Addr()
	}
	route.local = r.user.realm.getPeers().IsMachine(to.Addr())
	r.lastRoute.Store(route)
	return route
}

// addrPort converts an address of package net.
func addrPort(a net.Addr) netip.AddrPort {
	switch x := a.(type) {
	case *net.UDPAddr:
		return unmap(x.AddrPort())
	case *net.TCPAddr:
		return unmap(x.AddrPort())
	}
	return netip.AddrPort{}
}

// unmap removes the IPv4 mapping and the zone.
func unmap(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}
