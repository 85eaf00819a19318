package turn

import (
	"encoding/binary"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// callTimeout is how long a call may be silent. ICE gives up after as long (RFC 7675 §5.1).
const callTimeout = 30 * time.Second

// activity tells an allocation that carries a call from a spare one. A browser allocates at each of its URLs,
// and keeps the allocations that ICE has not selected. Those relay nothing, or only connectivity checks.
type activity struct {
	hasData   atomic.Bool                 // it has relayed something other than STUN
	localPeer atomic.Pointer[cachedRoute] // the last peer on this machine to which it has sent that

	// Under the allocation's lock. The packet path reads no clock, so carriesCall samples the counters.
	packets   uint64
	changedAt time.Time
}

// isSTUN reports whether a payload has the first byte and the magic cookie of STUN (RFC 7983 §7, RFC 8489 §5).
func isSTUN(b []byte) bool {
	return len(b) >= stun.HeaderLen && b[0] < 4 && binary.BigEndian.Uint32(b[4:]) == 0x2112A442
}

// notePayload is called for each payload that the server relays, in either direction.
func (v *activity) notePayload(b []byte) {
	if !v.hasData.Load() && !isSTUN(b) {
		v.hasData.Store(true)
	}
}

// noteLocalPeer is called for each payload that a client sends to a port of this machine.
func (v *activity) noteLocalPeer(to *cachedRoute, b []byte) {
	if v.localPeer.Load() != to && !isSTUN(b) {
		v.localPeer.Store(to)
	}
}

// carriesCall reports whether the allocation has relayed data other than STUN, and any packet within
// callTimeout. A packet counts from the first call that sees it, so call this every few seconds. What the server
// cannot watch counts as a call: a peer data connection (RFC 6062), and an offloaded channel.
func (a *allocation) carriesCall(now time.Time) bool {
	if a.rel.tcp {
		for range a.rel.listener.conns.Range {
			return true
		}
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	v := &a.activity
	if packets := a.up.packets.Load() + a.down.packets.Load(); packets != v.packets {
		v.packets, v.changedAt = packets, now
	}
	for _, c := range a.channels {
		if c.offloaded {
			return true
		}
	}
	return v.hasData.Load() && now.Sub(v.changedAt) < callTimeout
}

// hasLocalPeer reports whether the allocation has a peer that it could not reach from another machine.
func (a *allocation) hasLocalPeer(t *topology) bool {
	isLocal := func(peer netip.AddrPort) bool {
		peers := a.user.realm.getPeers()
		switch {
		case !peers.IsMachine(peer.Addr()):
			return false
		case t.isFloating(peer.Addr()): // other allocations move with the address, but other programs stay
			return a.server.network.relays.find(relayKey{addr: peer}) == nil && a.rel.chooseRoute(t, peer) != routeRefused
		}
		return !peers.AllowsFromElsewhere(peer)
	}
	if last := a.activity.localPeer.Load(); last != nil && isLocal(last.peer) {
		return true
	}
	for _, c := range a.listChannels() {
		if isLocal(c.peer) {
			return true
		}
	}
	return false
}
