package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const (
	// startupPeriod is how long the estimate counts as unreliable after the first feedback. The
	// estimator can measure only traffic that is sent, so more than the estimate may be sent meanwhile.
	// A peer that sends no feedback for this long after the first packet is assumed not to support it.
	startupPeriod = 2 * time.Second

	// startRate is the initial estimate. It is enough for audio and one video of modest quality.
	startRate = 600 * bwe.Kbps
)

// sender is the congestion control state of the downlink to one peer. A peer that sends no feedback
// is not paced, and gets the best layers that it can display.
//
// Feedback updates the estimate (feedback.go), which is divided among the legs (allocation.go) and
// sets the pacing rate (runPacer). Probes test for more bandwidth (probe.go).
type sender struct {
	// Every packet uses the fields up to pace, which are prefetched together.
	est              *bwe.Estimator // nil until layers are first allocated
	firstSentAt      mono.Time      // when the estimator recorded its first packet
	nextAllocationAt mono.Time      // when the next periodic allocation is due
	rtxCredit        int            // how many packets may be retransmitted; each media packet adds one
	holdBudget       int            // the bytes of a frame that may be sent as one burst; see frameHold
	pace             pacer

	firstFeedbackAt mono.Time // 0 until feedback arrives
	lastFeedbackAt  mono.Time
	lastDrainingAt  mono.Time // when our traffic last filled a queue on the path; 0 if it never has
	drainingReports int       // how often feedback has arrived since the estimator began to drain that queue

	budget      repairBudget
	sendsParity bool // the link has capacity for FlexFEC
	brake       redundancyBrake
	probeCount  uint8     // selects which recent packet the next probe retransmits
	videoLoss   lossTally // from receiver reports
	deferredRTX []echo    // retransmissions that wait for pacer or budget credit, oldest first
	duplicates  []echo    // packets to be sent a second time, earliest first
	watched     *copies   // recent packets to retransmit if feedback reports them lost; usually nil
}

// ensureEstimator returns the bandwidth estimator of the peer's downlink, and creates it if
// necessary.
func (p *Peer) ensureEstimator() *bwe.Estimator {
	if p.out.est == nil {
		p.out.est = bwe.New(bwe.Config{Start: startRate})
	}
	return p.out.est
}

// Estimate returns the estimated bandwidth of the peer's downlink, or 0 if there is no estimator.
func (p *Peer) Estimate() bwe.Bitrate {
	if p.out.est == nil {
		return 0
	}
	return p.out.est.Target()
}

// recordSent reports a sent packet to the estimator, and charges it to the pacer. ssrc and seq
// identify it in RFC 8888 feedback; transport-wide feedback uses the peer's current transport-wide
// sequence number. It returns the estimator's ID for the packet, or 0 if the estimator does not
// track it.
func (l *Leg) recordSent(ssrc uint32, seq int64, size int, now mono.Time) (id int64) {
	p := l.peer
	if p.out.est == nil || l.isUnreported() {
		return 0
	}
	if p.out.firstSentAt == 0 {
		p.out.firstSentAt = now
	}
	if p.usesCCFB {
		id = p.out.est.SentStream(ssrc, uint16(seq), size, now)
	} else {
		id = p.out.est.Sent(p.transportSeq, size, now)
	}
	p.out.pace.spend(size)
	return id
}

// overflowedRecently reports whether our own traffic has recently filled a queue on the path. Loss
// is then caused by congestion, and sending redundancy would make it worse.
func (o *sender) overflowedRecently(now mono.Time) bool {
	return o.lastDrainingAt != 0 && now.Sub(o.lastDrainingAt) < startupPeriod
}

// isLinkBusy reports whether an extra packet would delay others: the pacer has queued packets, has
// no credit, or was paused within the last second.
func (o *sender) isLinkBusy(now mono.Time) bool {
	return o.est != nil && (o.pace.hasQueued() || o.pace.resumedAt != 0 && now.Sub(o.pace.resumedAt) < time.Second || !o.pace.hasRTXCredit(now))
}

// runPacer updates the pacing rate, and sends the retransmissions, queued packets and probes that
// it allows. It returns when it must run again.
func (p *Peer) runPacer(now mono.Time) mono.Time {
	o := &p.out
	if o.est == nil {
		return mono.Never
	}
	if o.firstFeedbackAt == 0 {
		return mono.Never
	}
	next := o.est.Tick(now)
	if o.est.Draining() {
		o.lastDrainingAt = now
	}
	// Pause while the path is congested, unless feedback has stopped: only feedback can end a pause.
	o.pace.setRate(o.est.PacingRate(), o.est.ShouldPauseVideo() && now.Sub(o.lastFeedbackAt) < startupPeriod, now)
	retransmitAt := p.sendDeferredRTX(now)
	p.sendPaced(now)
	if !o.pace.hasQueued() || o.est.Starting() && !o.pace.paused {
		p.sendProbes(now)
	}
	if next = max(next, now.Add(time.Millisecond)); next > now.Add(transport.Grain) && next != mono.Never {
		next = transport.Coarse(next)
	}
	return min(next, retransmitAt, o.pace.nextSendAt())
}
