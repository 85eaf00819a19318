package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// minGapLateness is how late the oldest packet in flight must be, beyond the usual, for a feedback gap.
	minGapLateness = 12 * time.Millisecond
	// maxUsualLateness bounds the lateness that is learned as normal.
	maxUsualLateness = 100 * time.Millisecond
	// Feedback times out after the RTT, three feedback intervals, eight times the jitter and timeoutMargin.
	timeoutMargin = 150 * time.Millisecond
	// A path that loses more than lossyFraction of the packets without a queue loses feedback too, and gets
	// lossyMargin in addition (TestReportsAreLostAsWell).
	lossyFraction = 0.03
	lossyMargin   = time.Second
	// The target is multiplied by blackoutBackoff for each blackoutTime without feedback (TestLostFeedback).
	blackoutTime    = time.Second
	blackoutBackoff = 0.7
)

// feedbackMonitor can pause video in two cases. In a gap, feedback arrives but lacks packets that should have
// arrived by then: the earliest sign of a fast-growing queue (TestFreezeAtBottleneck). In a timeout, no feedback arrives.
type feedbackMonitor struct {
	hadGap        bool // the previous feedback packet began a gap
	paused        bool // for a gap, until the next feedback packet
	pausedAt      mono.Time
	usualLateness smoothedDelay // the decaying maximum of observation.lateness without a queue
	timedOut      bool
	waitingSince  mono.Time // since when feedback has been expected; 0 if not determined yet
	isLossy       bool
	backedOffAt   mono.Time
}

func (m *feedbackMonitor) addFeedback(o *observation) {
	m.timedOut, m.waitingSince, m.isLossy = false, 0, o.loss > lossyFraction && o.latest < o.threshold
}

// learnLateness follows how late the oldest packet in flight can be on a path without a queue (TestJitter).
func (m *feedbackMonitor) learnLateness(o *observation) {
	if o.rtt > 0 && o.latest < o.threshold/2 {
		m.usualLateness = max(m.usualLateness-m.usualLateness/128, smoothedDelay(min(o.lateness, maxUsualLateness)))
	}
}

// checkGap reports whether this feedback packet or the previous one has a gap, and pauses video if a queue may be the cause.
// The feedback may merely have been delayed, so the next one always ends the pause.
func (m *feedbackMonitor) checkGap(o *observation, ignore bool) bool {
	hasGap := !ignore && o.lateness > minGapLateness+(2*m.usualLateness+4*o.jitter).times(1)
	// A few missing packets may be a tail loss, and a pause would stop the packets that reveal it. And if a fast
	// flow has nothing delivered for a short time, the receiver has paused (TestReceiverThatLooksAway).
	mayBeQueue := o.inFlight >= minLateBytes && (o.lateness > maxHostPause || maxCapacityDrop*RateOf(packetSize, o.lateness) > o.recentSent)
	hadGap := m.hadGap
	m.hadGap, m.paused, m.pausedAt = hasGap && !hadGap, hasGap && mayBeQueue && !m.paused, o.now
	return hasGap || hadGap
}

// checkTimeouts returns when to call it next, and whether the target must fall for lack of feedback.
func (m *feedbackMonitor) checkTimeouts(h *sendHistory, t feedbackTiming, jitter smoothedDelay, now mono.Time) (next mono.Time, backOff bool) {
	next = mono.Never
	// Without audio, nothing is sent during a pause, so no feedback may come to end it (TestNothingEndsIt).
	end := m.pausedAt.Add(t.responseTime() + t.interval)
	if m.paused = m.paused && now < end; m.paused {
		next = end
	}
	oldest, _ := h.scanInFlight(0, now)
	if m.timedOut = false; oldest == 0 || t.count == 0 {
		return next, false
	}
	if m.waitingSince == 0 { // determined once, because the history drops its oldest packets
		m.waitingSince = max(oldest, t.lastAt)
	}
	deadline := m.waitingSince.Add(t.rtt + 3*t.interval + timeoutMargin + jitter.times(8))
	if m.isLossy {
		deadline = deadline.Add(lossyMargin)
	}
	if m.timedOut = now >= deadline; !m.timedOut {
		return min(next, deadline), false
	}
	if h.lastSentAt(now) <= m.backedOffAt {
		return next, false // nothing was sent since, so no feedback is due (TestSilenceIsNoBlackout)
	}
	if backOff = now.Sub(max(m.waitingSince, m.backedOffAt)) > blackoutTime; backOff {
		m.backedOffAt = now
	}
	return min(next, now.Add(blackoutTime/5)), backOff
}
