package layer

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// State is the checkpoint of a Selector. With it, another node can continue the leg in the middle
// of a stream, without a key frame.
//
// A stream with dependency descriptors also needs Parser.State. Without that, all layers are
// forwarded until the next key frame.
type State struct {
	Stream int8 // the simulcast stream being forwarded, or -1

	rank      uint8  // of the decode target being forwarded
	decodable uint64 // see Selector.decodable

	frame            uint16 // the low bits of the highest frame number
	seen, sent       uint64 // the windows, for the last 64 frames
	lastTL0, lastTID uint8

	picture, number, addPicture, addNumber          uint16
	tl0, keyIdx, addTL0, addKeyIdx, spatial, target uint8
	hasPicture, hasNumber, hasTL0, hasKeyIdx        bool
}

// Code encodes or decodes the state.
func (s *State) Code(c *plain.Coder) {
	plain.Int(c, &s.Stream)
	for _, v := range []*uint64{&s.decodable, &s.seen, &s.sent} {
		plain.Int(c, v)
	}
	for _, v := range []*uint16{&s.frame, &s.picture, &s.number, &s.addPicture, &s.addNumber} {
		plain.Int(c, v)
	}
	for _, v := range []*uint8{&s.rank, &s.lastTL0, &s.lastTID, &s.tl0, &s.keyIdx, &s.addTL0, &s.addKeyIdx, &s.spatial, &s.target} {
		plain.Int(c, v)
	}
	for _, v := range []*bool{&s.hasPicture, &s.hasNumber, &s.hasTL0, &s.hasKeyIdx} {
		c.Bool(v)
	}
}

// State returns the Selector's checkpoint.
func (s *Selector) State() State {
	st := State{
		Stream:  -1,
		picture: s.lastSent.picture, number: s.lastSent.number, tl0: s.lastSent.tl0, keyIdx: s.lastSent.keyIdx,
		hasPicture: s.hasPictureID, hasNumber: s.hasFrameNumber, hasTL0: s.hasTL0, hasKeyIdx: s.hasKeyIdx,
	}
	if s.sending && !s.missedKeyFrame {
		n := s.current.stamp
		st.Stream, st.rank, st.decodable = s.stream, s.current.rank, s.decodable
		st.frame, st.seen, st.sent = uint16(s.highest), s.seen[0], s.sent[0]
		st.lastTL0, st.lastTID = s.lastTL0, s.lastTemporal
		st.addPicture, st.addNumber, st.addTL0, st.addKeyIdx = n.picture, n.number, n.tl0, n.keyIdx
		st.spatial, st.target = n.spatial, n.target
	}
	return st
}

// Restore makes a new Selector continue from st, and returns the stamp that was in use.
func (s *Selector) Restore(st State) Stamp {
	s.lastSent = sentCounters{picture: st.picture, number: st.number, tl0: st.tl0, keyIdx: st.keyIdx}
	s.hasPictureID, s.hasFrameNumber, s.hasTL0, s.hasKeyIdx = st.hasPicture, st.hasNumber, st.hasTL0, st.hasKeyIdx
	s.stream, s.restored, s.decodable, s.maskSent = st.Stream, st.Stream >= 0, st.decodable, st.target > 0
	s.highest, s.seen, s.sent = int64(st.frame), window{st.seen}, window{st.sent}
	s.lastTL0, s.lastTemporal = st.lastTL0, st.lastTID
	s.current = choice{rank: min(st.rank, 63), stamp: Stamp{
		picture: st.addPicture, number: st.addNumber, tl0: st.addTL0, keyIdx: st.addKeyIdx, spatial: st.spatial, target: st.target,
	}}
	return s.current.stamp
}

// resumeStream handles the first packet after Restore. Every Parser gives a frame the same low
// bits, so they show how far the stream has advanced since the checkpoint.
func (s *Selector) resumeStream(in *Info) {
	s.restored, s.sending, s.missedKeyFrame, s.source, s.epoch = false, true, false, in.source, in.epoch
	ahead := int64(int16(uint16(in.frame-s.highest)<<1)) >> 1 // compare 15 bits, the width of a VP8 or VP9 picture ID
	s.highest = in.frame - ahead
	if ahead <= -64 || ahead >= frameWindow {
		s.highest, s.seen, s.sent = in.frame-1, window{}, window{}
		s.lastTL0, s.lastTemporal = in.tl0, in.Temporal
	}
	s.firstFrame = max(1, s.highest-63)
	s.adoptStructure(in)
	s.current.since, s.current.gen = s.firstFrame, s.gen
	if in.unknown {
		s.decodable = ^uint64(0)
	}
}

// State returns the Parser's checkpoint: the number of layers, the active decode targets, and the
// latest dependency structure if there is one.
func (p *Parser) State() []byte {
	b := []byte{p.layers.Spatial, p.layers.Temporal}
	if ds := p.descriptors; ds != nil && len(ds.last) > 0 {
		b = append(binary.BigEndian.AppendUint32(b, ds.active), ds.last...)
	}
	return b
}

// Restore makes a new Parser continue from the result of State. It ignores malformed input.
func (p *Parser) Restore(state []byte) {
	if len(state) < 2 || state[0] > Top+1 || state[1] > Top+1 {
		return
	}
	p.layers = Layers{Spatial: state[0], Temporal: state[1]}
	if state = state[2:]; len(state) < 4 {
		return
	}
	r := bitReader{b: state[4:]}
	var d descriptor
	if !d.mandatory(&r) || !d.hasStructure {
		return
	}
	ds := new(descriptors)
	st := ds.findUnused()
	size, ok := st.parse(&r)
	if !ok {
		return
	}
	ds.addStructure(st, math.MinInt64, true) // it applies to all frames, because the new Parser numbers them differently
	ds.active, ds.last = binary.BigEndian.Uint32(state)&st.all(), bytes.Clone(r.b)
	p.descriptors, p.source, p.size = ds, sourceDescriptor, size
}
