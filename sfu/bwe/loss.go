package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// minLimitLoss is the loss fraction up to which the target does not fall (GCC §6).
	minLimitLoss = 0.10
	// severeLoss is the fraction above which one sample is enough for a decrease (TestLossControllerSpecialCases).
	severeLoss = 0.4
	// maxInherentLoss is the highest fraction that is taken to be independent of the send rate. The estimate follows
	// the samples with the time constant inherentMemory, but only up to lastingInherentLoss, so that higher
	// loss is tested again.
	maxInherentLoss     = 0.3
	lastingInherentLoss = 0.15
	inherentMemory      = 5 * time.Second
	// A sample has at least this many packets, and lasts at least this long.
	lossSamplePackets = 30
	lossSampleTime    = 300 * time.Millisecond
	// reorderWindow is how long a packet that was reported lost may still arrive.
	reorderWindow = 70 * time.Millisecond
	// A limit lets some packets through. If none arrives for outageTime, the path is interrupted instead (TestVideoReturnsAfterAnOutage).
	outageTime = 70 * time.Millisecond
	// trialTime is how long a decrease must keep the loss low to confirm a limit.
	trialTime = 2 * time.Second
)

// lossVerdict is the loss controller's result for a sample. Each comes with a bitrate.
type lossVerdict uint8

const (
	lossUnchanged lossVerdict = iota
	lossSuspected             // the link may be limited to the bitrate, so the target goes below it on trial
	lossConfirmed             // the trial has ended the loss, so the bitrate is the limit
	lossInherent              // the trial has not helped, so the target returns to the bitrate
)

// lossController finds a limit that drops packets without queuing them, such as a policer.
type lossController struct {
	inherent     float64   // fraction of the bytes that is lost at any send rate, as on a radio link
	next         int64     // ID of the first packet that no sample has counted
	ignoreBefore mono.Time // packets sent earlier do not count
	deliveredAt  mono.Time // send time of the last packet that has arrived
	sample       lossSample
	wasHigh      bool // the previous sample exceeded the tolerance
	trial        lossTrial
}

type lossTrial struct {
	targetBefore Bitrate // 0 if there is no trial
	delivered    Bitrate
	isSteady     bool    // delivered was measured after the loss began. Before that, a token bucket delivers more (TestLossControllerSpecialCases).
	loss         float64 // the fraction that caused the trial
	total        lossSample
}

// lossSample counts bytes, because a policer drops large packets first.
type lossSample struct {
	first, last         mono.Time // send times
	packets, sent, lost int
}

func (s *lossSample) fraction() float64       { return float64(s.lost) / float64(max(s.sent, 1)) }
func (s *lossSample) duration() time.Duration { return s.last.Sub(s.first) }

func (s *lossSample) add(other lossSample) {
	if s.packets == 0 {
		s.first = other.first
	}
	s.last, s.packets, s.sent, s.lost = other.last, s.packets+other.packets, s.sent+other.sent, s.lost+other.lost
}

func (c *lossController) isOnTrial() bool { return c.trial.targetBefore > 0 }

// tolerance returns the highest loss fraction in a sample that the inherent loss explains (TestLossIsNoLimit).
// A small sample scatters, so it may exceed the mean by half, and by 6 %: about two of lossSamplePackets.
func (c *lossController) tolerance() float64 { return max(minLimitLoss, 1.5*c.inherent+0.06) }

// suspend ends any trial, and ignores the packets sent so far.
func (c *lossController) suspend(now mono.Time) {
	c.ignoreBefore, c.trial.targetBefore, c.wasHigh = now, 0, false
}

// countPackets adds to the sample the packets that are certain to be received or lost.
func (c *lossController) countPackets(h *sendHistory, o *observation) {
	for c.next = max(c.next, h.next-int64(len(h.ring))); c.next < h.firstOpen; c.next++ {
		p := h.get(c.next)
		if p == nil || p.status == statusSent {
			continue
		}
		at, lost := h.sentAt(p, o.now), int(p.size)
		if at >= o.latestSentAt.Add(-reorderWindow) {
			return
		}
		if p.status == statusReceived {
			c.deliveredAt, lost = at, 0
		}
		// At the low bitrate of a trial, an ordinary burst of loss lasts as long as an outage.
		isOutage := at.Sub(c.deliveredAt) > outageTime && !c.isOnTrial()
		if p.probe != noProbe || at < c.ignoreBefore || at.Sub(c.sample.last) > idleTime || isOutage {
			c.sample = lossSample{last: at} // start a new sample
		} else {
			c.sample.add(lossSample{first: at, last: at, packets: 1, sent: int(p.size), lost: lost})
		}
	}
}

func (c *lossController) update(target Bitrate, o *observation) (lossVerdict, Bitrate) {
	s, t := c.sample, &c.trial
	if s.packets < lossSamplePackets || s.duration() < lossSampleTime {
		return lossUnchanged, 0
	}
	loss, wasHigh := s.fraction(), c.wasHigh
	isHigh := loss > c.tolerance()
	c.sample, c.wasHigh = lossSample{last: s.last}, isHigh
	isBelowLimit := t.isSteady && RateOf(s.sent, s.duration()) < t.delivered && loss < 2*maxInherentLoss
	switch {
	case c.isOnTrial() && (isBelowLimit || !isHigh):
		return c.evaluateTrial(s)
	case isHigh && (wasHigh || loss > severeLoss):
		delivered := min(RateOf(s.sent-s.lost, s.duration()), o.recentAcked)
		*t = lossTrial{targetBefore: max(t.targetBefore, target), delivered: delivered, isSteady: wasHigh, loss: loss}
		c.ignoreBefore = o.now.Add(o.responseTime())
		return lossSuspected, delivered
	case !isHigh:
		c.inherent += (min(loss, lastingInherentLoss) - c.inherent) * min(float64(s.duration())/float64(inherentMemory), 1)
	}
	return lossUnchanged, 0
}

// evaluateTrial ends the trial after trialTime, or as soon as persistingShare of the loss that caused it remains.
func (c *lossController) evaluateTrial(s lossSample) (lossVerdict, Bitrate) {
	const persistingShare = 0.4 // far below 1, because the sample that began the trial tends to overstate random loss (TestBurstLoss)
	c.trial.total.add(s)
	t := c.trial
	switch loss := t.total.fraction(); {
	case loss > persistingShare*min(t.loss, maxInherentLoss) && t.total.lost > 2*packetSize:
		c.trial, c.wasHigh, c.inherent = lossTrial{}, false, min(max(loss, t.loss), maxInherentLoss)
		return lossInherent, t.targetBefore
	case t.total.duration() >= trialTime:
		c.trial, c.inherent = lossTrial{}, loss
		return lossConfirmed, t.delivered
	}
	return lossUnchanged, 0
}
