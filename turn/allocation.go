package turn

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/internal/pionturn"
	"github.com/sotto-edge/sotto/turn/records"
)

// allocation is the state of one relayed transport address (RFC 8656 §6). A dual-stack allocation is
// two of them, which share their client's 5-tuple.
type allocation struct {
	id      string
	server  *Server
	user    *user
	rel     *relayed
	pion    pionturn.Allocation // zero until enterPion; changed under Server.control
	tx      stun.TxID           // of the Allocate request, to recognize its retransmissions
	mobile  bool
	token   string // for the port that it has reserved
	created time.Time
	origin  netip.Prefix // the network whose share it counts for, wherever the client moves
	charge  meetingCharge
	drain   uint64 // Server.drain at its creation

	// Changed under the table's lock.
	from    atomic.Pointer[source]     // where the client is
	next    atomic.Pointer[source]     // where it has announced to move; only in the allocation that table.get returns
	other   atomic.Pointer[allocation] // of the other address family
	tickets [2]records.TicketHash      // of the last two mobility tickets (RFC 8016)
	known   []session                  // the 5-tuples that the guard admits

	mu             sync.Mutex       // only the flow manager's queue is locked under it
	credential     auth.Fingerprint // of the client's last request
	expires        time.Time
	shortenedBy    time.Duration            // how much later an earlier revision may expire
	permissions    map[netip.Addr]time.Time // when each expires; see removeExpired for those in the past
	channels       map[uint16]*channel
	lastChannel    uint16 // the last result of findChannel
	reviewQueued   bool
	timer          *time.Timer
	timerAt        time.Time
	offUp, offDown Counters

	// Under flowManager.work.
	activeAt  time.Time // when the offloader last relayed or took a flow
	reviewAt  time.Time // zero: it has no deadline
	heapIndex int

	revision         atomic.Uint64 // of its record; 0: it has none
	dormant          atomic.Bool   // see dormantAfter
	up, down         traffic
	dropped, refused atomic.Uint64
	activity         activity
}

// channel is a channel binding. The lock of its allocation guards it.
type channel struct {
	of      *allocation
	peer    netip.AddrPort
	flow    Flow
	expires time.Time
	ended   bool

	until     time.Time     // it is not offloaded before; zero once that has passed
	waits     time.Duration // the last delay after the offloader refused it
	offloaded bool
	up, down  Counters // as last read from the offloader
}

type traffic struct{ packets, bytes atomic.Uint64 }

func (t *traffic) add(n int) {
	t.packets.Add(1)
	t.bytes.Add(uint64(n))
}

func (t *traffic) addMany(c Counters) {
	t.packets.Add(c.Packets)
	t.bytes.Add(c.Bytes)
}

func (t *traffic) read() Counters { return Counters{Packets: t.packets.Load(), Bytes: t.bytes.Load()} }

// at returns where the client is.
func (a *allocation) at() *source { return a.from.Load() }

func (a *allocation) isIPv6() bool { return a.rel.public.Addr().Is6() }

// listFamilies returns a, and the other half of a dual-stack allocation.
func (a *allocation) listFamilies() []*allocation {
	if other := a.other.Load(); other != nil {
		return []*allocation{a, other}
	}
	return []*allocation{a}
}

// chooseByFamily returns the half of a dual-stack allocation that serves a peer, or else a.
func (a *allocation) chooseByFamily(peer netip.Addr) *allocation {
	if other := a.other.Load(); other != nil && peer.Is6() != a.isIPv6() {
		return other
	}
	return a
}

// setCredential notes the credential of a request of the owner, who may have got one of a newer secret.
func (a *allocation) setCredential(credential auth.Fingerprint) {
	for _, a := range a.listFamilies() {
		a.mu.Lock()
		a.credential = credential
		a.mu.Unlock()
	}
}

func (a *allocation) hasPermission(peer netip.Addr) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, ok := a.permissions[peer.Unmap()]
	return ok
}

// peerOf returns the peer to which a channel is bound.
func (a *allocation) peerOf(number uint16) (netip.AddrPort, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.channels[number]
	if c == nil {
		return netip.AddrPort{}, false
	}
	return c.peer, true
}

// findChannel returns the channel that is bound to a peer, or 0, and whether the peer has a permission.
func (a *allocation) findChannel(peer netip.AddrPort) (number uint16, permitted bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, permitted = a.permissions[peer.Addr()]; !permitted {
		return 0, false
	}
	if c := a.channels[a.lastChannel]; c != nil && c.peer == peer {
		return a.lastChannel, true
	}
	for n, c := range a.channels {
		if c.peer == peer {
			a.lastChannel = n
			return n, true
		}
	}
	return 0, true
}

// hasConflictingChannel reports whether the number or the peer is part of another binding.
func (a *allocation) hasConflictingChannel(number uint16, peer netip.AddrPort) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for n, c := range a.channels {
		if (n == number) != (c.peer == peer) {
			return true
		}
	}
	return false
}

// exceeds reports whether a request would add permissions or a channel beyond the limit. It
// considers the peers of the allocation's family; number is 0 without a channel.
func (a *allocation) exceeds(peers []netip.AddrPort, number uint16, limit int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	added := map[netip.Addr]bool{}
	for _, p := range peers {
		if p.Addr().Is6() != a.isIPv6() {
			continue
		}
		if number != 0 && a.channels[number] == nil && len(a.channels) >= limit {
			return true
		}
		if _, ok := a.permissions[p.Addr()]; !ok {
			added[p.Addr()] = true
		}
	}
	return len(a.permissions)+len(added) > limit
}

func (a *allocation) listChannels() []*channel {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.channels))
}

func (a *allocation) flow(number uint16, peer netip.AddrPort) Flow {
	at := a.at()
	return Flow{Client: at.client, Server: netip.AddrPortFrom(at.path.Local, at.server.Port()), Relayed: a.rel.local, Peer: a.rel.translateDestination(peer), Channel: number}
}

// requestReview has the flow manager look at the channels, if there are any. The allocation's lock is held.
func (a *allocation) requestReview() {
	if m := a.server.flows; m.offloads && len(a.channels) > 0 && !a.reviewQueued {
		a.reviewQueued = true
		m.enqueue(flowTask{review: a})
	}
}

// spend reports whether a packet of n bytes is within the bandwidth limits.
func (a *allocation) spend(n int) bool {
	if !a.user.limited() {
		return true
	}
	if a.dormant.Load() && a.dormant.Swap(false) {
		a.mu.Lock()
		a.requestReview()
		a.mu.Unlock()
	}
	if a.user.spend(float64(n), time.Now()) {
		return true
	}
	a.dropped.Add(1)
	a.server.counters.overBandwidth.Add(1)
	a.server.refusals.record(a.at(), refusal{reason: reasonBandwidth, realm: a.user.realm.name, user: a.user.name})
	return false
}

// describe returns the allocation as the operator sees it.
func (a *allocation) describe() Allocation {
	a.mu.Lock()
	at, offloaded := a.at(), map[uint16]Flow{}
	out := Allocation{
		ID: a.id, Transport: at.transport, Client: at.client, Server: at.server, Relayed: a.rel.public, TCP: a.rel.tcp,
		Realm: a.user.realm.name, User: a.user.name, Credential: a.credential, Created: a.created, Expires: a.expires.Truncate(time.Second), Mobile: a.mobile,
		Up: a.up.read(), Down: a.down.read(), OffloadedUp: a.offUp, OffloadedDown: a.offDown,
		DroppedPackets: a.dropped.Load(), RefusedByPolicy: a.refused.Load(),
		Permissions: slices.AppendSeq([]netip.Addr{}, maps.Keys(a.permissions)), Channels: []Channel{},
	}
	for n, c := range a.channels {
		if c.offloaded {
			offloaded[n] = c.flow
		}
		out.Channels = append(out.Channels, Channel{n, c.peer, c.offloaded, "server"})
	}
	a.mu.Unlock() // the offloader must not be called under it

	slices.SortFunc(out.Permissions, netip.Addr.Compare)
	slices.SortFunc(out.Channels, func(a, b Channel) int { return cmp.Compare(a.Number, b.Number) })
	for i, c := range out.Channels {
		if f, ok := offloaded[c.Number]; ok {
			out.Channels[i].Engine = a.server.flows.offloader.EngineOf(f)
		}
	}
	return out
}
