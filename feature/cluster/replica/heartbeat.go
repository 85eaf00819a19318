package replica

import (
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// A peer fails in one of three ways, each with its own signal:
//
//   - Its process ends. The kernel closes the connection at once.
//   - Its host or its network fails. TCP acknowledgements stop. The peer's kernel sends those, so a
//     busy CPU does not delay them and the timeout can be short.
//   - Its process hangs. Heartbeats stop. A busy CPU delays those, so the timeout is long.
const (
	fastHeartbeat = 25 * time.Millisecond  // towards an owner that this node watches
	slowHeartbeat = 250 * time.Millisecond // otherwise
	hostTimeout   = 150 * time.Millisecond // plus twice the round-trip time
	hangTimeout   = 1500 * time.Millisecond
)

var (
	errHostLost = errors.New("the host does not acknowledge TCP segments")
	errHung     = errors.New("the process sends no heartbeats")
)

var heartbeatFrame = []byte{0, 0, 0, 0}

// monitor sends heartbeats until the connection ends or the peer fails.
func (c *conn) monitor() error {
	var (
		acks     ackWatch
		silent   time.Duration
		received uint64
	)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case c.out <- heartbeatFrame:
		default: // other frames are on their way
		}
		interval := cadence.ComputeDelay(slowHeartbeat)
		if c.roles.Load() > 0 || !acks.since.IsZero() {
			interval = fastHeartbeat
		}
		timer.Reset(interval)
		select {
		case <-timer.C:
		case <-c.wake:
			continue
		case <-c.done:
			return nil
		}
		state, known := readTCPState(transportOf(c.raw))
		// Intervals are counted instead of elapsed time, so that a pause of this process does not
		// count against the peer.
		if silent += interval; c.heard.Swap(false) || state.received > received {
			silent, received = 0, state.received
		}
		if silent >= hangTimeout {
			return errHung
		}
		if known && acks.expired(state, time.Now(), interval) {
			return errHostLost
		}
	}
}

// idleLowWaterMark is about a second of fast heartbeats.
const idleLowWaterMark = 1024

// adjustWakeups leaves heartbeats in the kernel, where monitor sees them, while no reply is due.
// Waking for each would cost an owner more than its checkpoints do. c.mu is held.
func (c *conn) adjustWakeups() {
	switch len(c.calls) {
	case 0:
		if state, _ := readTCPState(transportOf(c.raw)); state.received > 0 { // some sandboxes do not count
			setLowWaterMark(transportOf(c.raw), idleLowWaterMark)
		}
	case 1:
		setLowWaterMark(transportOf(c.raw), 1)
	}
}

// tcpState is what the kernel knows about a connection's acknowledgements.
type tcpState struct {
	unacknowledged bool
	sinceLastAck   time.Duration
	rtt            time.Duration
	received       uint64 // bytes, including unread ones
}

// ackWatch measures how long sent data has gone without any acknowledgement.
type ackWatch struct {
	since time.Time // zero: nothing was outstanding at the last sample
}

// expired takes a sample, and reports whether the host timeout has passed.
func (w *ackWatch) expired(s tcpState, now time.Time, interval time.Duration) bool {
	if !s.unacknowledged {
		w.since = time.Time{}
		return false
	}
	if w.since.IsZero() {
		// The oldest outstanding data is at most one interval old. Assuming a fast one errs on the
		// side of waiting.
		w.since = now.Add(-min(interval, fastHeartbeat))
	}
	if lastAck := now.Add(-s.sinceLastAck); lastAck.After(w.since) {
		w.since = lastAck
	}
	return now.Sub(w.since) >= hostTimeout+2*s.rtt
}
