package standby_test

import (
	"net/netip"
	"slices"
	"time"
)

// margin is how much earlier than promised anything may end. A restart counts the real time since the last
// write, which may be ahead of the simulated time. Nothing may end later than promised.
const margin = 30 * time.Second

// deadlines are those of an allocation, and of the permission and the channel of each peer.
type deadlines struct {
	allocation        time.Time
	permission, bound [peerCount]time.Time
}

func combine(a, b deadlines, choose func(a, b time.Time) time.Time) deadlines {
	a.allocation = choose(a.allocation, b.allocation)
	for p := range peerCount {
		a.permission[p], a.bound[p] = choose(a.permission[p], b.permission[p]), choose(a.bound[p], b.bound[p])
	}
	return a
}

func chooseLater(a, b time.Time) time.Time {
	return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare)
}

func chooseEarlier(a, b time.Time) time.Time {
	return slices.MinFunc([]time.Time{a, b}, time.Time.Compare)
}

func (d *deadlines) removePeer(p int) { d.permission[p], d.bound[p] = time.Time{}, time.Time{} }

// permits reports whether a packet of a peer passes at a time, in a channel or in an indication.
func (d deadlines) permits(p int, inChannel bool, at time.Time) bool {
	return at.Before(d.allocation) && (at.Before(d.bound[p]) || !inChannel && at.Before(d.permission[p]))
}

// version is what clients were told of an allocation up to one change. It has bounds, because the relay that
// made the change may have had any of several earlier versions.
type version struct {
	most, least deadlines
	remembered  time.Time        // until when a relay keeps it, to supersede earlier versions
	clients     []netip.AddrPort // where the client may be
	next        netip.AddrPort   // where it has certainly announced to move
	ticket      string           // that is certainly valid
}

// allocation is the history of an allocation.
type allocation struct {
	id       string
	client   *client
	relayed  netip.AddrPort
	versions []version        // in the order of time
	sources  []netip.AddrPort // all that it has had or announced
	// mayEnd says that it has ended somewhere, or that a rival for its port or 5-tuple has changed after it.
	mayEnd bool
}

// mergeVersions returns the bounds of the versions from an index on.
func (a *allocation) mergeVersions(first int) version {
	out := a.versions[first]
	for _, v := range a.versions[first+1:] {
		out.most, out.least = combine(out.most, v.most, chooseLater), combine(out.least, v.least, chooseEarlier)
		out.remembered = chooseEarlier(out.remembered, v.remembered)
		for _, c := range v.clients {
			if !slices.Contains(out.clients, c) {
				out.clients = append(slices.Clip(out.clients), c)
			}
		}
		if v.next != out.next {
			out.next = netip.AddrPort{}
		}
		if v.ticket != out.ticket {
			out.ticket = ""
		}
	}
	return out
}

func (a *allocation) isRival(other *allocation) bool {
	return a != other && (a.relayed == other.relayed || slices.ContainsFunc(a.sources, func(s netip.AddrPort) bool { return slices.Contains(other.sources, s) }))
}

// knowledge is the least that one relay knows of one allocation.
type knowledge struct {
	oldest        int  // it uses no earlier version
	hasRecord     bool // of that version or a later one
	terminated    bool
	releasedUntil time.Time // after which a copy that was refreshed elsewhere may return

	refusedBefore int  // it may have refused the versions before this one
	hasRefused    bool // it still has such a record, until its process ends
}

// learn adds what another relay sends. A refused record comes again only with a change or a snapshot.
func (k knowledge) learn(from knowledge, inSnapshot bool) knowledge {
	if from.hasRecord && (inSnapshot || from.oldest >= k.refusedBefore) {
		k.oldest, k.hasRecord, k.refusedBefore = max(k.oldest, from.oldest), true, 0
	}
	k.terminated, k.releasedUntil = k.terminated || from.terminated, chooseLater(k.releasedUntil, from.releasedUntil)
	return k
}

type memory map[*allocation]knowledge

func (m memory) edit(a *allocation, change func(*knowledge)) {
	k := m[a]
	change(&k)
	m[a] = k
}

// allowRefusal notes that a replay may have refused an allocation.
func (m memory) allowRefusal(a *allocation) {
	m.edit(a, func(k *knowledge) {
		k.hasRefused = k.hasRefused || k.hasRecord
		k.oldest, k.hasRecord, k.refusedBefore = 0, false, len(a.versions)
	})
}
