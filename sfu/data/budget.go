package data

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	sweepInterval = 100 * time.Millisecond
	// channelBytes is the memory of an open channel, with the stack of its reader, and streamBytes that
	// of one that has not been read yet.
	channelBytes = 6 << 10
	streamBytes  = 1 << 10
	// resetGrace is how long receivers get to confirm the end of an evicted member's channels.
	resetGrace = 2 * time.Second
	// stalledPerSweep is how many stalled receivers are evicted at a time for others that wait.
	stalledPerSweep = 8
)

// budget keeps the data of a Hub within Config.TotalBytes. While there are members, a goroutine adds up
// what they hold. When that is too much, it ends associations in the room that holds most.
type budget struct {
	mu      sync.Mutex
	members map[*Member]struct{}
	running bool

	// Owned by the goroutine: the channels of evicted members, which are about to be freed.
	resettingBytes int
	resettingUntil time.Time
}

// holding is what one member holds at a sweep.
type holding struct {
	member  *Member
	bytes   int           // without queued messages, which the room counts once
	charge  int           // what its eviction would free, unless it is making progress
	copies  int           // the part of charge that is its channels at their receivers
	stalled time.Duration // for how long it has not acknowledged a message; 0 if that is not long
}

// trackMember counts a member until the returned function is called.
func (h *Hub) trackMember(m *Member) (untrack func()) {
	b := &h.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.members[m] = struct{}{}; !b.running {
		b.running = true
		h.work.Go(func() {
			for time.Sleep(sweepInterval); h.sweepMembers(); {
				time.Sleep(sweepInterval)
			}
		})
	}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.members, m)
	}
}

// sweepMembers enforces the budget. It reports false if there are no members.
func (h *Hub) sweepMembers() bool {
	b := &h.budget
	b.mu.Lock()
	members := slices.Collect(maps.Keys(b.members))
	if b.running = len(members) > 0; !b.running {
		defer b.mu.Unlock()
		h.counters.heldBytes.Store(0)
		return false
	}
	b.mu.Unlock()

	holdings, rooms, isStarved := make([]holding, 0, len(members)), map[*Room]int{}, false
	for _, m := range members {
		if m.ctx.Err() == nil {
			x := m.measureHolding()
			holdings = append(holdings, x)
			rooms[m.room] += x.bytes
			isStarved = isStarved || x.stalled == 0 && m.flight.blocked.Load() && m.flight.bytes.Load() < minFlightBytes
			m.wakeBlockedWriter()
		}
	}
	total := 0
	for r := range rooms {
		rooms[r] += int(r.queuedBytes.Load())
		total += rooms[r]
	}
	h.counters.heldBytes.Store(int64(total))
	if time.Now().After(b.resettingUntil) {
		b.resettingBytes = 0
	}
	if excess := total - b.resettingBytes - h.cfg.TotalBytes; excess > 0 {
		b.evictLargest(holdings, rooms, excess)
	} else if isStarved {
		evictStalled(holdings)
	}
	return true
}

func (m *Member) measureHolding() holding {
	m.mu.Lock()
	a, queued := m.assoc, m.queued
	own := m.incoming*channelBytes + len(m.accepting.waiting)*streamBytes
	receiving := (int(m.next)/2 - len(m.streams)) * channelBytes
	unconfirmed := max(0, receiving-len(m.turn)*channelBytes) // resets
	m.mu.Unlock()
	own += m.inbound.estimateBytes() + int(m.readingBytes.Load())
	age := m.updateFlight(a)
	flight := int(m.flight.bytes.Load())
	x := holding{member: m, bytes: own + receiving + flight, charge: own + unconfirmed}
	if age > m.hub.cfg.Patience*2/3 { // before the senders give up on those who wait for its memory
		x.stalled, x.charge = age, x.charge+flight+queued
	} else if a == nil {
		x.charge += queued
	}
	return x
}

// evictLargest frees the excess, each time from the member that causes most in the room that holds most.
func (b *budget) evictLargest(holdings []holding, rooms map[*Room]int, excess int) {
	copies := map[*Member]int{}
	for _, x := range holdings {
		x.member.mu.Lock()
		for _, o := range x.member.turn {
			copies[o.of.from] += channelBytes
		}
		x.member.mu.Unlock()
	}
	for i := range holdings {
		x := &holdings[i]
		x.copies = copies[x.member]
		x.charge += x.copies
	}
	for excess > 0 && len(holdings) > 0 {
		x := slices.MaxFunc(holdings, func(a, b holding) int {
			return cmp.Or(cmp.Compare(rooms[a.member.room], rooms[b.member.room]), cmp.Compare(a.charge, b.charge), cmp.Compare(a.stalled, b.stalled))
		})
		if x.charge == 0 {
			return
		}
		x.evict()
		freed := max(x.charge, x.bytes)
		excess, rooms[x.member.room] = excess-freed, rooms[x.member.room]-freed
		if x.copies > 0 {
			if b.resettingBytes == 0 {
				b.resettingUntil = time.Now().Add(resetGrace)
			}
			b.resettingBytes += x.copies
		}
		holdings = slices.DeleteFunc(holdings, func(other holding) bool { return other.member == x.member })
	}
}

// evictStalled frees memory for messages in flight, from the oldest stalled receivers of the room that has most.
func evictStalled(holdings []holding) {
	room := slices.MaxFunc(holdings, func(a, b holding) int {
		return cmp.Compare(a.member.room.flightBytes.Load(), b.member.room.flightBytes.Load())
	}).member.room
	holdings = slices.DeleteFunc(holdings, func(x holding) bool {
		return x.member.room != room || x.stalled == 0 || x.member.flight.bytes.Load() <= 2*minFlightBytes
	})
	slices.SortFunc(holdings, func(a, b holding) int { return cmp.Compare(b.stalled, a.stalled) })
	for _, x := range holdings[:min(len(holdings), stalledPerSweep)] {
		x.evict()
	}
}

// evict ends the member's association. If its channels are the excess, their receivers' copies end at once.
func (x holding) evict() {
	m := x.member
	m.hub.counters.evicted.Add(1)
	m.told(Closed{Member: m.id, From: m.id, Reason: Evicted})
	m.mu.Lock()
	a := m.assoc
	m.mu.Unlock()
	m.cancel()
	m.hub.work.Go(func() {
		defer time.AfterFunc(time.Second, m.Close).Stop()
		if a != nil {
			a.Abort("the server is short of memory")
		}
		m.Close()
	})
	if 2*x.copies <= x.charge {
		return
	}
	for _, to := range m.room.others(m) {
		to.mu.Lock()
		for _, o := range to.turn {
			if o.of.from == m {
				to.drop(o)
			}
		}
		to.mu.Unlock()
	}
}
