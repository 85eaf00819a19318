package forward

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
)

const (
	// allocationInterval is the time between two periodic allocations of a subscriber's layers.
	allocationInterval = 100 * time.Millisecond
	// congestedAllocationInterval replaces it while the estimator reports congestion.
	congestedAllocationInterval = 20 * time.Millisecond
	// startupAllowance is the total bitrate up to which each video gets its lowest layer during
	// startupPeriod, even if the estimate is lower.
	startupAllowance = 2 * bwe.Mbps
)

// allocationEntry is the range of Router.offers and Router.targets that holds one leg's candidates.
type allocationEntry struct {
	leg      *Leg
	from, to int
}

// refreshAllocation reallocates the subscriber's layers if that is due, if the leg has asked for
// it, or if the publisher has stopped sending the leg's target layer.
func (l *Leg) refreshAllocation(now mono.Time) {
	t := l.selection.Target()
	if now >= l.peer.out.nextAllocationAt || l.selection.needsAllocation || t.Stream >= 0 && !l.track.layers[t.Stream].live(now) {
		l.peer.allocateLayers(now)
	}
}

// allocateLayers divides the subscriber's bandwidth among its legs, and sets each video leg's
// target layer. It then tells the estimator what bitrate would be useful, so that it can probe for
// it.
func (p *Peer) allocateLayers(now mono.Time) {
	p.out.nextAllocationAt = now.Add(allocationInterval)
	r := p.router
	budget, settled := p.computeBudget(now)
	screenFillsLink := p.collectCandidates(budget, now)
	if screenFillsLink {
		restrictCameras(r.streams)
	}
	if r.reduction > 0 || p.reduction > 0 {
		findLimit(p).restrictStreams(r.streams)
	}
	p.out.est.SetFloor(sumLowestRates(r.streams))
	mediaBudget := p.out.budget.reserveRetransmissions(budget, now)
	a := bwe.Allocate(mediaBudget, r.streams, r.choice[:len(r.streams)])
	a.Used = p.applyChoices(a.Used, budget, settled, now)
	a.Need = cmp.Or(a.Need, p.limitPublishers(mediaBudget, a.Used, settled && budget != bwe.Unlimited, now))
	if p.out.budget.divide(budget, a.Used, settled); a.Need > 0 {
		a.Need += p.out.budget.rate.Floor()
	} else if screenFillsLink {
		a.Need = 2 * budget
	}
	p.out.est.Want(cmp.Or(a.Need, p.allowParity(a.Used, now)), now)
	clear(r.offered)
}

// collectCandidates fills the router's scratch lists with the input of bwe.Allocate: one stream for
// each active leg, with the layers that it could send. It reports whether a visible screen needs
// most of the budget for its lowest layer.
func (p *Peer) collectCandidates(budget bwe.Bitrate, now mono.Time) (screenFillsLink bool) {
	r := p.router
	r.streams, r.offers, r.targets, r.offered = r.streams[:0], r.offers[:0], r.targets[:0], r.offered[:0]
	for _, l := range p.legs {
		if l.track == nil || l.track.muted || !l.Usable() {
			continue
		}
		from := len(r.offers)
		s := bwe.Stream{Current: -1, Audio: l.kind == rtp.KindAudio}
		if s.Audio {
			r.offers = append(r.offers, bwe.Candidate{Rate: l.track.layers[0].meter.upTo(0, 0)})
			r.targets = append(r.targets, layer.Target{})
		} else {
			view := l.selection.view
			s.Pixels, s.Screen, s.Pinned, s.Speaker = view.Pixels, view.Screen, view.Pinned, view.Speaker
			l.appendCandidates(now)
			if view.Screen {
				screenFillsLink = l.adjustScreenOffers(r.offers[from:], r.targets[from:], budget) && view.Pixels > 0 || screenFillsLink
			}
			sent := l.selection.Target() // applyChoices may have lowered its temporal layer
			for i, t := range r.targets[from:] {
				if s.Current < 0 && t.Stream == sent.Stream && t.Spatial == sent.Spatial && t.Temporal >= sent.Temporal {
					s.Current = i
				}
			}
		}
		if len(r.offers) == from {
			continue
		}
		r.streams = append(r.streams, s)
		r.offered = append(r.offered, allocationEntry{leg: l, from: from, to: len(r.offers)})
	}
	for i, o := range r.offered {
		r.streams[i].Candidates = r.offers[o.from:o.to] // only now, because append may have moved r.offers
	}
	for len(r.choice) < len(r.streams) {
		r.choice = append(r.choice, 0)
	}
	return screenFillsLink
}

// applyChoices sets each video leg's target to the layer that bwe.Allocate has chosen; the
// exceptions are explained below. used is the total bitrate of the chosen layers. The result also
// includes the layers that the exceptions add.
func (p *Peer) applyChoices(used, budget bwe.Bitrate, settled bool, now mono.Time) bwe.Bitrate {
	r := p.router
	draining := p.out.est.Draining()
	videos := 0
	for i, o := range r.offered {
		if r.choice[i] >= 0 && o.leg.kind == rtp.KindVideo {
			videos++
		}
	}
	for i, o := range r.offered {
		if o.leg.kind == rtp.KindAudio {
			continue
		}
		o.leg.selection.markAllocated()
		if o.leg.skipsFrames(budget) {
			o.leg.selection.SetTarget(layer.None)
			if !isShed(o.leg) {
				continue
			}
		}
		choice := r.choice[i]
		// A leg that the allocator left out still gets its lowest layer during startup. It also does if
		// the subscriber would otherwise have no video, and the total exceeds the budget by less than 25 %.
		if lowest := r.offers[o.from].Rate; choice < 0 && r.streams[i].Pixels > 0 &&
			(!settled && used < startupAllowance || videos == 0 && 4*(used+lowest) < 5*budget) {
			choice = 0
			used += min(lowest, startupAllowance/4) // the layer's bitrate may not have been measured yet
			videos++
		}
		if choice < 0 && r.streams[i].Pixels > 0 && o.leg.queue.isScreen && o.leg.queue.packets > 0 {
			continue // a queued screen frame uses only spare capacity, and dropping it would cost all viewers a key frame
		}
		if choice < 0 && r.streams[i].Pixels > 0 && draining && p.out.drainingReports <= 1 {
			continue // the pacer is paused anyway, and the next feedback may restore the estimate
		}
		if choice < 0 {
			o.leg.selection.SetTarget(layer.None)
			if isShed(o.leg) && o.leg.queue.packets > 0 {
				r.Counters.PacerDropped += uint64(p.out.pace.dropLeg(o.leg, now))
				o.leg.restart(now)
			}
			continue
		}
		t := r.targets[o.from+choice]
		if draining {
			t.Temporal = 0 // queue as few frames as possible during the pause, because they delay the frames after it
		}
		o.leg.selection.SetTarget(t)
	}
	return used
}

// sumLowestRates returns the total bitrate of the audio and of the lowest layer of each visible
// camera. Screens do not count, because their frames can be sent more slowly.
func sumLowestRates(streams []bwe.Stream) (sum bwe.Bitrate) {
	for i := range streams {
		if s := &streams[i]; s.Audio || s.Pixels > 0 && !s.Screen {
			sum += s.Candidates[0].Rate
		}
	}
	return sum
}

// computeBudget returns the bitrate that may be sent to the peer. settled is false during
// startupPeriod, while the estimate is still unreliable. A peer that sends no feedback has no
// limit.
func (p *Peer) computeBudget(now mono.Time) (target bwe.Bitrate, settled bool) {
	est := p.ensureEstimator()
	switch o := &p.out; {
	case o.firstFeedbackAt == 0 && (p.ext.TransportCC == 0 && !p.usesCCFB || o.firstSentAt != 0 && now.Sub(o.firstSentAt) > startupPeriod):
		return bwe.Unlimited, true
	case o.firstFeedbackAt == 0 || now.Sub(o.firstFeedbackAt) < startupPeriod:
		return est.Target(), false
	}
	return est.Target(), true
}

// appendCandidates appends the layers that the leg could send to Router.offers and Router.targets,
// in order of increasing bitrate. The lowest resolution is offered at each frame rate, and the
// higher ones only at their full frame rate.
func (l *Leg) appendCandidates(now mono.Time) {
	r := l.peer.router
	t := l.track
	first, previousRate := true, bwe.Bitrate(0)
	for i, source := range t.layers {
		if !source.live(now) {
			continue
		}
		layers := source.parser.Layers()
		spatial, temporal := int(max(layers.Spatial, 1)), int(max(layers.Temporal, 1))
		for s := range spatial {
			size := t.pixelsOf(i) >> (2 * (spatial - 1 - s))
			from := temporal - 1
			if first {
				from, first = 0, false
			}
			for k := from; k < temporal; k++ {
				rate := l.addHeadroom(i, source.meter.upTo(uint8(s), uint8(k)))
				if l.selection.view.Screen {
					rate = source.meter.screenRate(uint8(s), uint8(k))
				}
				if !source.meter.known {
					rate = bwe.Bitrate(2 * size >> (temporal - 1 - k)) // not measured yet: assume 2 bit/s for each pixel
				}
				if rate <= previousRate { // keep the bitrates increasing, even if a layer adds nothing or is not being sent
					rate = previousRate + 1
				}
				previousRate = rate
				r.offers = append(r.offers, bwe.Candidate{Rate: rate, Pixels: size, Frames: uint8(30 >> (temporal - 1 - k))})
				r.targets = append(r.targets, layer.Target{Stream: int8(i), Spatial: uint8(s), Temporal: uint8(k)})
			}
		}
	}
}
