package layer

import "math/bits"

// Stamp describes how a packet is rewritten for one leg. It is a small value that stays the same
// for many consecutive packets. The leg stores it with each range of sequence numbers, so that a
// retransmission is rewritten exactly like the original.
type Stamp struct {
	picture uint16 // added to the picture ID
	number  uint16 // added to the dependency descriptor's frame number
	tl0     uint8
	keyIdx  uint8
	spatial uint8 // the highest forwarded spatial layer, whose last packet gets the marker bit
	target  uint8 // the rank of the forwarded decode target plus 1; 0 leaves the active decode targets unchanged
}

// Marker returns the packet's marker bit, which is set on the last forwarded packet of a picture.
func (st Stamp) Marker(in *Info) bool {
	return in.marker || in.End && !in.unknown && in.Spatial == st.spatial
}

// Patch is a reversible change to a few bytes of a payload.
type Patch struct {
	n, at       uint8
	replacement [patchLen]byte
	original    [patchLen]byte
}

const patchLen = 4

// Patch returns the change that rewrites the payload descriptor.
func (st Stamp) Patch(in *Info, payload []byte) Patch {
	var p Patch
	first, end := uint8(0), uint8(0)
	if in.pictureAt > 0 && st.picture != 0 {
		first, end = in.pictureAt, in.pictureAt+pictureLen(in.pictureBits)
	}
	tl0 := in.tl0At > 0 && st.tl0 != 0
	if tl0 {
		first, end = firstOffset(first, in.tl0At), in.tl0At+1
	}
	keyIdx := in.keyAt > 0 && st.keyIdx != 0
	if keyIdx {
		first, end = firstOffset(first, in.keyAt), in.keyAt+1
	}
	if end == 0 || int(end) > len(payload) {
		return p
	}
	p.at, p.n = first, end-first
	copy(p.replacement[:p.n], payload[first:end])
	if in.pictureAt > 0 && st.picture != 0 {
		id := in.pictureID + st.picture
		if in.pictureBits == 15 {
			p.replacement[0], p.replacement[1] = 0x80|byte(id>>8), byte(id)
		} else {
			p.replacement[0] = byte(id) & 0x7f
		}
	}
	if tl0 {
		p.replacement[in.tl0At-first] = in.tl0 + st.tl0
	}
	if keyIdx {
		b := &p.replacement[in.keyAt-first]
		*b = *b&^0x1f | (in.keyIdx+st.keyIdx)&0x1f
	}
	return p
}

func firstOffset(first, at uint8) uint8 {
	if first == 0 {
		return at
	}
	return first
}

// Apply writes the change into the payload for which it was created.
func (p *Patch) Apply(payload []byte) {
	copy(p.original[:p.n], payload[p.at:])
	copy(payload[p.at:], p.replacement[:p.n])
}

// Undo restores the bytes that Apply has overwritten.
func (p *Patch) Undo(payload []byte) { copy(payload[p.at:], p.original[:p.n]) }

// MaxGrowth is the most bytes that rewriting adds to a dependency descriptor.
const MaxGrowth = (flagsBits + maxDecodeTargets + 7) / 8

// AppendDependency appends the rewritten dependency descriptor to dst. It has the leg's frame
// number and, if the receiver does not get all decode targets, a bitmask of those that it gets
// (appendix A.4). The result is at most MaxGrowth bytes longer than the original.
func (st Stamp) AppendDependency(dst []byte, in *Info, dependency []byte) []byte {
	if !in.hasDescriptor || len(dependency) < mandatoryLen {
		return append(dst, dependency...)
	}
	from := len(dst)
	if mask, ok := st.activeMask(in); ok {
		dst = in.appendMasked(dst, dependency, mask)
	} else {
		dst = append(dst, dependency...)
	}
	n := in.number + st.number
	dst[from+1], dst[from+2] = byte(n>>8), byte(n)
	return dst
}

// activeMask returns the active decode targets bitmask to send, and false if the descriptor keeps
// its own.
func (st Stamp) activeMask(in *Info) (uint32, bool) {
	if st.target == 0 || in.st == nil || st.target > in.st.targets {
		return 0, false
	}
	mask := in.activeRaw & in.st.within[st.target-1]
	if mask == 0 { // the forwarded target is not active, so keep the publisher's bitmask
		return 0, false
	}
	return mask, true
}

// appendMasked appends the descriptor b with the given active decode targets bitmask, which follows
// any dependency structure.
func (in *Info) appendMasked(dst, b []byte, mask uint32) []byte {
	from := len(dst)
	n := int(in.st.targets)
	r := bitReader{b: b}
	dst, used := appendBits(dst, 0, r.read(8*mandatoryLen), 8*mandatoryLen)
	if len(b) == mandatoryLen {
		dst, used = appendBits(dst, used, flagActive>>(8-flagsBits), flagsBits)
		dst, _ = appendBits(dst, used, mask, n)
		return dst
	}
	for r.at < int(in.maskAt) {
		k := min(32, int(in.maskAt)-r.at)
		dst, used = appendBits(dst, used, r.read(k), k)
	}
	dst[from+mandatoryLen] |= flagActive
	dst, used = appendBits(dst, used, mask, n)
	if in.hasMask {
		r.read(n)
	}
	for r.at < int(in.descriptorBits) {
		k := min(32, int(in.descriptorBits)-r.at)
		dst, used = appendBits(dst, used, r.read(k), k)
	}
	return dst
}

// highestTarget returns the highest rank in a set of decode targets.
func highestTarget(set uint64) uint8 { return uint8(bits.Len64(set) - 1) }
