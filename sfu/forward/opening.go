package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// Who comes while others do would wait for a key frame of his own, and they are not to be had more often than every keyInterval: each
// costs everybody who watches. So he is sent the last one and what has followed it, if that is not much.
const (
	openingAge  = keyInterval // of the key frame at most; after that a new one can be had at once
	openingMost = 64          // packets at most: a link of which nothing is known may be narrow
	// greeting is how long a receiver that has just connected is left to take its keys: they are behind what it is sent first.
	greeting = 20 * time.Millisecond
)

// opening is what a receiver can begin with: the packets of a layer from its last key frame on, as they were parsed. The packets
// themselves are in the layer's history. It is empty when something is missing, or when it has become too much.
type opening struct {
	at    mono.Time // when the key frame came
	first int64     // its number
	infos []layer.Info
}

// take notes a packet that has come.
func (o *opening) take(ext int64, in *layer.Info, now mono.Time) {
	switch {
	case in.Key && in.Start:
		o.at, o.first, o.infos = now, ext, append(o.infos[:0], *in)
	case len(o.infos) == 0:
	case ext != o.first+int64(len(o.infos)) || len(o.infos) == openingMost || now.Sub(o.at) > openingAge:
		o.infos = o.infos[:0]
	default:
		o.infos = append(o.infos, *in)
	}
}

// forget is for when packets come that nobody keeps.
func (o *opening) forget() { o.infos = o.infos[:0] }

// isRecent says whether a receiver can begin with it now.
func (o *opening) isRecent(now mono.Time) bool {
	return len(o.infos) > 0 && now.Sub(o.at) <= openingAge
}

// findCachedKeyFrame returns the layer that the leg can begin with at once, nil if there is none. It is for links of which nothing is known yet:
// on all others there is rather no room for half a second of pictures in one go.
func (l *Leg) findCachedKeyFrame(now mono.Time) *Layer {
	if l.rewriter.seq.layer != nil || l.queue.packets > 0 || l.track.muted || l.peer.out.pace.rate != 0 {
		return nil
	}
	if l.selection.needsAllocation {
		l.peer.allocateLayers(now)
	}
	i, ok := l.selection.NeedsKey()
	if !ok || i >= len(l.track.layers) {
		return nil
	}
	from := l.track.layers[i]
	if !from.keyFrameCache.isRecent(now) {
		return nil
	}
	return from
}

// sendCachedKeyFrame sends what from has had since its last key frame; false if that cannot be. Pictures leave with a hundredth of a second between
// them, so that the receiver shows them as they come and is where everybody is.
func (l *Leg) sendCachedKeyFrame(from *Layer, now mono.Time) bool {
	r, o := l.peer.router, &from.keyFrameCache
	past := r.past[:0]
	defer func() {
		clear(past)
		r.past = past[:0]
	}()
	for i := range len(o.infos) - len(from.pending) { // those go to everybody in a moment
		ext := o.first + int64(i)
		buf := from.ring.Get(ext)
		var h rtp.Header
		if buf == nil || !h.Parse(buf.Bytes()) {
			return false
		}
		codec, ok := l.track.up.codec(h.PayloadType)
		if !ok {
			return false
		}
		p := newPacket(buf, &h, ext, codec, &from.peer.ext)
		p.info = o.infos[i]
		past = append(past, p)
	}
	l.immediate[from.index] = false // it needs all pending packets
	if len(past) == 0 {
		return true
	}
	if l.rewriter.stream == nil && !l.openStreams() || l.rewriter.stream.Spent() {
		return false
	}
	for i := range past {
		p := &past[i]
		v, stamp := l.selectPacket(from, p, now)
		if i == 0 && v != layer.Begin {
			return false
		}
		if v == layer.Send && p.h.Timestamp != past[i-1].h.Timestamp {
			v = layer.Begin
		}
		l.applyVerdict(from, p, v, stamp, now)
	}
	r.Counters.Openings++
	return true
}

// greet has the legs of a receiver that has just connected begin: those that have something to begin with in a moment.
func (p *Peer) greet(now mono.Time) {
	p.videoStartAt = now.Add(greeting)
	p.router.timers.sooner(p, p.videoStartAt)
	p.askKeys(now)
}

// askKeys asks for key frames for all legs that wait for one.
func (p *Peer) askKeys(now mono.Time) {
	for _, l := range p.legs {
		l.requestKeyFrame(now)
	}
}
