// Package nack decides which lost RTP packets to request, and when. Call [Generator.Received] for
// each packet and [Generator.Missing] at [Generator.Next].
//
// It implements rtcp.NACKGenerator, which documents the timing, and adds the deferred requests that
// the SFU needs after a takeover.
package nack

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	nackCapacity = 256                   // gaps remembered; a burst of more is repaired by a key frame
	nackWindow   = 512                   // sequence numbers behind the newest that are still asked for
	nackTries    = 10                    // requests for one packet
	nackMaxAge   = 1 * time.Second       // since the gap was seen
	nackMinRetry = 20 * time.Millisecond // between requests, however short the round trip
	nackSteady   = 3                     // repetitions in the same time; those after them wait longer and longer
	nackGrace    = 10 * time.Millisecond // for a reordered packet, when nothing comes behind it
)

// Generator tracks the missing packets of one stream. Its zero value is ready to use.
type Generator struct {
	GaveUp    uint64 // packets that will not be asked for any more
	Recovered uint64 // packets that came after they were asked for
	Requested uint64 // requests, repetitions included

	started bool
	highest int64
	next    mono.Time // deadline, valid if n > 0
	n       int
	limit   int64                       // of the next gap; 0: none
	extra   int64                       // packets before that limit that are deferred
	defers  bool                        // some packets may be deferred
	missing [nackCapacity]missingPacket // the first n, in ascending order
}

type missingPacket struct {
	ext   int64
	found mono.Time // when the gap was seen
	due   mono.Time // when it is to be asked for; mono.Never while it is deferred
	tries uint8
}

// Received notes the arrival of a packet by its extended sequence number, repaired ones included. It is the number
// that Reception.Update returns.
func (g *Generator) Received(ext int64, now mono.Time) {
	if !g.started {
		g.started, g.highest = true, ext
		return
	}
	if ext <= g.highest {
		g.arrived(ext)
		return
	}
	// What was a gap before this packet has had its grace.
	for i := range g.missing[:g.n] {
		if m := &g.missing[i]; m.tries == 0 && m.due > now && m.due != mono.Never {
			m.due, g.next = now, min(g.next, now)
		}
	}
	from := g.highest + 1
	g.highest = ext
	prompt := from // the first that is not deferred
	if g.limit > 0 {
		from, prompt = max(from, ext-g.limit-g.extra), ext-g.limit
		g.limit, g.extra = 0, 0
	}
	if low := ext - nackCapacity; from < low {
		g.GaveUp += uint64(low - from)
		from = low
	}
	if from == ext {
		return
	}
	g.drop(g.n + int(ext-from) - nackCapacity)
	if g.n == 0 {
		g.next = mono.Never
	}
	for e := from; e < ext; e++ {
		g.missing[g.n] = missingPacket{ext: e, found: now, due: now.Add(nackGrace)}
		if e < prompt {
			g.missing[g.n].due, g.defers = mono.Never, true
		}
		g.n++
	}
	g.next = min(g.next, now.Add(nackGrace))
}

// Missing appends to out the sequence numbers to ask for now, oldest first and never beyond the capacity of out, and
// counts what it gives up. What found no room is due at once.
func (g *Generator) Missing(now mono.Time, rtt time.Duration, out []uint16) []uint16 {
	if g.n == 0 || now < g.next {
		return out
	}
	g.next = mono.Never
	kept := 0
	for i := range g.missing[:g.n] {
		m := g.missing[i]
		if m.due == mono.Never {
			g.missing[kept] = m
			kept++
			continue
		}
		expired := now.Sub(m.found) >= nackMaxAge || g.highest-m.ext > nackWindow
		if m.due <= now && m.tries >= nackTries || expired {
			g.GaveUp++
			continue
		}
		if m.due <= now && len(out) < cap(out) {
			out = append(out, uint16(m.ext))
			m.due = now.Add(retryAfter(rtt, m.tries))
			m.tries++
			g.Requested++
		}
		g.next = min(g.next, m.due, m.found.Add(nackMaxAge))
		g.missing[kept] = m
		kept++
	}
	g.n = kept
	return out
}

// Next is the time at which Missing has something to do, and the highest int64 when there are no gaps.
func (g *Generator) Next() mono.Time {
	if g.n == 0 {
		return mono.Never
	}
	return g.next
}

// LimitNextGap forgets all gaps, and of the one before the next new packet requests only the last n
// packets. The others are not counted.
func (g *Generator) LimitNextGap(n int) { g.n, g.limit, g.extra = 0, int64(n), 0 }

// DeferBeforeLimit follows LimitNextGap. It keeps n more packets of that gap for RequestDeferred.
func (g *Generator) DeferBeforeLimit(n int) { g.extra = int64(n) }

// RequestDeferred makes the deferred packets due. It forgets those that are too far behind.
func (g *Generator) RequestDeferred(now mono.Time) {
	if !g.defers {
		return
	}
	kept := 0
	for _, m := range g.missing[:g.n] {
		if m.due == mono.Never {
			if g.highest-m.ext > nackWindow {
				continue
			}
			m.found, m.due = now, now
		}
		g.missing[kept] = m
		kept++
	}
	g.n, g.next, g.defers = kept, now, false
}

// Reset forgets all gaps without counting them, as when the stream goes on from a key frame, is paused or starts anew. The
// next packet received is taken as the first.
func (g *Generator) Reset() {
	g.started, g.n, g.limit, g.extra = false, 0, 0, 0
}

func retryAfter(rtt time.Duration, tries uint8) time.Duration {
	d := min(max(rtt+rtt/8, nackMinRetry), nackMaxAge)
	for range int(tries) - nackSteady + 1 {
		d += d / 2
	}
	return d
}

// arrived takes one packet off the list.
func (g *Generator) arrived(ext int64) {
	lo, hi := 0, g.n
	for lo < hi {
		if mid := int(uint(lo+hi) >> 1); g.missing[mid].ext < ext {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	if lo == g.n || g.missing[lo].ext != ext {
		return
	}
	if g.missing[lo].tries > 0 {
		g.Recovered++
	}
	copy(g.missing[lo:g.n], g.missing[lo+1:g.n])
	g.n--
}

// drop gives up the k oldest.
func (g *Generator) drop(k int) {
	if k <= 0 {
		return
	}
	g.GaveUp += uint64(k)
	copy(g.missing[:], g.missing[k:g.n])
	g.n -= k
}
