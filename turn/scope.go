package turn

import "net/netip"

// An allocation that was made with a meeting's credentials has a narrower scope than its realm's peer
// policy: the media port of this process and those of the other nodes. Permissions are for addresses
// (RFC 8656 §9), so the port is checked for each datagram, in both directions. Engines need no check
// of their own, because a flow has one peer and is offloaded only while that peer is in scope.

// isInScope reports whether the allocation's credentials cover a UDP peer.
func (r *relayed) isInScope(t *topology, peer netip.AddrPort) bool {
	return !r.mediaOnly || r.user.realm.getPeers().Media(peer) || t.isNodeMedia(peer)
}

// chooseRoute returns the route to a UDP peer that is not a relayed address of this server.
func (r *relayed) chooseRoute(t *topology, peer netip.AddrPort) peerRoute {
	if !r.isInScope(t, peer) {
		return routeRefused
	}
	return t.routeOutside(r.user.realm.getPeers(), peer)
}

// permitsAddress reports whether the allocation may have a permission for an address.
func (r *relayed) permitsAddress(a netip.Addr) bool {
	n, of := r.server.network, r.user.realm
	return n.permitsAddress(of, a) && (!r.mediaOnly || of.getPeers().HasMediaAt(a) || n.topology.Load().hasNodeMediaAt(a))
}
