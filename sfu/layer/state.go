package layer

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// State is what another node needs to go on with a leg in the middle of a stream, without a key frame: which stream and which layers of
// it the receiver has, how its packets are changed, and what came last. Of what dependency descriptors say the Parser has to know, too,
// see its State: without it everything is sent until the next key frame.
type State struct {
	Stream int8 // -1: nothing is sent

	rank  uint8  // of the decode target that is sent
	whole uint64 // decode targets that the receiver could have

	frame            uint16 // low bits of the newest frame's number
	seen, sent       uint64 // what became of the last 64
	lastTL0, lastTID uint8

	picture, number, addPicture, addNumber          uint16
	tl0, keyIdx, addTL0, addKeyIdx, spatial, target uint8
	hasPicture, hasNumber, hasTL0, hasKeyIdx        bool
}

// Code describes the state to a Coder.
func (s *State) Code(c *plain.Coder) {
	plain.Int(c, &s.Stream)
	for _, v := range []*uint64{&s.whole, &s.seen, &s.sent} {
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

// State returns the state of now.
func (s *Selector) State() State {
	st := State{
		Stream:  -1,
		picture: s.out.picture, number: s.out.number, tl0: s.out.tl0, keyIdx: s.out.keyIdx,
		hasPicture: s.outPictures, hasNumber: s.outNumbers, hasTL0: s.outTL0, hasKeyIdx: s.outKeys,
	}
	if s.on && !s.lost {
		n := s.now.stamp
		st.Stream, st.rank, st.whole = s.stream, s.now.rank, s.whole
		st.frame, st.seen, st.sent = uint16(s.highest), s.seen[0], s.sent[0]
		st.lastTL0, st.lastTID = s.lastTL0, s.lastLayer
		st.addPicture, st.addNumber, st.addTL0, st.addKeyIdx = n.picture, n.number, n.tl0, n.keyIdx
		st.spatial, st.target = n.spatial, n.target
	}
	return st
}

// Restore makes a new Selector go on from st. It returns how the packets of its stream are changed.
func (s *Selector) Restore(st State) Stamp {
	s.out = last{picture: st.picture, number: st.number, tl0: st.tl0, keyIdx: st.keyIdx}
	s.outPictures, s.outNumbers, s.outTL0, s.outKeys = st.hasPicture, st.hasNumber, st.hasTL0, st.hasKeyIdx
	s.stream, s.resumed, s.whole, s.told = st.Stream, st.Stream >= 0, st.whole, st.target > 0
	s.highest, s.seen, s.sent = int64(st.frame), window{st.seen}, window{st.sent}
	s.lastTL0, s.lastLayer = st.lastTL0, st.lastTID
	s.now = choice{rank: min(st.rank, 63), stamp: Stamp{
		picture: st.addPicture, number: st.addNumber, tl0: st.addTL0, keyIdx: st.addKeyIdx, spatial: st.spatial, target: st.target,
	}}
	return s.now.stamp
}

// resume begins with the first packet that comes after Restore. Every Parser gives a frame a number with the same low bits: by them it is
// known where the stream has got to.
func (s *Selector) resume(in *Info) {
	s.resumed, s.on, s.lost, s.source, s.epoch = false, true, false, in.source, in.epoch
	ahead := int64(int16(uint16(in.frame-s.highest)<<1)) >> 1 // VP8 and VP9 have fifteen
	s.highest = in.frame - ahead
	if ahead <= -64 || ahead >= reach {
		s.highest, s.seen, s.sent = in.frame-1, window{}, window{}
		s.lastTL0, s.lastLayer = in.tl0, in.Temporal
	}
	s.begun = max(1, s.highest-63)
	s.restructure(in)
	s.now.since, s.now.gen = s.begun, s.gen
	if in.unknown {
		s.whole = ^uint64(0)
	}
}

// State returns what another node needs to read the stream in its middle: how many layers it has, which decode targets are active, and the
// last dependency structure, if there is one.
func (p *Parser) State() []byte {
	b := []byte{p.layers.Spatial, p.layers.Temporal}
	if ds := p.descriptors; ds != nil && len(ds.last) > 0 {
		b = append(binary.BigEndian.AppendUint32(b, ds.active), ds.last...)
	}
	return b
}

// Restore makes a new Parser go on from what State has returned. From anything else nothing is learnt.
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
	st := ds.spare()
	size, ok := st.parse(&r)
	if !ok {
		return
	}
	ds.learn(st, math.MinInt64, true) // the numbers begin anew
	ds.active, ds.last = binary.BigEndian.Uint32(state)&st.all(), bytes.Clone(r.b)
	p.descriptors, p.source, p.size = ds, sourceDescriptor, size
}
