// Package bwe estimates the available bandwidth to one receiver and allocates it among the streams
// sent to that receiver.
//
// Each receiving session has an [Estimator]. It uses per-packet arrival feedback (transport-wide
// feedback or RFC 8888), and falls back to REMB or the loss in receiver reports. [Allocate], a pure
// function, turns an estimate into one choice per stream. Typical use:
//
//	e := bwe.New(bwe.Config{})
//	e.Sent(seq, size, bwe.NoProbe, now)     // for each packet sent
//	e.TransportFeedback(twcc, now)          // for each feedback packet
//	next := e.Tick(now)                     // at time next, and after feedback
//	e.Want(upgrade, now)                    // the bitrate that Allocate needs for the next step
//	for p, ok := e.Probe(now); ok; …        // each time the pacer runs, after the media
//	bwe.Allocate(e.Target(), …)             // when Target has changed
//
// Guarantees:
//   - A growing queue lowers Target within one feedback packet; a deep queue also sets Congested.
//   - Random loss without added delay is not mistaken for congestion.
//   - A receiver that briefly stops reading its socket keeps its target.
//   - Unless the receiver stalls repeatedly, the target rises only after packets have arrived at
//     that rate. Because layers are discrete steps, a node usually sends less than the path can
//     carry. The target then stays at the acknowledged bitrate, and probes (Want, Probe) confirm
//     more before a layer is switched up.
//   - There is no I/O, clock access, locking or per-packet allocation. The table of packets in
//     flight doubles as needed and never shrinks. Time is passed in as monotonic nanoseconds.
//
// The estimator compares one-way delay with the minimum of the last few seconds, rather than using
// only its gradient: the minimum over several packets is free of jitter, and a lost feedback packet
// cannot hide a level. If backing off does not drain the queue, a competing flow is filling it; the
// estimator then ignores delay and uses loss, so that the competing flow does not starve it.
//
// The package neither paces nor generates probe packets; the sender does, using PacingRate and
// Probe.
package bwe

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/internal/dispersion"
)

const (
	millisecond time.Duration = 1e6
	second      time.Duration = 1e9

	never = mono.Never
)

// reportCalm is how long nothing more is tried after a receiver report of a full path: there is no telling how much less it would take.
const reportCalm = 10 * second

// Config is what an estimator starts from. The zero value is ready to use.
type Config struct {
	// Start is the estimate before anything is known, 300 kbit/s if zero; Min and Max bound it, 50 kbit/s and 30 Mbit/s.
	Start, Min, Max Bitrate
	// Inherited says that Start was measured for this receiver, by another node. The estimate then stays at or above it
	// for the first feedbacks, which cover too few packets to measure a rate.
	Inherited bool
}

// inheritedFeedbacks is about half a second of feedback.
const inheritedFeedbacks = 5

// Estimator follows the path to one receiver.
type Estimator struct {
	// Every packet that is sent uses the fields up to probe.active, which are prefetched as one range.
	started  bool
	now      mono.Time     // newest time handed in
	interval time.Duration // between feedbacks, smoothed
	rtt      time.Duration // least age of the newest packet of a feedback, recent
	flight   flight
	sent     meter // what was sent, by our clock
	probe    prober

	cfg Config

	target float64 // bit/s
	cap    float64 // limit set by the receiver (REMB), +Inf if it sets none
	capAt  mono.Time
	floor  float64 // see SetFloor

	keys []key // beside flight.ring, where packets are told by SentStream

	acked       meter // what arrived, by the receiver's clock
	delay       delay
	loss        loss
	lossControl lossControl
	ctl         control
	stall       stallDetector
	local       localQueue
	review      holdReview
	share       shareReview

	shaper shaperDetector

	feedbacks  uint64
	feedbackAt mono.Time // last
	told       int64     // newest number that this feedback is the first to tell of, 0: none
	reportAt   mono.Time // last receiver report that was acted on
	fullAt     mono.Time // last that spoke of a full path
	receiverClock

	bursts dispersion.Meter // it has no effect on the target
}

// receiverClock is the time of the newest arrival.
type receiverClock struct {
	clock    int64 // in microseconds
	ticks    int64 // in the feedback's units, unwrapped
	clockSet bool
}

// New makes an estimator.
func New(cfg Config) *Estimator {
	if cfg.Start == 0 {
		cfg.Start = 300_000
	}
	if cfg.Min == 0 {
		cfg.Min = 50_000
	}
	if cfg.Max == 0 {
		cfg.Max = 30_000_000
	}
	cfg.Max = max(cfg.Max, cfg.Min)
	cfg.Start = min(max(cfg.Start, cfg.Min), cfg.Max)
	e := &Estimator{cfg: cfg, target: float64(cfg.Start), cap: math.Inf(1)}
	e.delay.reset()
	e.ctl.proven = e.target / 2
	return e
}

// Sent notes a packet as it leaves: its transport-wide sequence number, its size with headers, and the probe that it is of, or
// NoProbe. Numbers go up by one; a number that is left out never counts as lost. It returns the packet's id, see Missed.
func (e *Estimator) Sent(seq uint16, size int, probe ProbeID, now mono.Time) (id int64) {
	e.start(now)
	ext := e.flight.extend(seq)
	e.put(ext, size, probe, now)
	return ext
}

// SentStream notes a packet as it leaves, for a receiver that names it by stream and sequence number (RFC 8888).
func (e *Estimator) SentStream(ssrc uint32, seq uint16, size int, probe ProbeID, now mono.Time) (id int64) {
	e.start(now)
	ext := e.flight.next
	e.put(ext, size, probe, now)
	if len(e.keys) != len(e.flight.ring) {
		e.keys = regrow(e.keys, len(e.flight.ring), ext)
	}
	*at(e.keys, ext) = key{ssrc: ssrc, seq: seq}
	return ext
}

// Missed says whether feedback has told that a packet has not come, and none since that it has.
func (e *Estimator) Missed(id int64) bool {
	r := e.flight.get(id)
	return r != nil && r.state&(received|missed) == missed
}

func (e *Estimator) start(now mono.Time) {
	if !e.started {
		e.started = true
		e.flight.epoch = int64(now)
		e.probe.first(now)
	}
	e.now = max(e.now, now)
}

func (e *Estimator) put(ext int64, size int, probe ProbeID, now mono.Time) {
	size = min(max(size, 0), math.MaxUint16)
	// Media that leaves while a probe does is part of it: together they are the rate that is tried.
	id := e.probe.send(probe, size, now)
	e.flight.put(ext, size, id, now, e.lifetime())
	e.sent.add(mono.Time(int64(now)/1000), size)
}

// lifetime is how long a packet's record is of use: a feedback may be late by a full queue.
func (e *Estimator) lifetime() time.Duration { return 3*e.rtt + 2*e.interval + 500*millisecond }

// REMB takes the receiver's own estimate. It bounds the target; and it is the target when there is no feedback on packets.
func (e *Estimator) REMB(bps Bitrate, now mono.Time) {
	e.now = max(e.now, now)
	e.cap, e.capAt = float64(max(bps, e.cfg.Min)), now
	calm := e.fullAt == 0 || now.Sub(e.fullAt) > reportCalm
	if e.cap < e.target || calm && !e.hasFeedback(now) && e.sent.rate(int64(e.now)/1000, 500_000) > 0 {
		e.set(e.cap)
	}
}

// ReceiverReport takes the share of packets that one stream lost, in 1/256 (RFC 3550 §6.4.1). It counts when nothing better
// is known; full says that it does, and that the path carries less than what is sent.
func (e *Estimator) ReceiverReport(fractionLost uint8, now mono.Time) (full bool) {
	e.now = max(e.now, now)
	if e.hasFeedback(now) || now.Sub(e.reportAt) < 500*millisecond && e.reportAt != 0 {
		return false
	}
	dt := float64(min(now.Sub(e.reportAt), 5*second)) / float64(second)
	if e.reportAt == 0 {
		dt = 0
	}
	e.reportAt = now
	p, sent := float64(fractionLost)/256, e.sent.rate(int64(e.now)/1000, 500_000)
	switch {
	case p > 0.1 && e.fullAt != 0 && now.Sub(e.fullAt) < 1500*millisecond:
		return true // some of it was lost before there was less
	case p > 0.1:
		if e.fullAt == 0 {
			e.target = max(e.target, sent) // until now it was no limit
		}
		if e.fullAt = now; p < 0.3 {
			p /= 2 // it may be chance
		}
		e.set(e.target * (1 - p))
		return true
	case p < 0.02 && (e.fullAt == 0 || now.Sub(e.fullAt) > reportCalm):
		// Proof is what is sent without loss; a quarter more may be tried, or what the next step up needs.
		if e.target < max(1.25*sent, e.probe.want) {
			e.set(e.target * (1 + 0.08*dt))
		}
	}
	return false
}

// SetFloor sets the bitrate of the audio and the lowest video layers. The target stays at or above it
// while another flow fills the queue, because sending less would not drain that queue.
func (e *Estimator) SetFloor(bps Bitrate) { e.floor = float64(bps) }

// Target is what may be sent, in bit/s, everything together.
func (e *Estimator) Target() Bitrate { return Bitrate(e.target).Floor() }

// PacingRate is how fast what waits may leave, in bit/s: a frame is spread over less than its interval, but not sent as one
// burst. Audio need not wait.
func (e *Estimator) PacingRate() Bitrate {
	if p := &e.probe; e.shaper.isProbing(p) {
		return Bitrate(max(2.5*e.target, 1.5*p.rate)).Floor() // the probe must leave room for media
	}
	if c := &e.ctl; c.held || c.rivalry || c.heldAt != 0 && e.now.Sub(c.heldAt) < afterHold {
		return Bitrate(1.2 * e.target).Floor() // what has waited must not make the queue again
	}
	return Bitrate(2.5 * e.target).Floor()
}

// Congested says that a queue stands on the path, or that nothing is heard any more: what is not audio waits. It may be a doubt
// that ends with the next feedback: what waits is sent then, unless Target says that another layer is to go down at once.
func (e *Estimator) Congested() bool {
	return e.ctl.held && e.now.Sub(e.ctl.heldAt) < pauseAtMost || e.ctl.doubt || e.ctl.stalled
}

// Draining says that a queue of ours is known to stand on the path, and that media waits until it is gone.
func (e *Estimator) Draining() bool { return e.ctl.held }

// EstimateBurst returns the size of a burst that the path delivers within d nanoseconds. It returns
// false if no burst was sent recently.
func (e *Estimator) EstimateBurst(d time.Duration) (bytes int, known bool) {
	return e.bursts.EstimateBytes(d / 1000)
}

// Loss is the share of packets lost in the last second, 0 to 1.
func (e *Estimator) Loss() float64 { return e.loss.ratio(e.now) }

// hasFeedback says whether the receiver reports on packets. One that did so and fell silent does.
func (e *Estimator) hasFeedback(now mono.Time) bool {
	return e.feedbacks > 0 && now.Sub(e.feedbackAt) < 10*second
}

// set moves the target within its bounds.
func (e *Estimator) set(v float64) {
	if e.cfg.Inherited && e.feedbacks <= inheritedFeedbacks {
		v = max(v, float64(e.cfg.Start))
	}
	e.target = min(max(min(v, e.bound()), float64(e.cfg.Min)), float64(e.cfg.Max))
}

// bound is what the receiver has said that it can take, while that is fresh.
func (e *Estimator) bound() float64 {
	if e.now.Sub(e.capAt) < 10*second {
		return e.cap
	}
	return math.Inf(1)
}

// Tick does what time alone makes due and returns when to call it next: math.MaxInt64 while nothing is under way.
func (e *Estimator) Tick(now mono.Time) (next mono.Time) {
	e.now = max(e.now, now)
	if !e.started {
		return never
	}
	next = min(e.watch(e.now), e.foresee(e.now), e.await(e.now))
	return min(next, e.schedule(e.now))
}
