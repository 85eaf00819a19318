package layer

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// frameWindow is how many frame numbers back the Selector remembers its decisions. Older packets
	// are dropped. A frame that is further ahead than this, and is not a key frame, is out of range.
	// Either it is left over from before an encoder restart, and accepting it would make all later
	// frames seem too old, or it follows a gap so long that only a key frame can help.
	frameWindow = 256
	// maxKeyFrameJump is how far a key frame's number may jump ahead within one stream. A larger jump,
	// or a jump back by frameWindow or more, means that the encoder has restarted.
	maxKeyFrameJump = 2048
	// firstFrameNumber is the base of unwrapped frame numbers. It leaves space for late frames that
	// precede the first one received.
	firstFrameNumber = 1 << 20
)

const (
	keptStructures   = 3                  // dependency structures that are kept for late and retransmitted packets
	storedStructures = keptStructures + 2 // includes those to which the packets of one batch may refer; see Info
)

// Parser reads the packets of one received stream. The zero Parser is ready.
type Parser struct {
	source  source
	started bool
	epoch   uint32
	highest int64 // the highest frame number so far
	spatial uint8 // the spatial layer of that frame
	ended   bool  // that frame's marker bit has been seen

	descriptors *descriptors // nil until the first dependency structure arrives

	layers   Layers
	size     Size
	sendsSPS bool // H.264: the encoder sends an SPS before each key frame
}

// descriptors holds the state that a stream's dependency descriptors have established.
type descriptors struct {
	storage [storedStructures]*structure // allocated on demand
	n       uint32
	known   [keptStructures]knownStructure // the newest first
	active  uint32                         // the active decode targets, in the descriptor's order
	last    []byte                         // the descriptor that carried the latest structure
}

// knownStructure is a dependency structure and the frame number of the key frame that carried it.
type knownStructure struct {
	st   *structure
	from int64
}

// Layers returns how many layers the stream has, as it last announced or else as observed.
func (p *Parser) Layers() Layers { return p.layers }

// Size is a video resolution.
type Size struct{ Width, Height uint32 }

// Pixels returns the width times the height.
func (s Size) Pixels() uint32 { return s.Width * s.Height }

// Size returns the resolution of the highest spatial layer, from the last key frame that gave it.
// It is zero until then.
func (p *Parser) Size() Size { return p.size }

// Parse reads a received packet, given its dependency descriptor (nil if it has none), its payload
// without padding, and its marker bit. For a malformed packet, the Info marks neither a key frame
// nor a switching point.
func (p *Parser) Parse(c rtp.Codec, dependency, payload []byte, marker bool) Info {
	return p.parse(c, dependency, payload, marker, true, detectKey)
}

// ParseH264 is Parse for a caller that knows whether a key frame starts with the packet.
func (p *Parser) ParseH264(dependency, payload []byte, marker, key bool) Info {
	hint := notKey
	if key {
		hint = isKey
	}
	return p.parse(rtp.H264, dependency, payload, marker, true, hint)
}

// keyHint is what the caller knows about a packet.
type keyHint uint8

const (
	detectKey keyHint = iota
	isKey
	notKey
)

// Peek reads a packet again for a retransmission. It returns the fields that a Stamp needs, and
// does not advance the stream's state.
func (p *Parser) Peek(c rtp.Codec, dependency, payload []byte, marker bool) Info {
	return p.parse(c, dependency, payload, marker, false, detectKey)
}

func (p *Parser) parse(c rtp.Codec, dependency, payload []byte, marker, learn bool, hint keyHint) Info {
	in := Info{marker: marker, End: marker, epoch: p.epoch}
	var number uint16
	width := uint8(0) // the number of bits in number; 0 if the frames are not numbered
	switch rtp.Describe(c).Layers {
	case rtp.LayersFromVP8:
		number, width = in.parseVP8(payload)
	case rtp.LayersFromVP9:
		number, width = in.parseVP9(payload)
	default:
		in.Key = hint == isKey || hint == detectKey && rtp.KeyFrame(c, payload)
		if in.Key && c == rtp.H264 && hint == detectKey { // each IDR slice looks like the start of a key frame, so prefer the SPS
			first := rtp.H264Parameters(payload)
			p.sendsSPS = p.sendsSPS || first
			in.Key = first || !p.sendsSPS
		}
		in.Start = in.Key || p.ended || !p.started
		in.present, in.required, in.active = 1, 1, 1
		if in.Key {
			in.switchable = 1
		}
	}
	if learn && in.Key {
		if w, h := rtp.PictureSize(c, payload); w != 0 {
			p.size = Size{Width: uint32(w), Height: uint32(h)}
		}
	}
	var carried *structure
	if len(dependency) >= mandatoryLen {
		carried = p.parseDescriptor(&in, dependency, learn)
		if in.source == sourceDescriptor {
			number, width = in.number, 16
		}
	}
	if learn {
		if carried != nil {
			p.descriptors.last = append(p.descriptors.last[:0], dependency...)
		}
		p.numberFrame(&in, number, width, carried)
		p.countLayers(&in)
		if in.source == sourceVP9 {
			in.active = ^uint64(0) >> (64 - 8*p.layers.Spatial) // only existing layers are active: a target above them would lack the top layer's frames (the Z bit, RFC 9628 §4.2)
		}
	}
	return in
}

// parseVP8 reads a VP8 payload descriptor. It returns the picture ID and its number of bits.
func (in *Info) parseVP8(payload []byte) (number uint16, width uint8) {
	var d rtp.VP8Descriptor
	in.source = sourceVP8
	if !d.Parse(payload) {
		in.unknown = true
		return 0, 0
	}
	in.Start = d.StartPartition && d.Partition == 0
	in.Key = in.Start && len(payload) > d.Len && payload[d.Len]&0x01 == 0 // the inverse key frame bit (RFC 7741 §4.3)
	in.Temporal = d.TID
	in.layerSync = d.LayerSync && d.TID > 0
	in.Switch = in.Key || in.layerSync
	at := uint8(2)
	if d.PictureIDBits != 0 {
		in.pictureID, in.pictureBits, in.pictureAt, in.contiguousIDs = d.PictureID, d.PictureIDBits, at, true
		at += pictureLen(d.PictureIDBits)
	}
	if d.HasTL0PicIdx {
		in.tl0, in.tl0At = d.TL0PicIdx, at
		at++
	}
	if d.HasKeyIdx {
		in.keyIdx, in.keyAt = d.KeyIdx, at
	}
	return d.PictureID, d.PictureIDBits
}

// For VP9, bit 8s+t is the decode target with spatial layer s and temporal layer t. These masks
// hold the targets with t = 0, and those with s = 0.
const (
	vp9BaseTargets     = uint64(0x0101010101010101)
	vp9TemporalTargets = uint64(0xff)
)

// parseVP9 reads a VP9 payload descriptor. It returns the picture ID and its number of bits.
func (in *Info) parseVP9(payload []byte) (number uint16, width uint8) {
	var d rtp.VP9Descriptor
	in.source = sourceVP9
	if !d.Parse(payload) {
		in.unknown = true
		return 0, 0
	}
	in.Start, in.End = d.StartFrame, d.EndFrame || in.marker
	in.Key = d.StartFrame && !d.InterPicture && d.SID == 0
	in.Spatial, in.Temporal = d.SID, d.TID
	in.switchingUp = d.SwitchingUp
	in.announcedSpatial = d.SpatialLayers

	upper := vp9TemporalTargets << d.TID & vp9TemporalTargets // this temporal layer and all higher ones
	if d.NotReference {
		in.present = upper << (8 * d.SID) // higher spatial layers do not refer to this frame (the Z bit, RFC 9628 §4.2)
	} else {
		in.present = vp9BaseTargets << (8 * d.SID) * upper
	}
	in.required = in.present
	switch {
	case !d.InterPicture && d.SID == 0:
		in.switchable = ^uint64(0)
	case !d.InterPicture && d.InterLayer:
		in.switchable = upper << (8 * d.SID)
	}
	in.Switch = in.switchable != 0 || d.SwitchingUp
	if d.InterLayer && d.SID > 0 {
		in.refer(1)
	}
	if d.InterPicture {
		in.unknownRefs = !d.Flexible
		for _, diff := range d.Differences[:d.NumDifferences] {
			in.refer(8 * uint32(diff))
		}
	}
	if d.PictureIDBits != 0 {
		in.pictureID, in.pictureBits, in.pictureAt = d.PictureID, d.PictureIDBits, 1
	}
	if d.HasLayers && !d.Flexible {
		in.tl0, in.tl0At = d.TL0PicIdx, 2+pictureLen(d.PictureIDBits)
	}
	return d.PictureID, d.PictureIDBits
}

// pictureLen returns the length in bytes of a picture ID with the given number of bits.
func pictureLen(bits uint8) uint8 { return (bits + 1) / 8 }

// parseDescriptor reads a dependency descriptor into in. If learn is set and the descriptor carries
// a dependency structure, it returns that structure. For VP8 and VP9, the payload descriptor
// supplies the layers until a structure has arrived.
func (p *Parser) parseDescriptor(in *Info, b []byte, learn bool) (carried *structure) {
	r := bitReader{b: b}
	var d descriptor
	if !d.mandatory(&r) {
		return nil
	}
	in.number, in.hasDescriptor = d.number, true
	ds := p.descriptors
	var st *structure
	switch {
	case d.hasStructure && learn:
		if ds == nil {
			ds = new(descriptors)
			p.descriptors = ds
		}
		st = ds.findUnused()
		size, ok := st.parse(&r)
		if !d.start || !ok {
			in.markUnknown(&d)
			return nil
		}
		if size != (Size{}) {
			p.size = size
		}
		if known := ds.findEqual(st); known != nil {
			st = known
		}
		carried = st
	case d.hasStructure:
		var tmp structure
		if _, ok := tmp.parse(&r); ok && d.start {
			st = ds.findEqual(&tmp)
		}
	case ds == nil || ds.known[0].st == nil:
		if in.source == sourceNone {
			in.markUnknown(&d)
		}
		return nil
	case p.source == sourceDescriptor:
		st = ds.findForFrame(unwrap(p.highest, d.number, 16))
	}
	saved := *in
	if st == nil || !d.frame(&r, st, in) {
		*in = saved
		in.markUnknown(&d)
		return nil
	}
	in.source, in.unknown = sourceDescriptor, false
	in.Start, in.End = d.start, d.end || in.marker
	in.Key = d.hasStructure
	in.switchingUp, in.layerSync = false, false
	in.Switch = in.switchable != 0
	if !in.hasMask {
		in.activeRaw = ds.active
		if d.hasStructure {
			in.activeRaw = st.all()
		}
	}
	in.active = st.ranked(in.activeRaw & st.all())
	return carried
}

// markUnknown handles a descriptor whose dependency structure is unknown. The frame then counts as
// part of every decode target, and as a switching point of none.
func (in *Info) markUnknown(d *descriptor) {
	in.source, in.unknown, in.unknownRefs = sourceDescriptor, true, true
	in.Start, in.End = d.start, d.end || in.marker
	in.Key, in.Switch, in.switchingUp, in.layerSync = false, false, false, false
	in.Spatial, in.Temporal = 0, 0
	in.present, in.required, in.switchable, in.active = ^uint64(0), 0, 0, 0
	in.nrefs, in.st, in.hasMask = 0, nil, false
}

// findUnused returns storage for a new structure that no current packet refers to.
func (d *descriptors) findUnused() *structure {
	for i := d.n; ; i++ {
		slot := &d.storage[i%storedStructures]
		if *slot == nil {
			*slot = new(structure)
		}
		if !slices.ContainsFunc(d.known[:], func(k knownStructure) bool { return k.st == *slot }) {
			return *slot
		}
	}
}

// findEqual returns the known structure that equals st, or nil.
func (d *descriptors) findEqual(st *structure) *structure {
	if d == nil {
		return nil
	}
	for _, k := range d.known {
		if k.st != nil {
			st.gen = k.st.gen
			if *st == *k.st {
				return k.st
			}
		}
	}
	return nil
}

// addStructure records that st applies from the given frame until the next frame that carries a
// structure. If the stream has restarted, it forgets all other structures.
func (d *descriptors) addStructure(st *structure, frame int64, restarted bool) {
	if !slices.ContainsFunc(d.known[:], func(k knownStructure) bool { return k.st == st }) {
		d.n++
		st.gen = d.n
	}
	if restarted {
		d.known = [keptStructures]knownStructure{{st, frame}}
		return
	}
	for i := range d.known {
		k := &d.known[i]
		switch {
		case k.st == nil || frame >= k.from:
			if k.st != st {
				copy(d.known[i+1:], d.known[i:])
				*k = knownStructure{st, frame}
			}
			return
		case k.st == st: // a late key frame has the same structure as the next one
			k.from = frame
			return
		}
	}
}

// findForFrame returns the structure that applies to a frame, or nil.
func (d *descriptors) findForFrame(frame int64) *structure {
	for _, k := range d.known {
		if k.st != nil && frame >= k.from {
			return k.st
		}
	}
	return nil
}

// unwrap extends a wrapping number of the given bit width to the value nearest to highest.
func unwrap(highest int64, number uint16, width uint8) int64 {
	shift := 16 - width
	return highest + int64(int16((number-uint16(highest))<<shift)>>shift)
}

// numberFrame sets the unwrapped frame number and the epoch of in, and advances the stream's state.
// It detects encoder restarts and out-of-range frames.
func (p *Parser) numberFrame(in *Info, number uint16, width uint8, carried *structure) {
	restarted := !p.started || in.source != p.source && in.Key
	switch {
	case restarted:
		p.source, p.started = in.source, true
	case in.source != p.source:
		in.unknown, in.unknownRefs, in.Key, in.switchable = true, true, false, 0
		in.frame = p.highest
		return
	}
	unit, spatial := int64(1), int64(0)
	if p.source == sourceVP9 { // all spatial layers of a picture have the same picture ID
		unit, spatial = 8, int64(in.Spatial)
	}
	picture := p.highest / unit
	if width > 0 {
		picture = unwrap(picture, number, width)
		frame := picture*unit + spatial
		switch {
		case restarted:
		case in.Key:
			restarted = frame > p.highest+maxKeyFrameJump*unit || frame <= p.highest-frameWindow
		case frame > p.highest+frameWindow:
			in.unknown, in.unknownRefs, in.outOfRange, in.switchable = true, true, true, 0
			in.frame = p.highest - frameWindow
			return
		}
	} else if in.Start && in.Spatial <= p.spatial { // without picture IDs, number the pictures in order of arrival
		picture++
	}
	if restarted {
		// Continue far above the old frame numbers, so that no new frame is mistaken for a late one.
		picture = (p.highest/unit+firstFrameNumber)&^(1<<16-1) + int64(number)
		p.highest, p.ended = picture*unit-1, true
		p.epoch++
	}
	in.frame, in.epoch = picture*unit+spatial, p.epoch
	if carried != nil {
		p.descriptors.addStructure(carried, in.frame, restarted)
	}
	if in.frame > p.highest {
		in.firstInPicture = p.ended || in.Spatial <= p.spatial
		p.highest, p.spatial, p.ended = in.frame, in.Spatial, false
		if in.st != nil && in.st == p.descriptors.known[0].st {
			p.descriptors.active = in.activeRaw
		}
	}
	if in.frame == p.highest && in.marker {
		p.ended = true
	}
}

// countLayers updates the stream's number of layers.
func (p *Parser) countLayers(in *Info) {
	switch {
	case in.unknown:
	case in.st != nil:
		p.layers = Layers{Spatial: in.st.spatial, Temporal: in.st.temporal}
	default:
		if in.announcedSpatial > 0 && in.Key {
			p.layers.Spatial = in.announcedSpatial
		}
		p.layers.Spatial = max(p.layers.Spatial, in.Spatial+1)
		p.layers.Temporal = max(p.layers.Temporal, in.Temporal+1)
	}
}
