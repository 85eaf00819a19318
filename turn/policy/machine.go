package policy

import (
	"net/netip"
	"sync/atomic"
)

// IsMachine reports whether an address leads to this machine, directly or through its NAT.
func (p *Peers) IsMachine(a netip.Addr) bool {
	a = plain(a)
	return a.IsLoopback() || p.isLocal(p.translate(a))
}

// AllowsFromElsewhere reports whether another machine with the same rules would relay to a UDP peer on this
// one. The rules for "this machine" do not apply there.
func (p *Peers) AllowsFromElsewhere(peer netip.AddrPort) bool {
	other := *p
	other.machine, other.nat = new(atomic.Pointer[machine]), new(atomic.Pointer[map[netip.Addr]netip.Addr])
	other.machine.Store(&machine{})
	return plain(peer.Addr()).IsGlobalUnicast() && (other.Peer(peer) || other.AllowsPort(peer))
}
