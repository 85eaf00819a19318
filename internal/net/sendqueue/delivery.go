package sendqueue

import (
	"math"
	"time"
)

const (
	// minStaleBytes must be unacknowledged before a link counts as slow. A receiver may delay the
	// acknowledgement of less than two segments (RFC 9293 §3.8.6.3).
	minStaleBytes = 3000
	// maxPathDelay bounds the delay that is attributed to the path, and not to the stream's own data.
	maxPathDelay = time.Second
	// windowLifetime is how long a window that is hardly used still applies.
	windowLifetime = 2 * time.Second
)

// backlog is the state of a TCP socket's sending side.
type backlog struct {
	acked      int64   // bytes since the connection began
	unacked    int64   // bytes in the socket, whether sent or not
	unsent     int     // the part of unacked that waits for a window
	pacingRate float64 // bytes per second
	minRTT     time.Duration
}

// deliveryMeter limits the unacknowledged bytes to what the link really delivers in maxBulkDelay.
// TCP's pacing rate can be far higher: BBR keeps its estimate for many round trips after a link has
// slowed down, and no estimate knows of a receiver that reads slowly.
//
// The meter times one flight after another. A flight is all that the socket holds at one check. If one
// is late, the queue drains, and then grows within a window. If the delay does not fall with the queue,
// it is the path's own, and dropping frames would not help.
type deliveryMeter struct {
	written   int64     // bytes since the connection began
	writtenAt time.Time // the check that found the last of them
	flight    flight
	pathDelay time.Duration // how long a flight takes without a queue of the stream's own

	window       int64
	limitedAt    time.Time // when the window was last set, or half used
	isDraining   bool
	lastDuration time.Duration // of the previous flight that began while draining
}

type flight struct {
	startedAt     time.Time
	writtenAt     time.Time     // of its last byte
	start, end    int64         // values of backlog.acked
	duration      time.Duration // from writtenAt to the last check at which it was incomplete
	isLate        bool
	beganDraining bool
}

// findRoom takes the socket's state at a check, and returns how many bytes may be added to it.
func (m *deliveryMeter) findRoom(b backlog, now time.Time) int {
	f := &m.flight
	m.pathDelay = max(m.pathDelay, b.minRTT)
	if written := b.acked + b.unacked; written != m.written {
		m.written, m.writtenAt = written, now
	}
	age, rate := now.Sub(f.writtenAt), float64(b.acked-f.start)/now.Sub(f.startedAt).Seconds()
	if b.acked < f.end {
		f.duration = age
		wait := age - m.pathDelay
		isOverdue := wait > maxBulkDelay || wait > maxBulkDelay/2 && f.end-b.acked > minStaleBytes
		if isOverdue && float64(b.unacked) > max(minStaleBytes, rate*(m.pathDelay+maxBulkDelay).Seconds()) {
			f.isLate, m.isDraining = true, true
		}
	} else {
		if f.end > f.start {
			m.pathDelay = min(m.pathDelay, f.duration+checkInterval)
		}
		if m.isDraining {
			m.followDrain(rate, b.unacked, now)
		} else if now.Sub(m.limitedAt) <= windowLifetime {
			m.growWindow(m.written-f.end, now)
		}
		*f = flight{startedAt: now, writtenAt: m.writtenAt, start: b.acked, end: m.written, beganDraining: m.isDraining}
		if b.unacked > 0 {
			f.duration = now.Sub(f.writtenAt)
		}
	}
	switch {
	case m.isDraining: // a small flight remains, to be timed
		return int(minStaleBytes - b.unacked)
	case now.Sub(m.limitedAt) > windowLifetime:
		return math.MaxInt
	}
	return int(m.window - b.unacked)
}

// followDrain takes the rate at which a complete flight was delivered, and the size of the next.
func (m *deliveryMeter) followDrain(rate float64, unacked int64, now time.Time) {
	f := &m.flight
	if m.limitedAt = now; f.isLate {
		m.window = max(minStaleBytes, int64(rate*(m.pathDelay+maxBulkDelay/2).Seconds()))
	}
	switch {
	case !f.beganDraining, f.end == f.start && unacked > 0: // the next flight tells more
		return
	case f.duration <= m.pathDelay+maxBulkDelay/2:
	case m.lastDuration > 0 && f.duration > m.lastDuration*3/4:
		m.pathDelay = min(f.duration, maxPathDelay)
	default:
		m.lastDuration = f.duration
		return
	}
	m.isDraining, m.lastDuration = false, 0
}

// growWindow takes the bytes that were added during a complete flight.
func (m *deliveryMeter) growWindow(added int64, now time.Time) {
	if 2*added <= m.window {
		return
	}
	if m.limitedAt = now; m.flight.duration <= m.pathDelay {
		m.window *= 2
	} else {
		m.window += m.window / 8
	}
}
