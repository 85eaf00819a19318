package turn

import "net/netip"

// Behind a 1:1 NAT, clients know a media server on this machine by the public address. The NAT may
// not hairpin (RFC 4787 §6), so the server translates between that address and the local one. It does
// so only for ports that the peer policy opens by number, since translated datagrams do not pass the
// firewall in front of the machine.

// translateDestination returns where the datagrams for a peer are sent.
func (r *relayed) translateDestination(peer netip.AddrPort) netip.AddrPort {
	if !r.mediaOnly && r.public != r.local && peer.Addr() == r.public.Addr() && r.user.realm.getPeers().AllowsPort(peer) {
		return netip.AddrPortFrom(r.local.Addr(), peer.Port())
	}
	return peer
}

// translateSource returns the peer that the client knows the sender of a datagram as.
func (r *relayed) translateSource(from netip.AddrPort) netip.AddrPort {
	a := r.alloc
	if r.public == r.local || from.Addr() != r.local.Addr() {
		return from
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.choosePeerAddress(from)
}

// choosePeerAddress is translateSource under the allocation's lock. A client may use both addresses
// of one sender. The public one applies if it has a permission, unless only the local one has a channel.
func (a *allocation) choosePeerAddress(from netip.AddrPort) netip.AddrPort {
	public := netip.AddrPortFrom(a.rel.public.Addr(), from.Port())
	if _, permitted := a.permissions[public.Addr()]; !permitted || a.rel.translateDestination(public) != from {
		return from
	}
	chosen := public
	for _, c := range a.channels {
		switch c.peer {
		case public:
			return public
		case from:
			chosen = from
		}
	}
	return chosen
}
