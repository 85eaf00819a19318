package forward

import (
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// onFeedback passes transport-wide congestion control feedback to the estimator.
func (p *Peer) onFeedback(f rtcp.TWCC, now mono.Time) {
	if p.out.est == nil || p.usesCCFB {
		return
	}
	prefetch.Object(p.out.est)
	p.out.est.TransportFeedback(f, now)
	p.out.updateHoldBudget(now)
	p.router.hasFeedback = true
}

// onStreamFeedback passes RFC 8888 congestion control feedback to the estimator.
func (p *Peer) onStreamFeedback(f rtcp.CCFB, now mono.Time) {
	if p.out.est == nil || !p.usesCCFB {
		return
	}
	p.out.est.StreamFeedback(f, now)
	p.out.updateHoldBudget(now)
	p.router.hasFeedback = true
}

// applyFeedback runs after the estimator has received feedback. It retransmits packets reported as
// lost, reallocates layers if that is due, and runs the pacer.
func (p *Peer) applyFeedback(now mono.Time) {
	if p.out.lastFeedbackAt = now; p.out.firstFeedbackAt == 0 {
		p.out.firstFeedbackAt = now
	}
	if p.out.drainingReports++; !p.out.est.Draining() {
		p.out.drainingReports = 0
	}
	p.retransmitLost(now)
	if at := p.out.nextAllocationAt; now >= at || p.out.est.ShouldPauseVideo() && now >= at.Add(congestedAllocationInterval-allocationInterval) {
		p.allocateLayers(now)
		for _, l := range p.legs {
			if l.selection.Target() != layer.None {
				l.requestKeyFrame(now) // do not wait for the leg's next packet, which may be a frame interval away
			}
		}
	}
	p.router.timers.sooner(p, p.runPacer(now))
}

// lossTally sums the loss in the receiver reports of several streams. The report of a single stream
// covers too few packets to give a reliable loss rate.
type lossTally struct {
	packets, lost int // lost is in units of 1/256 of a packet
}

// minTallyPackets is the number of packets from which a loss rate is reliable.
const minTallyPackets = 100

// takeFraction returns the fraction of packets lost, in units of 1/256, and resets the tally. It
// returns false until the tally has minTallyPackets.
func (t *lossTally) takeFraction() (lost uint8, ok bool) {
	if t.packets < minTallyPackets {
		return 0, false
	}
	lost = uint8(t.lost / t.packets)
	*t = lossTally{}
	return lost, true
}
