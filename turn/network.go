package turn

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Addresses are the addresses of a server that can change while it runs.
type Addresses struct {
	// Relay4, Relay6, Public4 and Public6 replace those of Config.
	Relay4, Relay6   netip.Addr
	Public4, Public6 netip.Addr
	// Additional are further local addresses to relay from. A client that calls one of them gets its
	// relayed address of that family there. None may be behind a NAT.
	Additional []netip.Addr
	// Floating are the addresses that the machine has for now. A client that calls one of them gets its relayed
	// address of either family there, so that the whole allocation can move.
	Floating []hostaddr.Floating
	// Local are all addresses that the machine has; nil: any. See [Server.SetAddresses].
	Local []netip.Addr
	// Discovery enables NAT behavior discovery, for at most one pair per address family.
	Discovery []DiscoveryPair
}

// Node is another TURN server whose media port and relayed UDP addresses this server's clients may reach.
type Node struct {
	// Addresses and the port range describe its relayed addresses as clients know them.
	Addresses           []netip.Addr
	FirstPort, LastPort uint16
	// Media are the addresses of its media port, which are reached over the network.
	Media []netip.AddrPort
	// SharesNAT says that both servers may be behind one NAT. Send is then used even if the peer
	// policy permits the addresses; otherwise only if it does not.
	SharesNAT bool
	// Send passes a datagram to the node's [Server.Deliver]. It copies b and does not block; false:
	// the datagram is lost.
	Send func(from, to netip.AddrPort, b []byte) bool
}

func (n *Node) relays(a netip.AddrPort) bool {
	return a.Port() >= n.FirstPort && a.Port() <= n.LastPort && slices.Contains(n.Addresses, a.Addr())
}

func haveSameRoutes(n, other Node) bool {
	return slices.Equal(n.Addresses, other.Addresses) && slices.Equal(n.Media, other.Media) &&
		n.FirstPort == other.FirstPort && n.LastPort == other.LastPort && n.SharesNAT == other.SharesNAT
}

// SetAddresses applies to new allocations; existing ones keep their relayed addresses. With Config.Records,
// losing a local address leaves its allocations over UDP to the store, and gaining one replays its records.
func (s *Server) SetAddresses(a Addresses) {
	s.replayLock.Lock()
	defer s.replayLock.Unlock()
	s.replaying.Store(true) // before a request can see the new addresses
	defer s.replaying.Store(false)
	before := s.network.topology.Load()
	s.network.update(func(t *topology) { t.Addresses = a })
	s.flows.reviewAll()
	s.dropLostAddresses(before, s.network.topology.Load())
	s.closeLostStreams(before, s.network.topology.Load())
	s.replayHeld()
}

// SetNodes replaces the list of the other servers of a cluster.
func (s *Server) SetNodes(nodes []Node) {
	var old []Node
	s.network.update(func(t *topology) { old, t.nodes = t.nodes, nodes })
	if !slices.EqualFunc(old, nodes, haveSameRoutes) {
		s.flows.reviewAll()
	}
}

// topology is an immutable snapshot of the server's addresses, sockets and cluster.
type topology struct {
	Addresses
	nodes   []Node
	sockets map[netip.AddrPort]*udpListener
}

// chooseRelayAddress is relayAddress for a client that has called one of the server's addresses.
func (t *topology) chooseRelayAddress(called netip.Addr, ipv6 bool) (bind, public netip.Addr) {
	if f, _ := t.findFloating(called); f.GetMapping(ipv6).Local.IsValid() {
		return f.GetMapping(ipv6).Local, f.GetMapping(ipv6).Public
	}
	if called.Is6() == ipv6 && slices.Contains(t.Additional, called) {
		return called, called
	}
	return t.relayAddress(ipv6)
}

// relayAddress returns the default address to bind for a family, and the one that clients know.
func (t *topology) relayAddress(ipv6 bool) (bind, public netip.Addr) {
	bind, public = t.Relay4, t.Public4
	if ipv6 {
		bind, public = t.Relay6, t.Public6
	}
	if !public.IsValid() || !bind.IsValid() {
		public = bind
	}
	return bind, public
}

// isOwn reports whether new allocations get their relayed addresses on a.
func (t *topology) isOwn(a netip.Addr) bool {
	_, public := t.relayAddress(a.Is6())
	return a == public || slices.Contains(t.Additional, a) || slices.ContainsFunc(t.Floating, func(f hostaddr.Floating) bool { return f.HasPublic(a) })
}

// isNode reports whether a is an address of another node.
func (t *topology) isNode(a netip.Addr) bool {
	return t.hasNodeMediaAt(a) || slices.ContainsFunc(t.nodes, func(n Node) bool { return slices.Contains(n.Addresses, a) })
}

// network decides how peers are reached.
type network struct {
	relays   *registry
	topology atomic.Pointer[topology]
	mu       sync.Mutex // serializes updates
}

func newNetwork(a Addresses) *network {
	n := &network{relays: newRegistry()}
	n.topology.Store(&topology{Addresses: a})
	return n
}

func (n *network) update(edit func(*topology)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	t := *n.topology.Load()
	edit(&t)
	n.topology.Store(&t)
}

// peerRoute is how datagrams reach a peer.
type peerRoute uint8

const (
	routeRefused peerRoute = iota
	routeSocket
	routeMedia // the media port of this process
	routeNode  // Node.Send
)

// routeOutside returns the route to a UDP peer that is not a relayed address of this server.
func (t *topology) routeOutside(peers *policy.Peers, to netip.AddrPort) peerRoute {
	permitted := peers.Peer(to) || peers.AllowsPort(to)
	switch {
	case permitted && peers.Media(to):
		return routeMedia
	case !permitted && peers.Denied(to.Addr()):
		return routeRefused
	case t.isNodeMedia(to):
		return routeSocket
	case slices.ContainsFunc(t.nodes, func(n Node) bool { return (!permitted || n.SharesNAT) && n.relays(to) }):
		return routeNode
	case permitted:
		return routeSocket
	}
	return routeRefused
}

// sendToNode offers a datagram to every node that may hold the address: nodes on one host share it.
func (t *topology) sendToNode(from, to netip.AddrPort, b []byte) (sent bool) {
	for i := range t.nodes {
		if n := &t.nodes[i]; n.relays(to) && n.Send(from, to, b) {
			sent = true
		}
	}
	return sent
}

// permitsAddress reports whether a permission may be installed (RFC 8656 §10.2).
func (n *network) permitsAddress(r *realm, a netip.Addr) bool {
	t := n.topology.Load()
	return r.getPeers().Addr(a) || t.isOwn(a) && r.getPeers().AllowsAllocations(a) || t.isNode(a) && !r.getPeers().Denied(a)
}

// findRelayed returns the open relayed address of this server that a peer stands for, if the realm
// may reach it. The machine's other ports are left to the peer policy.
func (n *network) findRelayed(r *realm, peer relayKey) *relayed {
	if target := n.relays.find(peer); target != nil && r.getPeers().AllowsAllocations(peer.addr.Addr()) {
		return target
	}
	return nil
}

// permitsPeer reports whether a channel or a connection may lead to a peer.
func (n *network) permitsPeer(from *relayed, peer netip.AddrPort) bool {
	switch r := from.user.realm; {
	case !from.mediaOnly && n.findRelayed(r, relayKey{peer, from.tcp}) != nil:
		return true
	case from.tcp:
		return r.getPeers().Peer(peer)
	}
	return from.chooseRoute(n.topology.Load(), peer) != routeRefused
}

// canOffload reports whether datagrams to a peer leave through the relayed socket. It is asked
// again after each change, so a channel never outlasts the allocation or the cluster node that permitted its peer.
func (n *network) canOffload(from *relayed, peer netip.AddrPort) bool {
	return n.relays.find(relayKey{addr: peer}) == nil && from.chooseRoute(n.topology.Load(), peer) == routeSocket
}
