package layer

import "math/bits"

// maxFramesWaited is how many frames a leg waits for a switching point to a higher temporal layer
// before it asks for a key frame. Streams that have switching points offer one every few frames.
const maxFramesWaited = 120

// maxOutOfRange is the number of consecutive packets with out-of-range frame numbers after which
// the stream is assumed to have jumped. Fewer may just be a late frame from before an encoder
// restart.
const maxOutOfRange = 16

// publisherMarker is the value of Stamp.spatial that leaves the publisher's marker bit unchanged.
const publisherMarker = 0xff

// A Selector decides which packets of a video track one leg forwards. The zero Selector forwards the
// lowest layers of the lowest simulcast stream.
//
// A decode target is a combination of a spatial and a temporal layer. The Selector tracks which
// decode targets are decodable: since a switching point of that target, the receiver was sent every
// frame that the target requires. It may switch to any decodable target at a frame boundary.
//
// This is the rule for streams with a dependency descriptor (AV1 RTP specification, appendix A.7).
// For VP9, the decode targets are derived from the layer indices. For VP8, temporal layers take
// their place. Sets of decode targets are bit masks, as in Info.
type Selector struct {
	target Target

	sending        bool   // the leg has started a stream with a key frame, and is not paused
	missedKeyFrame bool   // the stream restarted or jumped ahead, and its key frame has not arrived
	outOfRange     uint8  // consecutive packets with Info.outOfRange
	restored       bool   // Restore was called, and the stream's next packet has not arrived yet
	stream         int8   // the simulcast stream being forwarded
	source         source // where that stream's layer information comes from
	epoch          uint32 // its Info.epoch

	current, previous choice     // late packets may still belong to the previous choice
	decodable         uint64     // the decode targets that the receiver can decode; for VP8, temporal layers
	active            uint64     // the decode targets that the publisher was sending at the last frame
	gen               uint32     // st.gen, or 0 without st
	st                *structure // the dependency structure to which the sets refer
	allowed           uint64     // the decode targets that do not exceed target
	allowedStale      bool       // allowed must be recomputed
	maskSent          bool       // the active decode targets bitmask has been rewritten since the last key frame

	highest      int64  // the highest frame number so far
	firstFrame   int64  // the frame number at which forwarding started
	seen, sent   window // the recent frames that were decided on, and those that were forwarded
	topLayers    Layers // the highest layer indices seen since the last key frame
	lastTL0      uint8  // TL0PICIDX of the newest frame, whether it was forwarded or not
	lastTemporal uint8  // the temporal layer of that frame
	framesWaited uint16 // frames for which the leg has stayed below its target temporal layer

	lastSent sentCounters
	// These say which fields of lastSent are valid.
	hasPictureID, hasFrameNumber, hasTL0, hasKeyIdx bool
}

// A choice is the decode target, or for VP8 the temporal layer, that is forwarded from a frame on.
type choice struct {
	rank  uint8  // the target's bit in a set of decode targets
	gen   uint32 // of the dependency structure to which rank refers
	since int64  // the first frame number; 0 if there is no choice
	stamp Stamp
}

// sentCounters holds the picture ID, frame number, TL0PICIDX and KEYIDX of the newest forwarded
// frame, after rewriting.
type sentCounters struct {
	picture, number uint16
	tl0, keyIdx     uint8
}

// SetTarget sets the highest layers that the leg is to forward. None pauses the leg.
func (s *Selector) SetTarget(t Target) {
	t.Spatial, t.Temporal = min(t.Spatial, Top), min(t.Temporal, Top)
	if s.target == t {
		return
	}
	s.target, s.allowedStale, s.framesWaited = t, true, 0
	if t.Stream < 0 {
		s.sending, s.restored = false, false // frames are missed during a pause, so resuming needs a key frame
	}
}

// Target returns the target that was last set.
func (s *Selector) Target() Target { return s.target }

// Current returns the layers being forwarded. It is None before the first key frame and during a
// pause.
func (s *Selector) Current() Target {
	if !s.sending {
		return None
	}
	l := s.layersOf(s.current.rank)
	return Target{Stream: s.stream, Spatial: min(l.Spatial, s.topLayers.Spatial), Temporal: min(l.Temporal, s.topLayers.Temporal)}
}

// Reset stops forwarding until the next key frame. Call it when the leg switches tracks, or after a
// gap in the stream. The rewritten counters continue from their last values.
func (s *Selector) Reset() { s.sending, s.restored = false, false }

// NeedsKey reports whether the leg needs a key frame to reach its target, and of which simulcast
// stream.
func (s *Selector) NeedsKey() (stream int, ok bool) {
	switch {
	case s.target.Stream < 0:
		return 0, false
	case !s.sending || s.missedKeyFrame || s.stream != s.target.Stream:
		return int(s.target.Stream), true
	}
	return int(s.stream), s.isStuck()
}

// isStuck reports whether the leg cannot get closer to its target within the current stream without
// a key frame.
func (s *Selector) isStuck() bool {
	switch s.source {
	case sourceNone:
		return false
	case sourceVP8:
		return s.framesWaited > maxFramesWaited
	}
	reachable := s.targetsUpTo(min(s.target.Spatial, s.topLayers.Spatial), min(s.target.Temporal, s.topLayers.Temporal)) & s.active
	if reachable == 0 {
		return false
	}
	best, current := s.layersOf(highestTarget(reachable)), s.layersOf(s.current.rank)
	if best.Spatial != min(current.Spatial, s.topLayers.Spatial) {
		return s.decodable&reachable&^s.targetsBelow(best.Spatial) == 0
	}
	return s.framesWaited > maxFramesWaited
}

// Select decides whether a packet of a simulcast stream is forwarded, and returns how to rewrite
// it. Pass the packets in order of arrival. A late packet gets the same decision as the rest of its
// frame, or the one that the frame would have got on time.
func (s *Selector) Select(stream int, in *Info) (Verdict, Stamp) {
	if s.target.Stream < 0 {
		return Drop, Stamp{}
	}
	if s.restored && int(s.stream) == stream {
		s.resumeStream(in)
	}
	if !s.sending || int(s.stream) != stream {
		if stream != int(s.target.Stream) || !in.Key {
			return Drop, Stamp{}
		}
		s.startStream(stream, in)
		return Begin, s.current.stamp
	}
	if in.epoch != s.epoch {
		if !in.Key {
			s.missedKeyFrame = true
			return Drop, Stamp{}
		}
		s.startStream(stream, in)
		return Send, s.current.stamp
	}
	if in.outOfRange {
		s.outOfRange = min(s.outOfRange+1, maxOutOfRange)
		s.missedKeyFrame = s.outOfRange == maxOutOfRange
		return Drop, Stamp{}
	}
	s.missedKeyFrame, s.outOfRange = false, 0
	if in.frame <= s.highest {
		return s.selectLate(in)
	}
	s.skipMissingVP8Frames(in)
	s.advanceWindows(in.frame)
	if !s.selectFrame(in) {
		s.seen.set(0)
		if in.contiguousIDs {
			s.current.stamp.picture--
		}
		return Drop, Stamp{}
	}
	s.seen.set(0)
	s.sent.set(0)
	s.recordSent(in, &s.current.stamp)
	return Send, s.current.stamp
}

// startStream starts forwarding a stream at a key frame. It chooses offsets that make the rewritten
// counters continue from the last forwarded frame.
func (s *Selector) startStream(stream int, in *Info) {
	s.sending, s.missedKeyFrame, s.outOfRange, s.stream, s.source, s.epoch = true, false, 0, int8(stream), in.source, in.epoch
	s.highest, s.firstFrame, s.previous = in.frame, in.frame, choice{}
	s.seen, s.sent = window{1}, window{1}
	s.topLayers = Layers{Spatial: in.Spatial, Temporal: in.Temporal}
	s.maskSent, s.framesWaited = false, 0
	s.lastTL0, s.lastTemporal = in.tl0, in.Temporal

	st := Stamp{}
	if in.pictureAt > 0 && s.hasPictureID {
		st.picture = s.lastSent.picture + 1 - in.pictureID
	}
	if in.hasDescriptor && s.hasFrameNumber {
		st.number = s.lastSent.number + 1 - in.number
	}
	if in.tl0At > 0 && s.hasTL0 {
		st.tl0 = s.lastSent.tl0 + 1 - in.tl0
	}
	if in.keyAt > 0 && s.hasKeyIdx {
		st.keyIdx = s.lastSent.keyIdx + 1 - in.keyIdx
	}
	s.current = choice{since: in.frame, stamp: st}
	s.adoptStructure(in)
	s.decodable, s.active = in.switchable, in.active
	if s.source == sourceVP8 {
		s.decodable = ^uint64(0)
	}
	s.selectFrame(in)
	s.previous = choice{}
	s.recordSent(in, &s.current.stamp)
}

// recordSent stores the rewritten counters of the newest forwarded frame.
func (s *Selector) recordSent(in *Info, st *Stamp) {
	if in.pictureAt > 0 {
		s.lastSent.picture, s.hasPictureID = in.pictureID+st.picture, true
		if in.pictureBits == 7 {
			s.lastSent.picture &= 0x7f
		}
	}
	if in.hasDescriptor {
		s.lastSent.number, s.hasFrameNumber = in.number+st.number, true
	}
	if in.tl0At > 0 {
		s.lastSent.tl0, s.hasTL0 = in.tl0+st.tl0, true
	}
	if in.keyAt > 0 {
		s.lastSent.keyIdx, s.hasKeyIdx = (in.keyIdx+st.keyIdx)&0x1f, true
	}
}

// advanceWindows makes frame the highest frame number, and shifts the windows accordingly.
func (s *Selector) advanceWindows(frame int64) {
	n := frame - s.highest
	s.highest = frame
	s.seen.shift(n)
	s.sent.shift(n)
}

// selectFrame reports whether a new frame is forwarded. It first switches to another decode target
// if the leg's target calls for it and the frame allows it.
func (s *Selector) selectFrame(in *Info) bool {
	if in.unknown {
		return in.source == sourceDescriptor // the receiver may need it, and can decide for itself
	}
	if in.Key {
		s.topLayers = Layers{}
	}
	s.topLayers.Spatial, s.topLayers.Temporal = max(s.topLayers.Spatial, in.Spatial), max(s.topLayers.Temporal, in.Temporal)
	s.active, s.lastTL0, s.lastTemporal = in.active, in.tl0, in.Temporal
	if s.source == sourceVP8 {
		return s.selectVP8Frame(in)
	}
	if in.st != nil && in.st.gen != s.gen {
		s.adoptStructure(in)
		if !in.Key { // the key frame with this structure came late, and all frames were forwarded meanwhile
			s.decodable = uint64(in.st.all())
		}
	}
	if s.allowedStale {
		s.allowed, s.allowedStale = s.targetsUpTo(s.target.Spatial, s.target.Temporal), false
	}

	candidates, switchable := s.decodable, in.switchable
	switch {
	case in.Key:
		candidates = switchable
	case switchable&^candidates != 0 && s.isDecodable(in):
		if s.source == sourceVP9 {
			switchable &= candidates << 8 // a target also needs the same temporal layer of the spatial layer below
		}
		candidates |= switchable
	}
	if in.switchingUp { // later pictures of higher temporal layers do not refer to earlier ones (the U bit, RFC 9628 §4.2)
		candidates |= (candidates >> in.Temporal & vp9BaseTargets) * vp9TemporalTargets
	}
	if rank, ok := s.chooseTarget(candidates&in.active, in); ok {
		s.switchTo(rank, in)
	}
	if in.present>>s.current.rank&1 == 0 {
		s.decodable &^= in.required
		return false
	}
	s.decodable = candidates
	s.countWaitedFrame()
	return true
}

// chooseTarget returns the best decode target among the candidates. It returns false if the leg is
// to keep its current one.
func (s *Selector) chooseTarget(candidates uint64, in *Info) (rank uint8, ok bool) {
	mustChoose := in.Key || s.current.gen != s.gen
	set := candidates & s.allowed
	if set == 0 && mustChoose {
		set = candidates & -candidates // all candidates exceed the leg's target, so take the lowest
	}
	current := s.layersOf(s.current.rank)
	if set == 0 {
		// Switching down to the target spatial layer needs a key frame. Until then, lower the frame rate.
		set = candidates & s.targetsUpTo(current.Spatial, s.target.Temporal) &^ s.targetsBelow(current.Spatial)
	}
	if set == 0 {
		return 0, false
	}
	rank = highestTarget(set)
	next := s.layersOf(rank)
	if !mustChoose && !in.firstInPicture && (next.Spatial < min(current.Spatial, in.Spatial) || next.Temporal < current.Temporal) {
		return 0, false // part of this picture was already sent without a marker bit, so switch at the next one
	}
	return rank, mustChoose || rank != s.current.rank
}

// switchTo makes rank the decode target from this frame on, and updates the stamp.
func (s *Selector) switchTo(rank uint8, in *Info) {
	if s.current.since != in.frame {
		s.previous = s.current
	}
	s.current.rank, s.current.since, s.current.gen = rank, in.frame, s.gen
	st := &s.current.stamp
	switch {
	case in.st != nil:
		includesAll := in.st.within[rank] == in.st.all()
		s.maskSent = !includesAll || s.maskSent && !in.Key
		st.spatial, st.target = in.st.layer[rank].Spatial, 0
		if s.maskSent {
			st.target = rank + 1
		}
	case s.source == sourceVP9:
		st.spatial = rank >> 3
	default:
		st.spatial = publisherMarker
	}
}

// selectVP8Frame reports whether a VP8 frame is forwarded. A temporal layer becomes decodable at a
// frame that depends only on the base layer (the Y bit, RFC 7741 §4.2), and stays decodable until a
// frame of that layer or a lower one is dropped.
func (s *Selector) selectVP8Frame(in *Info) bool {
	t := min(in.Temporal, Top)
	required := uint64(2)<<t - 1 // this layer and all lower ones
	if in.Key {
		s.decodable = ^uint64(0)
	}
	decodable := s.decodable
	if in.layerSync {
		decodable |= 1 << t
	}
	send := t <= s.target.Temporal && decodable>>t&1 != 0 && (in.layerSync || decodable&required == required)
	if send || t == 0 {
		s.decodable = decodable
		send = true
	} else {
		s.decodable &^= ^uint64(0) << t
	}
	rank := min(uint8(bits.TrailingZeros64(^(s.decodable|1)))-1, s.target.Temporal)
	if rank != s.current.rank || s.current.stamp.spatial != publisherMarker {
		s.switchTo(rank, in)
	}
	s.countWaitedFrame()
	return send
}

// countWaitedFrame counts a frame if the leg is below its target temporal layer, and otherwise
// resets the count.
func (s *Selector) countWaitedFrame() {
	if current := s.layersOf(s.current.rank); current.Temporal >= min(s.target.Temporal, s.topLayers.Temporal) {
		s.framesWaited = 0
	} else if s.framesWaited <= maxFramesWaited {
		s.framesWaited++
	}
}

// isDecodable reports whether all frames that a frame refers to were forwarded.
func (s *Selector) isDecodable(in *Info) bool {
	if in.unknownRefs {
		return false
	}
	for _, diff := range in.refs[:in.nrefs] {
		if !s.sent.has(int64(diff)) {
			return false
		}
	}
	return true
}

// selectLate decides on a packet whose frame number is not new: a further packet of the newest
// frame, or a packet of an older one.
func (s *Selector) selectLate(in *Info) (Verdict, Stamp) {
	age := s.highest - in.frame
	if age >= frameWindow || in.frame < s.firstFrame {
		return Drop, Stamp{}
	}
	c := &s.current
	if in.frame < c.since {
		c = &s.previous
	}
	st := c.stamp
	st.picture = s.current.stamp.picture
	if age > 0 && in.contiguousIDs {
		st.picture += s.countDroppedAfter(age)
	}
	if s.seen.has(age) {
		if !s.sent.has(age) {
			return Drop, Stamp{}
		}
		return Send, st
	}
	if in.frame >= c.since && s.isInChoice(in, c) {
		s.seen.set(age)
		s.sent.set(age)
		if bits.TrailingZeros64(s.sent[0]) == int(age) {
			s.recordSent(in, &st) // all later frames were dropped, so this is the newest one forwarded
		}
		return Send, st
	}
	// The frame is not marked as seen, because the picture IDs of later frames have left a gap for it.
	if s.source == sourceVP8 {
		s.decodable &^= ^uint64(0) << min(in.Temporal, Top)
	} else if in.st == nil || in.st.gen == s.gen {
		s.decodable &^= in.required
	}
	return Drop, Stamp{}
}

// isInChoice reports whether a frame belongs to the decode target of c.
func (s *Selector) isInChoice(in *Info, c *choice) bool {
	switch {
	case c.since == 0:
		return false
	case in.unknown:
		return in.source == sourceDescriptor
	case s.source == sourceVP8:
		return in.Temporal <= c.rank
	case in.st != nil && in.st.gen != c.gen:
		return false
	}
	return in.present>>c.rank&1 != 0
}

// countDroppedAfter returns how many of the newest frames were dropped, looking at the given number
// of frames.
func (s *Selector) countDroppedAfter(frames int64) uint16 {
	n := 0
	for i := range s.seen {
		low := int64(i) * 64
		if low >= frames {
			break
		}
		w := s.seen[i] &^ s.sent[i]
		if frames-low < 64 {
			w &= 1<<(frames-low) - 1
		}
		n += bits.OnesCount64(w)
	}
	return uint16(n)
}

// skipMissingVP8Frames treats the missing frames before a VP8 frame as dropped, if they must belong
// to temporal layers that the leg does not forward. That closes the gap in the picture IDs, which
// would make the receiver wait for frames that it does not need.
func (s *Selector) skipMissingVP8Frames(in *Info) {
	gap := in.frame - s.highest - 1
	if s.source != sourceVP8 || gap < 1 || gap > 16 || !in.contiguousIDs || in.tl0At == 0 || in.Key {
		return
	}
	tl0 := s.lastTL0
	if in.Temporal == 0 {
		tl0++
	}
	if in.tl0 != tl0 {
		return // a missing frame belongs to the base layer
	}
	onlyBaseLayer := s.current.rank == 0
	// In the usual pattern of three temporal layers (0, 2, 1, 2), the frame between layers 0 and 1 is in layer 2.
	missingTopLayer := s.current.rank == 1 && s.topLayers.Temporal >= 2 && gap == 1 && s.lastTemporal+in.Temporal == 1
	if !onlyBaseLayer && !missingTopLayer {
		return
	}
	for range gap {
		s.advanceWindows(s.highest + 1)
		s.seen.set(0)
		s.current.stamp.picture--
	}
}

// adoptStructure makes the sets of decode targets refer to the frame's dependency structure.
func (s *Selector) adoptStructure(in *Info) {
	s.st, s.gen, s.allowedStale = in.st, 0, true
	if in.st != nil {
		s.gen = in.st.gen
	}
}

// layersOf returns the layer indices of a decode target.
func (s *Selector) layersOf(rank uint8) Layers {
	switch {
	case s.source == sourceVP9:
		return Layers{Spatial: rank >> 3, Temporal: rank & 7}
	case s.source == sourceVP8:
		return Layers{Temporal: rank}
	case s.st != nil && rank < s.st.targets:
		return s.st.layer[rank]
	}
	return Layers{}
}

// targetsUpTo returns the decode targets that exceed neither of the given layers.
func (s *Selector) targetsUpTo(spatial, temporal uint8) uint64 {
	switch {
	case s.source == sourceVP9:
		return (uint64(2)<<temporal - 1) * (vp9BaseTargets & (uint64(2)<<(8*spatial+7) - 1))
	case s.st != nil:
		return s.st.upTo(spatial, temporal)
	}
	return 1
}

// targetsBelow returns the decode targets whose spatial layer is lower than the given one.
func (s *Selector) targetsBelow(spatial uint8) uint64 {
	if spatial == 0 {
		return 0
	}
	return s.targetsUpTo(spatial-1, Top)
}

// window has one bit for each recent frame. Bit i is for the frame number Selector.highest - i.
type window [frameWindow / 64]uint64

func (w *window) has(i int64) bool { return uint64(i) < frameWindow && w[i>>6]>>(i&63)&1 != 0 }

func (w *window) set(i int64) {
	if uint64(i) < frameWindow {
		w[i>>6] |= 1 << (i & 63)
	}
}

func (w *window) shift(n int64) {
	if n >= frameWindow {
		*w = window{}
		return
	}
	for ; n >= 64; n -= 64 {
		copy(w[1:], w[:len(w)-1])
		w[0] = 0
	}
	if n == 0 {
		return
	}
	for i := len(w) - 1; i > 0; i-- {
		w[i] = w[i]<<n | w[i-1]>>(64-n)
	}
	w[0] <<= n
}
