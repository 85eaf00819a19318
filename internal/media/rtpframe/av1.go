package rtpframe

import (
	"bytes"

	"github.com/sotto-edge/sotto/internal/media/bits"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// OBU types (AV1 bitstream specification §6.2.2).
const (
	obuSequence  = 1
	obuDelimiter = 2
	obuHeader    = 3
	obuFrame     = 6
	obuTileList  = 8
	obuPadding   = 15

	obuHasSize = 0x02 // obu_has_size_field in an OBU header

	maxSequence = 1024
)

var av1Format = format{
	newDepacketizer:  func() depacketizer { return new(av1Depacketizer) },
	newSampleBuilder: func() SampleBuilder { return new(av1SampleBuilder) },
	locateCiphertext: locateAV1Ciphertext,
}

// av1Depacketizer joins OBU elements into OBUs with size fields, without temporal delimiters and
// tile lists (https://aomediacodec.github.io/av1-rtp-spec/ §4 and §5).
type av1Depacketizer struct {
	buf        []byte
	part       []byte // the fragments of the current OBU
	fragmented bool   // that OBU continues in the next packet
}

// startsFrame accepts only the start of a key frame, because the payload format does not mark the
// first packet of other frames.
func (*av1Depacketizer) startsFrame(b []byte) bool { return rtp.KeyFrame(rtp.AV1, b) }

func (a *av1Depacketizer) reset() { a.buf, a.part, a.fragmented = a.buf[:0], a.part[:0], false }

func (a *av1Depacketizer) add(b []byte) bool {
	head := b[0]
	z, y, count := head&0x80 != 0, head&0x40 != 0, int(head>>4&3)
	if z != a.fragmented {
		return false
	}
	b = b[1:]
	for i := 1; len(b) > 0; i++ {
		n := len(b)
		if count == 0 || i < count {
			size, used := leb128(b)
			if used == 0 || size > uint64(len(b)-used) {
				return false
			}
			n, b = int(size), b[used:]
		}
		element := b[:n]
		b = b[n:]
		last := len(b) == 0
		if count != 0 && last != (i == count) {
			return false
		}
		a.part = append(a.part, element...)
		if a.fragmented = last && y; a.fragmented {
			return true
		}
		if !a.appendOBU(a.part) {
			return false
		}
		a.part = a.part[:0]
	}
	return true
}

// appendOBU appends a whole OBU. The length of its element overrides any size field that it has.
func (a *av1Depacketizer) appendOBU(b []byte) bool {
	if len(b) == 0 {
		return true
	}
	header, _, rest, ok := cutOBUHeader(b)
	if kind := obuType(b[0]); ok && kind != obuDelimiter && kind != obuTileList {
		a.buf = appendSizedOBU(a.buf, header, rest)
	}
	return ok
}

func (*av1Depacketizer) endsFrame(marker bool) bool { return marker }
func (a *av1Depacketizer) frame() ([]byte, bool)    { return a.buf, !a.fragmented }

func obuType(header byte) byte { return header >> 3 & 15 }

// cutOBUHeader splits b, which is not empty, into an OBU header, the size of the OBU's payload, and
// all that follows the size field (AV1 bitstream specification §5.3). An OBU without a size field
// extends to the end of b.
func cutOBUHeader(b []byte) (header []byte, size uint64, rest []byte, ok bool) {
	n := 1 + int(b[0]>>2&1) // obu_extension_flag
	if n > len(b) {
		return nil, 0, nil, false
	}
	if b[0]&obuHasSize == 0 {
		return b[:n], uint64(len(b) - n), b[n:], true
	}
	size, used := leb128(b[n:])
	return b[:n], size, b[n+used:], used > 0
}

func appendSizedOBU(dst, header, payload []byte) []byte {
	dst = append(append(dst, header[0]|obuHasSize), header[1:]...)
	return append(appendLEB128(dst, uint64(len(payload))), payload...)
}

// locateAV1Ciphertext returns the payload of the first OBU that holds a frame header.
func locateAV1Ciphertext(b []byte) ([]byte, bool) {
	continues, count := b[0]&0x80 != 0, int(b[0]>>4&3)
	b = b[1:]
	for i := 1; len(b) > 0; i++ {
		n := len(b)
		if count == 0 || i < count {
			size, used := leb128(b)
			if used == 0 || size > uint64(len(b)-used) {
				break
			}
			n, b = int(size), b[used:]
		}
		unit := b[:n]
		if b = b[n:]; n == 0 || i == 1 && continues {
			continue
		}
		if kind := obuType(unit[0]); kind != obuFrame && kind != obuHeader {
			continue
		}
		body := unit[min(1+int(unit[0]>>2&1), n):] // after the extension byte
		if unit[0]&obuHasSize != 0 {
			_, used := leb128(body)
			body = body[used:]
		}
		return body, true
	}
	return nil, false
}

// av1SampleBuilder stores a temporal unit as OBUs with size fields, without the temporal delimiter
// and padding (https://aomediacodec.github.io/av1-isobmff/ §2.4).
type av1SampleBuilder struct {
	buf []byte

	key, header, implausible bool

	sequence []byte // the latest sequence header OBU
	info     av1Sequence
}

func (a *av1SampleBuilder) Reset() {
	a.buf, a.key, a.header, a.implausible = a.buf[:0], false, false, false
}

func (a *av1SampleBuilder) Add(f *Frame) bool {
	for b := f.Data; len(b) > 0; {
		header, size, rest, ok := cutOBUHeader(b)
		if !ok || size > uint64(len(rest)) {
			return false
		}
		a.addOBU(header, rest[:size])
		b = rest[size:]
	}
	return true
}

func (a *av1SampleBuilder) addOBU(header, body []byte) {
	const forbiddenAndReserved = 0x81
	kind := obuType(header[0])
	if header[0]&forbiddenAndReserved != 0 || kind == 0 || kind > obuTileList && kind < obuPadding {
		a.implausible = true
	}
	if kind == obuDelimiter || kind == obuTileList || kind == obuPadding {
		return
	}
	from := len(a.buf)
	a.buf = appendSizedOBU(a.buf, header, body)
	switch kind {
	case obuSequence:
		info, ok := parseSequence(body)
		if !ok || len(body) > maxSequence {
			a.implausible = true
			break
		}
		if obu := a.buf[from:]; !bytes.Equal(obu, a.sequence) {
			a.sequence = bytes.Clone(obu)
		}
		a.info, a.header = info, true
	case obuHeader, obuFrame:
		// show_existing_frame 0, frame_type KEY_FRAME (AV1 bitstream specification §5.9.2)
		if len(body) > 0 && body[0]>>5 == 0 && a.header {
			a.key = true
		}
	}
}

func (a *av1SampleBuilder) Build() (Sample, bool) {
	if len(a.buf) == 0 {
		return Sample{}, false
	}
	p := Sample{Data: a.buf, Key: a.key, Implausible: a.implausible}
	if a.key {
		s := &a.info
		p.Width, p.Height = s.width, s.height
		// AV1CodecConfigurationRecord (https://aomediacodec.github.io/av1-isobmff/ §2.3.3)
		p.Private = append([]byte{0x81, s.profile<<5 | s.level, s.format, 0}, a.sequence...)
	}
	return p, true
}

type av1Sequence struct {
	width, height  int
	profile, level byte
	format         byte // tier, bit depth and chroma as the configuration record has them
}

// parseSequence reads a sequence header OBU (AV1 bitstream specification §5.5).
func parseSequence(b []byte) (s av1Sequence, ok bool) {
	r := bits.Reader{B: b}
	s.profile = byte(r.U(3))
	r.U(1)
	reduced := r.Flag()
	var tier uint32
	if reduced {
		s.level = byte(r.U(5))
	} else {
		tier = s.operatingPoints(&r)
	}
	wn, hn := int(r.U(4))+1, int(r.U(4))+1
	s.width, s.height = int(r.U(wn))+1, int(r.U(hn))+1
	if !reduced && r.Flag() { // frame ids
		r.U(7)
	}
	r.U(3) // use_128x128_superblock, enable_filter_intra, enable_intra_edge_filter
	if !reduced {
		r.U(4) // interintra, masked compound, warped motion, dual filter
		order := r.Flag()
		if order {
			r.U(2)
		}
		screen := uint32(2)
		if !r.Flag() { // seq_choose_screen_content_tools
			screen = r.U(1)
		}
		if screen > 0 && !r.Flag() { // seq_choose_integer_mv
			r.U(1)
		}
		if order {
			r.U(3)
		}
	}
	r.U(3) // superres, cdef, restoration
	s.color(&r, tier)
	return s, !r.Short && s.profile <= 2
}

// operatingPoints reads what stands between the profile and the size and returns the tier of the first point.
func (s *av1Sequence) operatingPoints(r *bits.Reader) (tier uint32) {
	model, delay := false, 0
	if r.Flag() { // timing info
		r.U(32)
		r.U(32)
		if r.Flag() {
			r.UE()
		}
		if model = r.Flag(); model {
			delay = int(r.U(5)) + 1
			r.U(32)
			r.U(10)
		}
	}
	display := r.Flag()
	points := int(r.U(5)) + 1
	for i := range points {
		r.U(12)
		level := byte(r.U(5))
		t := uint32(0)
		if level > 7 {
			t = r.U(1)
		}
		if model && r.Flag() {
			r.U(delay)
			r.U(delay)
			r.U(1)
		}
		if display && r.Flag() {
			r.U(4)
		}
		if i == 0 {
			s.level, tier = level, t
		}
	}
	return tier
}

// color reads the color configuration (AV1 bitstream specification §5.5.2).
func (s *av1Sequence) color(r *bits.Reader, tier uint32) {
	high, twelve, mono := r.U(1), uint32(0), uint32(0)
	if s.profile == 2 && high != 0 {
		twelve = r.U(1)
	}
	if s.profile != 1 {
		mono = r.U(1)
	}
	var primaries, transfer, matrix uint32 = 2, 2, 2
	if r.Flag() {
		primaries, transfer, matrix = r.U(8), r.U(8), r.U(8)
	}
	x, y, position := uint32(1), uint32(1), uint32(0)
	switch {
	case mono != 0:
		r.U(1)
	case primaries == 1 && transfer == 13 && matrix == 0: // sRGB
		x, y = 0, 0
	default:
		r.U(1)
		switch {
		case s.profile == 1:
			x, y = 0, 0
		case s.profile == 2 && twelve != 0:
			if x = r.U(1); x != 0 {
				y = r.U(1)
			} else {
				y = 0
			}
		case s.profile == 2:
			y = 0
		}
		if x != 0 && y != 0 {
			position = r.U(2)
		}
	}
	s.format = byte(tier<<7 | high<<6 | twelve<<5 | mono<<4 | x<<3 | y<<2 | position)
}

// leb128 reads a variable-length number (AV1 bitstream specification §4.10.5); used is 0 when it is cut off or too large.
func leb128(b []byte) (v uint64, used int) {
	for i := 0; i < len(b) && i < 5; i++ {
		v |= uint64(b[i]&0x7f) << (7 * i)
		if b[i]&0x80 == 0 {
			return v, i + 1
		}
	}
	return 0, 0
}

func appendLEB128(dst []byte, v uint64) []byte {
	for ; v >= 0x80; v >>= 7 {
		dst = append(dst, byte(v)|0x80)
	}
	return append(dst, byte(v))
}
