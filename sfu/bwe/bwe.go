// Package bwe estimates the available bandwidth to one receiver and allocates it among the streams
// sent to that receiver. docs/design/congestion.md explains the design and its states.
//
// Each receiving session has an [Estimator]. It uses per-packet feedback (transport-wide or RFC 8888), and
// falls back to REMB or the loss in receiver reports. [Allocate], a pure function, turns the estimator's
// target bitrate into one choice per stream.
//
// An Estimator only connects its parts, in processFeedback. The parts do not refer to each other:
//
//	delayDetector    turns arrival times into a queuing delay and a usage signal
//	rateController   owns the target, and moves it according to its state
//	lossController   finds a limit that drops packets without queuing them
//	probeController  tests bitrates above the target
//	stallDetector    recognizes delay that a busy receiver causes
//	feedbackMonitor  pauses video while feedback is incomplete or overdue
//
// There is no I/O, clock access, locking or per-packet allocation. The sender paces, and generates the probe
// packets. In comments, "GCC" is draft-ietf-rmcat-gcc-02, and a test's name marks a rule without which that test fails.
// A constant without a source was tuned on the simulated links in the tests of this package and sfu/forward.
package bwe

import (
	"cmp"
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
	"github.com/sotto-edge/sotto/sfu/internal/dispersion"
)

const (
	// packetSize is the size of a full video packet, in bytes.
	packetSize = 1200
	// pacingFactor is the pacing rate as a multiple of the target (libwebrtc, goog_cc_network_control.cc).
	pacingFactor = 2.5
	// congestedPacingFactor replaces it in stateCompete and for drainPacingTime, so that the pacer's backlog builds no new queue (TestGreedyRival).
	congestedPacingFactor = 1.2
	// inheritedFeedbacks is how many feedback packets it takes to measure a bitrate: about half a second.
	inheritedFeedbacks = 5
	// feedbackLifetime is how long per-packet feedback, or a REMB, stays in force.
	feedbackLifetime = 10 * time.Second
)

// Config has an estimator's initial values. The zero value is ready to use.
type Config struct {
	// Start is the first target, and Min and Max bound it. The defaults are 300 kbit/s, 50 kbit/s and 30 Mbit/s.
	Start, Min, Max Bitrate
	// Inherited means that another node measured Start for this receiver. The target then stays at or
	// above it until there is enough feedback to measure a bitrate.
	Inherited bool
}

// Estimator estimates the bandwidth of the path to one receiver.
type Estimator struct {
	// Every packet that is sent uses the fields up to probe.state, which are prefetched as one range.
	started bool
	now     mono.Time // the latest time that a caller has passed
	timing  feedbackTiming
	history sendHistory
	sent    rateMeter
	probe   probeController

	cfg      Config
	clock    receiverClock
	acked    rateMeter // on the receiver's clock
	lost     lossMeter
	bursts   dispersion.Meter // has no effect on the target
	delay    delayDetector
	rate     rateController
	loss     lossController
	stall    stallDetector
	monitor  feedbackMonitor
	local    localCongestion
	fallback fallbackState
}

// New returns an estimator.
func New(cfg Config) *Estimator {
	cfg.Min = cmp.Or(cfg.Min, 50*Kbps)
	cfg.Max = max(cmp.Or(cfg.Max, 30*Mbps), cfg.Min)
	cfg.Start = min(max(cmp.Or(cfg.Start, 300*Kbps), cfg.Min), cfg.Max)
	e := &Estimator{cfg: cfg, rate: newRateController(cfg), probe: probeController{initial: true, retry: minProbeRetry}}
	e.delay.reset()
	return e
}

// Sent records a packet as it leaves: its transport-wide sequence number, and its size with headers.
// A skipped number never counts as lost. Sent returns the packet's ID for Missed.
func (e *Estimator) Sent(seq uint16, size int, now mono.Time) (id int64) {
	id = e.history.extend(seq)
	e.recordPacket(id, size, now)
	return id
}

// SentStream is Sent for a receiver that identifies packets by SSRC and RTP sequence number (RFC 8888).
func (e *Estimator) SentStream(ssrc uint32, seq uint16, size int, now mono.Time) (id int64) {
	id = e.history.next
	e.recordPacket(id, size, now)
	e.history.setKey(id, streamKey{ssrc, seq})
	return id
}

func (e *Estimator) recordPacket(id int64, size int, now mono.Time) {
	e.start(now)
	size = min(max(size, 0), math.MaxUint16)
	// Media that leaves during a probe is part of it, because the probe tests the total bitrate.
	e.history.add(id, size, e.probe.addSent(size, now), now, e.timing.recordLifetime())
	e.sent.add(now, size)
}

func (e *Estimator) start(now mono.Time) {
	if !e.started {
		e.started, e.history.epoch, e.probe.nextAt = true, now, now
	}
	e.now = max(e.now, now)
}

// advance moves the estimator's time forward, and updates the bounds of the target, which can expire.
func (e *Estimator) advance(now mono.Time) {
	e.now = max(e.now, now)
	e.rate.lower, e.rate.upper = e.cfg.Min, e.cfg.Max
	if e.cfg.Inherited && e.timing.count <= inheritedFeedbacks {
		e.rate.lower = e.cfg.Start
	}
	if f := &e.fallback; f.remb > 0 && e.now.Sub(f.rembAt) < feedbackLifetime {
		e.rate.upper = min(f.remb, e.cfg.Max)
	}
}

// Tick runs the timers, and returns when to call it next: mono.Never if none is running. Call it after feedback too.
func (e *Estimator) Tick(now mono.Time) (next mono.Time) {
	if e.advance(now); !e.started {
		return mono.Never
	}
	next, blackout := e.monitor.checkTimeouts(&e.history, e.timing, e.delay.jitter, e.now)
	if blackout {
		e.rate.set(blackoutBackoff * e.rate.target)
	}
	if e.rate.state == stateDrain {
		o := e.observe(e.now)
		if next = min(next, e.rate.checkDrainTimers(&o)); !e.Draining() {
			e.delay.dropSamples()
		}
	}
	return min(next, e.probe.checkTimers(e.rate.target, e.rate.upper, e.timing, e.now))
}

// Want sets the total bitrate that the next layer needs, for which the estimator then probes. 0 stops that.
func (e *Estimator) Want(rate Bitrate, now mono.Time) {
	e.now, e.probe.wanted = max(e.now, now), min(rate, e.cfg.Max)
}

// Probe returns how much to send now in addition to the media, as retransmissions or padding. The sender calls
// it whenever its pacer has run, but only for a receiver that sends per-packet feedback.
func (e *Estimator) Probe(now mono.Time) (bytes int) {
	if e.start(now); e.probe.isDue(e.now) && e.isPathClear() {
		e.advance(now)
		e.probe.start(e.rate.target, e.rate.upper, e.sent.measure(e.now, sentWindow), e.delay.spread(), e.timing, e.now)
	}
	return e.probe.poll(e.now)
}

// isPathClear reports whether no part sees congestion, so that a probe may start.
func (e *Estimator) isPathClear() bool {
	if e.timing.count > 0 && e.now.Sub(e.history.lastSentAt(e.now)) > idleTime {
		return true // an idle path yields no feedback that could clear old signs of congestion (TestOnlyVideoResumesAfterCongestion)
	}
	return !e.rate.isDrainingOrCompeting() && !e.monitor.timedOut && e.delay.queue() < e.delay.threshold() &&
		!e.loss.isOnTrial() && e.lost.measure(e.now) <= e.loss.tolerance()
}

// SetFloor sets the bitrate of the audio and the lowest video layers. Sending less would not drain another flow's queue, so
// decreases stop there, unless it far exceeds what the path has sustained or, beside such a flow, loss is above 30 %.
func (e *Estimator) SetFloor(rate Bitrate) { e.rate.floor = upMargin * rate }

// Target returns the total bitrate that may be sent.
func (e *Estimator) Target() Bitrate { return e.rate.target.Floor() }

// PacingRate returns how fast queued video may leave. Audio need not wait.
func (e *Estimator) PacingRate() Bitrate {
	switch target := e.rate.target; {
	case e.probe.isLong():
		return max(pacingFactor*target, 1.5*e.probe.cluster.rate).Floor() // the probe must leave room for media (TestOversizedVideoStaysPausedBehindShaper)
	case e.rate.isDrainingOrCompeting() || e.rate.drain.startedAt != 0 && e.now.Sub(e.rate.drain.startedAt) < drainPacingTime:
		return (congestedPacingFactor * target).Floor()
	default:
		return (pacingFactor * target).Floor()
	}
}

// ShouldPauseVideo reports whether video must wait: for the first maxDrainPause of a drain, or for incomplete or overdue feedback.
func (e *Estimator) ShouldPauseVideo() bool {
	return e.Draining() && e.now.Sub(e.rate.drain.startedAt) < maxDrainPause || e.monitor.paused || e.monitor.timedOut
}

// Draining reports whether the path has a deep queue that this sender caused.
func (e *Estimator) Draining() bool { return e.rate.state == stateDrain }

// Starting reports whether the initial exponential probing is still going on.
func (e *Estimator) Starting() bool { return e.started && e.probe.initial }

// Missed reports whether feedback has reported a packet as lost, and not as received since.
func (e *Estimator) Missed(id int64) bool {
	r := e.history.get(id)
	return r != nil && r.status == statusLost
}

// EstimateBurst returns the bytes of a burst that the path delivers within d. It returns false if no burst
// was sent recently.
func (e *Estimator) EstimateBurst(d time.Duration) (int, bool) { return e.bursts.EstimateBytes(d) }

// Loss returns the fraction of packets lost in the last second.
func (e *Estimator) Loss() float64 { return e.lost.measure(e.now) }

// ListMemory adds to a list the memory that e uses for every packet that is sent. e may be nil.
func ListMemory(l *prefetch.List, e *Estimator) {
	if e != nil {
		prefetch.AddFields(l, &e.started, &e.probe.state)
	}
}

// PrefetchRecord requests the record of the next packet that is sent. e may be nil.
func PrefetchRecord(e *Estimator) {
	if e != nil && e.history.ring != nil {
		prefetch.Object(slot(e.history.ring, e.history.next))
	}
}
