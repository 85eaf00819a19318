package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// legSelection is the part of a Leg that decides which video packets the subscriber gets.
// Peer.allocateLayers sets the Selector's target, and the Selector switches to it when the stream
// allows.
type legSelection struct {
	layer.Selector
	needsAllocation bool      // the target must be chosen again before the next packet
	view            View      // how the subscriber displays the video
	waitingSince    mono.Time // since when the subscriber has had no video for lack of a key frame; 0 otherwise
}

// View describes how a subscriber displays a leg's video.
type View struct {
	Pixels          uint32 // the displayed size; 0 means hidden, and no video is sent
	Pinned, Speaker bool
	Screen          bool
}

// unknownPixels is the display size that is assumed until the subscriber reports one.
const unknownPixels = 1280 * 720

func (s *legSelection) init() {
	s.SetTarget(layer.None)
	s.view = View{Pixels: unknownPixels}
}

func (s *legSelection) setView(v View)     { s.view = v }
func (s *legSelection) requestAllocation() { s.needsAllocation = true }
func (s *legSelection) markAllocated()     { s.needsAllocation = false }
func (s *legSelection) stopWaiting()       { s.waitingSince = 0 }

// restart makes the selection drop all packets until the next key frame.
func (s *legSelection) restart() {
	s.Reset()
	s.stopWaiting()
}

// awaitKeyFrame makes a restored leg allocate its layer and wait for a key frame.
func (s *legSelection) awaitKeyFrame(now mono.Time) { s.waitingSince, s.needsAllocation = now, true }

// resume continues the selection of a checkpoint without a key frame, and returns the stamp in use.
// layers is the number of simulcast streams that the track has.
func (s *legSelection) resume(state *LegState, layers int) layer.Stamp {
	s.stopWaiting()
	if state.Selection.Stream >= 0 && int(state.Target.Stream) < layers {
		s.SetTarget(state.Target)
		s.markAllocated()
	}
	return s.Restore(state.Selection)
}

// needsKeyFrameOf reports whether only a key frame of the given simulcast stream can bring the leg
// to its target. If no key frame is needed at all, it ends the wait for one.
func (s *legSelection) needsKeyFrameOf(stream int) bool {
	needed, ok := s.NeedsKey()
	if !ok {
		s.stopWaiting()
	}
	return ok && needed == stream
}

// selectWhileWaiting decides on a packet that was dropped for lack of a key frame. hasLiveLayer says
// whether the leg's current layer is still being published.
//
// Key frames are recognized from unencrypted bytes, which a sender might encrypt too. If the
// subscriber has had no video for keyFrameTimeout, the packet is therefore treated as a key frame.
func (s *legSelection) selectWhileWaiting(stream int, info *layer.Info, hasLiveLayer bool, now mono.Time) (layer.Verdict, layer.Stamp) {
	if hasLiveLayer && s.Current() != layer.None {
		s.stopWaiting() // the subscriber has video, so the switch can wait for a real key frame
		return layer.Drop, layer.Stamp{}
	}
	if s.waitingSince == 0 {
		s.waitingSince = now
	}
	if now.Sub(s.waitingSince) <= keyFrameTimeout {
		return layer.Drop, layer.Stamp{}
	}
	assumed := *info
	assumed.Key, assumed.Start = true, true
	return s.Select(stream, &assumed)
}

// SetView sets how the subscriber displays the leg, and reallocates the subscriber's layers at
// once.
func (l *Leg) SetView(v View, now mono.Time) {
	l.selection.setView(v)
	if l.track == nil {
		return
	}
	l.track.updateDemand(now)
	l.peer.allocateLayers(now)
	l.requestKeyFrame(now)
}

// selectPacket decides whether the subscriber gets p, and how its descriptors are rewritten. It
// requests a key frame if the leg needs one from p's layer.
func (l *Leg) selectPacket(from *Layer, p *packet, now mono.Time) (layer.Verdict, layer.Stamp) {
	if l.kind == rtp.KindAudio {
		if l.rewriter.isForwarding(from) {
			return layer.Send, layer.Stamp{}
		}
		return layer.Begin, layer.Stamp{}
	}
	if current := l.rewriter.seq.layer; current != nil && current.index == from.index && !l.rewriter.isForwarding(from) {
		l.restart(now) // the publisher has replaced the layer's RTP stream
	}
	if p.passThrough {
		return choosePassThrough(l, from, now), layer.Stamp{}
	}
	verdict, stamp := l.selection.Select(from.index, &p.info)
	if verdict != layer.Drop || !l.selection.needsKeyFrameOf(from.index) {
		return verdict, stamp
	}
	// A subscriber that has just connected gets the cached key frame at videoStartAt, if that is recent.
	if now >= l.peer.videoStartAt || !from.keyFrameCache.isRecent(now) {
		from.requestKeyFrame(now)
	}
	return l.selection.selectWhileWaiting(from.index, &p.info, l.rewriter.hasLiveLayer(now), now)
}

// requestKeyFrame gets a key frame for a leg that needs one. It sends the cached key frame if that
// is recent enough, and otherwise asks the publisher for a new one.
//
// It does nothing until the subscriber is connected. The key frame would arrive too early to be
// forwarded, and keyInterval would then delay the next request.
func (l *Leg) requestKeyFrame(now mono.Time) {
	if l.track == nil || l.kind != rtp.KindVideo || !l.peer.ready() {
		return
	}
	// Until videoStartAt, the subscriber may not have its SRTP keys yet, so the cached key frame is sent later.
	if from := l.findCachedKeyFrame(now); from != nil && (now < l.peer.videoStartAt || l.sendCachedKeyFrame(from, now)) {
		return
	}
	if l.rewriter.seq.layer == nil && l.selection.Target().Stream < 0 {
		l.track.RequestKey(now) // no layer is selected yet, so the track decides which ones to request
		return
	}
	if i, ok := l.selection.NeedsKey(); ok && i < len(l.track.layers) {
		l.track.layers[i].requestKeyFrame(now)
	}
}
