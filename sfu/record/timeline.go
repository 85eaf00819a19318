package record

import (
	"math"
	"slices"
)

const (
	// maxDrift is how much earlier or later than the least delayed packets one may come before its sender's clock is looked into, if
	// it is a leap. What creeps, a queue that grows or a clock of another rate, is never set right: the manifest tells the drift.
	maxDrift  = int64(2e9)
	restarted = int64(1e8) // the same after a mute, in which some senders stop their clock; less is no leap

	// stallPatience is how long packets that come too late are held back while each is as late as those before: behind a stall of the
	// network each is less late, behind a clock that stood still all are alike.
	stallPatience = int64(2e8)
)

// timeline places RTP timestamps of a track in time, in nanoseconds from the track's first packet, over changes of the stream.
type timeline struct {
	rate    int64
	started bool
	stream  uint32
	last    int64 // unwrapped timestamp of the packet before
	base    int64 // the one that lies at basePos
	basePos int64
	firstAt int64 // arrival of the first packet
	firstTS uint32
	lag     int64 // of the packet before: how much later it came than its timestamp says
	least   int64 // the least lag of late: it rises by a thousandth of the time, so that it follows another path
	at      int64 // arrival of the packet before
	pos     int64 // of the packet before that was handed on

	held   []packet // too late, and not clear yet why
	bytes  int
	bound  int64 // that the first of them passed
	excess int64 // the least by which they are later than the least lag
	fellAt int64 // arrival of the one that was
	unread bool  // a report came meanwhile

	clocks [4]streamClock // of the streams that reported last
	clockN int
	origin originEstimator

	// Reports that follow the last packet before a stop of the sender's clock may describe either side of it.
	tentative bool            // origin includes a report that no packet has followed
	confirmed originEstimator // origin without it
}

// streamClock is the last sender report of one stream.
type streamClock struct {
	stream uint32
	report
}

type report struct {
	ntp int64 // nanoseconds since 1970
	raw uint32
	pos int64 // once it is known
}

func (t *timeline) duration(ticks int64) int64 { return ticks * 1e9 / t.rate }

// place gives a packet its position and hands it on; or keeps a copy, if it is so late that those behind it have to say why.
func (t *timeline) place(p *packet, out func(*packet)) {
	switch {
	case !t.started:
		t.started, t.stream, t.firstAt, t.firstTS = true, p.stream, p.at, p.ts
		t.last, t.base = int64(p.ts), int64(p.ts)
		t.anchor(t.clock(p.stream))
	case p.stream != t.stream:
		t.settle(out)
		t.change(p)
	default:
		t.last += int64(int32(p.ts - uint32(t.last)))
	}
	p.pos = t.basePos + t.duration(t.last-t.base)
	lag := p.at - t.firstAt - p.pos
	if p.unmuted { // a queue that was there before the mute is no clock that stood still
		t.least = max(t.least, t.lag)
	}
	late := lag - t.least
	if len(t.held) == 0 {
		switch {
		case p.unmuted:
			t.bound = restarted
		case lag-t.lag > restarted:
			t.bound = maxDrift
		default:
			t.bound = math.MaxInt64
		}
	}
	rise := min(p.at-t.at, 1e9) / 1000
	t.lag, t.at = lag, p.at
	if late > t.bound {
		t.hold(p, late, out)
		return
	}
	t.excess = late
	t.settle(out)
	if late < -maxDrift { // the timestamp has leapt ahead
		p.pos = max(p.pos+late, t.pos)
		t.base, t.basePos = t.last, p.pos
		t.lag = p.at - t.firstAt - p.pos
	}
	t.least = min(t.lag, t.least+rise)
	t.pos, t.tentative = p.pos, false
	out(p)
}

// hold keeps a packet until it is clear whether the network stood still or the sender's clock.
func (t *timeline) hold(p *packet, late int64, out func(*packet)) {
	if len(t.held) == 0 || late < t.excess {
		t.excess, t.fellAt = late, p.at
	}
	q := *p
	q.data = slices.Clone(p.data)
	t.held, t.bytes = append(t.held, q), t.bytes+len(q.data)
	if p.at-t.fellAt >= stallPatience || len(t.held) >= reorderPackets || t.bytes >= reorderBytes {
		t.settle(out)
	}
}

// settle hands on what is held back. If all of it was too late, the sender's clock had stood still, and it is moved to when it came.
func (t *timeline) settle(out func(*packet)) {
	if len(t.held) == 0 {
		return
	}
	move := int64(0)
	if t.excess > t.bound {
		move = t.excess
		if t.tentative {
			t.origin = t.confirmed
		}
	}
	t.tentative = false
	t.basePos += move
	t.lag -= move
	if t.unread {
		t.unread = false
		t.anchor(t.clock(t.stream))
	}
	held := t.held
	t.held, t.bytes = nil, 0
	for i := range held {
		held[i].pos += move
		t.pos = held[i].pos
		out(&held[i])
	}
}

// change goes over to another stream: by the sender's clock, if it has reported on both, or else by arrival.
func (t *timeline) change(p *packet) {
	from, to := t.clock(t.stream), t.clock(p.stream)
	pos := t.pos + max(0, p.at-t.firstAt-t.pos-t.lag)
	if from != nil && to != nil {
		was := t.basePos + t.duration(t.last+int64(int32(from.raw-uint32(t.last)))-t.base) // position of from's report
		is := from.ntp + pos - was                                                         // NTP time by arrival
		by := to.ntp + t.duration(int64(int32(p.ts-to.raw)))                               // and by the report
		// Behind a stall it comes later than it was sent, by as much as that took.
		if d := by - is; d < maxDrift && pos+d > t.pos-maxDrift {
			pos += d
		}
	}
	t.stream, t.last, t.base, t.basePos = p.stream, int64(p.ts), int64(p.ts), max(pos, t.pos)
	// A stale first packet must not raise the least lag, or the next fresh one would look like a timestamp jump.
	t.lag = p.at - t.firstAt - t.basePos
	t.least = min(t.least, t.lag)
	t.anchor(to)
}

func (t *timeline) clock(stream uint32) *streamClock {
	for i := range t.clocks {
		if c := &t.clocks[i]; c.ntp != 0 && c.stream == stream {
			return c
		}
	}
	return nil
}

// reported takes a sender report of a stream.
func (t *timeline) reported(stream uint32, ntp int64, ts uint32) {
	c := t.clock(stream)
	if c == nil {
		c = &t.clocks[t.clockN%len(t.clocks)]
		t.clockN++
	}
	*c = streamClock{stream: stream, report: report{ntp: ntp, raw: ts}}
	switch {
	case !t.started || stream != t.stream:
	case len(t.held) > 0: // where the track lies is not clear
		t.unread = true
	case t.tentative: // a pause has one vote, however long it lasts
	default:
		t.tentative, t.confirmed = true, t.origin
		t.anchor(c)
	}
}

// anchor learns from a report of the stream at hand, if there is one, where the track lies in the sender's time.
func (t *timeline) anchor(c *streamClock) {
	if c == nil {
		return
	}
	c.pos = t.basePos + t.duration(t.last+int64(int32(c.raw-uint32(t.last)))-t.base)
	t.origin.add(c.report)
}
