package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
)

// Simulcast layers are about a factor of three apart, so a slow link can be left two thirds empty. If a
// camera has only one viewer, its publisher is therefore asked to limit the layer that the viewer's tile
// needs to what the viewer's link carries. The layers below it stay as they are.
//
// The limit is only advice. Layers are still chosen by their measured bitrates, so a sudden drop in
// capacity still selects a lower layer at once, and a publisher that ignores the limit loses nothing.
const (
	// limitShare is the limit as a fraction of the bitrate that is available to the camera. It leaves room
	// for redundancy below redundancyFill, and for an estimate that is too high, as it often is behind a policer
	// (TestLimitIsStable). The layer also still fits after two decreases of the estimate.
	limitShare = 0.6
	// minLimit is the least limit. A viewer with less gets a lower layer.
	minLimit = 100 * bwe.Kbps
	// limitStep is the least ratio between one limit and the next.
	limitStep = 1.15
	// liftMargin is the multiple of the layer's unlimited bitrate that must be available to end the limit. It
	// exceeds the margin of bwe.Allocate, so that the viewer keeps the layer.
	liftMargin = 1.15
	// limitedHeadroom multiplies the bitrate that a limited layer needs for an upgrade. A publisher lowers a layer
	// only so far, and one that barely fits would be tried and dropped again and again (TestLimitOnMarginalLinks).
	limitedHeadroom = 1.25

	// limitPatience is how long the viewer must lack its layer before a limit begins. A stall is over sooner.
	limitPatience = time.Second
	// lowerInterval is the least time between a change of the limit and a decrease.
	lowerInterval = time.Second
	// raisePatience is how long more must be available before the limit rises or ends.
	raisePatience = 3 * time.Second
)

// A LayerLimit asks a publisher to keep its higher simulcast layers within a bitrate. The zero value is no limit.
type LayerLimit struct {
	Rate  bwe.Bitrate
	Layer int // the lowest layer that is limited, which is never the lowest of the track
}

func (l LayerLimit) appliesTo(layer int) bool { return l.Rate > 0 && layer >= l.Layer }

// bitrateLimit is the part of a Track that follows the estimate of its only viewer.
type bitrateLimit struct {
	LayerLimit      // as the publisher was told
	viewer     *Leg // nil unless the track may follow it; see Track.setSoleViewer
	useful     int  // the layer that the viewer's tile needs

	unlimited bwe.Bitrate // of the layer, when the limit began
	changedAt mono.Time
	dueSince  mono.Time   // since when the limit should begin or rise; 0 if it should not
	least     bwe.Bitrate // that was available since then
}

// setSoleViewer sets the leg whose estimate the track may follow, and the layer that it needs. viewer is nil
// if there is no such leg. Any change ends the limit, and the result says whether the publisher must be told.
func (t *Track) setSoleViewer(viewer *Leg, useful int, now mono.Time) (lifted bool) {
	if t.limit.viewer == viewer && t.limit.useful == useful {
		return false
	}
	t.limit.viewer, t.limit.useful = viewer, useful
	return t.liftLimit(now)
}

// liftLimit ends the limit, and reports whether there was one. The layers count with their unlimited
// bitrates from now on, so that a slow viewer leaves its layer before that grows.
func (t *Track) liftLimit(now mono.Time) bool {
	if t.limit.dueSince = 0; t.limit.Rate == 0 {
		return false
	}
	for _, l := range t.layers {
		l.meter.rate, l.meter.bytes, l.meter.since = l.predictUnlimitedRates(), [maxSpatial][maxTemporal]uint32{}, now
	}
	for _, l := range t.legs {
		l.selection.requestAllocation()
	}
	t.limit.LayerLimit = LayerLimit{}
	return true
}

// predictUnlimitedRates returns the bitrates that the layer's meter would have without a limit.
func (l *Layer) predictUnlimitedRates() [maxSpatial][maxTemporal]uint32 {
	rates := l.meter.rate
	if limit := &l.track.limit; limit.Rate > 0 && int(l.index) == limit.Layer {
		rates[0][0] += uint32(max(limit.unlimited-l.meter.total(), 0))
	}
	return rates
}

// limitPublishers updates the limits of the cameras that only p views. It follows applyChoices, and divides
// what that has left of the budget. It returns the budget at which a limit would end, or 0 if there is none.
// mayLimit is false if the budget is not a reliable estimate.
//
// The estimator must probe for that budget: a limited camera never uses enough of the target to raise it.
func (p *Peer) limitPublishers(budget, used bwe.Bitrate, mayLimit bool, now mono.Time) (need bwe.Bitrate) {
	r := p.router
	var followers bwe.Bitrate
	for i, o := range r.offered {
		if s := &r.streams[i]; s.Screen && s.Pixels > 0 {
			mayLimit = false // a screen's bursts need the spare capacity
		} else if o.leg.needsLimit(now) {
			followers++
		}
	}
	for i, o := range r.offered {
		t := o.leg.track
		if t.limit.viewer != o.leg {
			continue
		}
		if !mayLimit || !o.leg.needsLimit(now) {
			if t.liftLimit(now) {
				t.reportDemand()
			}
			continue
		}
		var own bwe.Bitrate
		if choice := r.choice[i]; choice >= 0 {
			own = r.offers[o.from+choice].Rate
		}
		if t.updateLimit(own+(budget-used)/followers, now) {
			t.reportDemand()
		}
		if t.limit.Rate > 0 {
			if n := used + followers*(t.limit.findLiftRate()-own); need == 0 || n < need {
				need = n
			}
		}
	}
	return need.Floor()
}

// needsLimit reports whether the leg's track follows it, and its highest useful layer is limited or
// is the next above the leg's target.
func (l *Leg) needsLimit(now mono.Time) bool {
	t := l.track
	if t.limit.viewer != l {
		return false
	}
	useful := t.findUsefulLayer(now)
	if t.limit.Rate > 0 {
		return useful == t.limit.Layer
	}
	return useful == l.findNextLayer()
}

// findNextLayer returns the layer above the leg's target, or above the lowest while the leg is paused.
func (l *Leg) findNextLayer() int { return max(int(l.selection.Target().Stream), 0) + 1 }

// findUsefulLayer returns the highest layer that is being received and that the only viewer can use.
func (t *Track) findUsefulLayer(now mono.Time) int {
	i := t.limit.useful
	for i > 0 && !t.layers[i].live(now) {
		i--
	}
	return i
}

func (b *bitrateLimit) findLiftRate() bwe.Bitrate { return liftMargin * b.unlimited }

// addHeadroom returns the bitrate with which a layer is offered to a leg that does not have it yet. It is
// no more than without a limit, in case the publisher ignores that.
func (l *Leg) addHeadroom(layer int, rate bwe.Bitrate) bwe.Bitrate {
	if b := &l.track.limit; b.appliesTo(layer) && layer >= l.findNextLayer() {
		return max(rate, min(limitedHeadroom*rate, b.unlimited).Floor())
	}
	return rate
}

// updateLimit takes the bitrate that is available to the track, and reports whether the limit has changed.
func (t *Track) updateLimit(available bwe.Bitrate, now mono.Time) (changed bool) {
	b := &t.limit
	switch {
	case b.Rate == 0:
		layer := t.findUsefulLayer(now)
		// The viewer's change of layer causes a key frame, which must not count as the layer's bitrate.
		if rate := t.layers[layer].meter.total(); b.dueSince == 0 || rate < b.unlimited {
			b.unlimited = rate
		}
		if available >= b.findLiftRate() { // something other than the link keeps the layer from the viewer
			b.dueSince = 0
		} else if b.waitFor(limitPatience, available, now) {
			b.Layer = layer
			return b.set(available, now)
		}
	case available >= b.findLiftRate() || computeLimit(available) > limitStep*b.Rate:
		if !b.waitFor(raisePatience, available, now) {
			return false
		}
		if b.least >= b.findLiftRate() {
			return t.liftLimit(now)
		}
		return b.set(b.least, now)
	default:
		b.dueSince = 0
		if limitStep*computeLimit(available) < b.Rate && now.Sub(b.changedAt) >= lowerInterval {
			return b.set(available, now)
		}
	}
	return false
}

// waitFor reports whether a change has been due for the given time.
func (b *bitrateLimit) waitFor(patience time.Duration, available bwe.Bitrate, now mono.Time) bool {
	if b.dueSince == 0 {
		b.dueSince, b.least = now, available
	}
	b.least = min(b.least, available)
	return now.Sub(b.dueSince) >= patience
}

// set fits the limit to the available bitrate, and reports whether that has changed it.
func (b *bitrateLimit) set(available bwe.Bitrate, now mono.Time) bool {
	before := b.Rate
	b.Rate, b.changedAt, b.dueSince = computeLimit(available), now, 0
	return b.Rate != before
}

func computeLimit(available bwe.Bitrate) bwe.Bitrate {
	return max((limitShare * available).Floor(), minLimit)
}
