package rtpframe

import (
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/media/bits"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const maxVP9Frames = 8 // in one superframe

var vp9Format = format{
	newDepacketizer:  func() depacketizer { return new(vp9Depacketizer) },
	newSampleBuilder: func() SampleBuilder { return new(vp9SampleBuilder) },
	locateCiphertext: locateVP9Ciphertext,
}

// vp9Depacketizer joins the payloads of one spatial layer, from the B bit to the E bit (RFC 9628 §4.2).
type vp9Depacketizer struct {
	buf            []byte
	started, ended bool
}

func (*vp9Depacketizer) startsFrame(b []byte) bool {
	var d rtp.VP9Descriptor
	return d.Parse(b) && d.StartFrame
}

func (v *vp9Depacketizer) reset() { v.buf, v.started, v.ended = v.buf[:0], false, false }

func (v *vp9Depacketizer) add(b []byte) bool {
	var d rtp.VP9Descriptor
	if !d.Parse(b) || d.StartFrame == v.started {
		return false
	}
	v.buf, v.started, v.ended = append(v.buf, b[d.Len:]...), true, d.EndFrame
	return true
}

func (v *vp9Depacketizer) endsFrame(marker bool) bool { return v.ended || marker }
func (v *vp9Depacketizer) frame() ([]byte, bool)      { return v.buf, v.ended }

// locateVP9Ciphertext skips the payload descriptor: the whole frame is encrypted.
func locateVP9Ciphertext(b []byte) ([]byte, bool) {
	var d rtp.VP9Descriptor
	if !d.Parse(b) || !d.StartFrame {
		return nil, false
	}
	return b[d.Len:], true
}

// vp9SampleBuilder stores the spatial layers of a picture as one superframe (VP9 bitstream
// specification, annex B). Encoders mark every layer as shown, and only libvpx knows to show just
// the last. The builder therefore hides the others, as the specification requires.
type vp9SampleBuilder struct {
	frames [][]byte // lowest layer first
	key    bool     // according to the payload descriptor of the first

	super []byte     // the superframe
	slots [8]vp9Size // the sizes of the reference frames
}

func (v *vp9SampleBuilder) Reset() { v.frames = v.frames[:0] }

func (v *vp9SampleBuilder) Add(f *Frame) bool {
	if len(f.Data) == 0 || len(v.frames) == maxVP9Frames {
		return false
	}
	if len(v.frames) == 0 {
		v.key = f.KeyFrame
	}
	v.frames = append(v.frames, f.Data)
	return true
}

func (v *vp9SampleBuilder) Build() (Sample, bool) {
	if len(v.frames) == 0 {
		return Sample{}, false
	}
	h, ok := parseVP9(v.frames[0], &v.slots)
	p := Sample{Data: v.frames[0], Key: v.key, Implausible: !ok || h.key != v.key}
	if p.Implausible {
		return p, true
	}
	size := h.size
	if n := len(v.frames); n > 1 {
		marker := byte(0xc0 | 3<<3 | (n - 1)) // sizes of four bytes
		index := [2 + 4*maxVP9Frames]byte{marker}
		v.super = v.super[:0]
		for i := range n {
			from := len(v.super)
			if i+1 == n {
				v.super = append(v.super, v.frames[i]...)
			} else {
				next, _ := parseVP9(v.frames[i+1], &v.slots)
				if next.size != (vp9Size{}) {
					size = next.size
				}
				v.super = h.hide(v.super, v.frames[i], next)
				h = next
			}
			binary.LittleEndian.PutUint32(index[1+4*i:], uint32(len(v.super)-from))
		}
		index[1+4*n] = marker
		v.super = append(v.super, index[:2+4*n]...)
		p.Data = v.super
	}
	if v.key {
		p.Width, p.Height = size.width, size.height
	}
	return p, true
}

type vp9Size struct{ width, height int }

// vp9Header is what is needed of an uncompressed header.
type vp9Header struct {
	key, intra bool // intra: it refers to nothing, as a key frame does
	shown      bool
	resilient  bool
	size       vp9Size
	flags      int // where show_frame is, in bits
	end        int // of the header, in bits; 0: not found
}

// hide appends a frame that is not shown, unless it already is not, or the next one would be decoded in another way: if it has the same
// size, it may take motion vectors from the one before, and only if that is shown (§7.2).
func (h vp9Header) hide(dst, frame []byte, next vp9Header) []byte {
	if !h.shown || h.end == 0 || next.end == 0 || next.size == h.size && !next.resilient && !next.intra && !h.intra {
		return append(dst, frame...)
	}
	// What is not shown and no key frame says whether it is intra_only, behind error_resilient_mode.
	more := h.flags + 2
	end := h.end
	if h.key {
		more = -1
	} else {
		end++
	}
	r := bits.Reader{B: frame}
	var b byte
	for i := range (end + 7) &^ 7 {
		b <<= 1
		if i != more && i < end {
			if bit := byte(r.U(1)); i != h.flags {
				b |= bit
			}
		}
		if i&7 == 7 {
			dst = append(dst, b)
		}
	}
	return append(dst, frame[(h.end+7)/8:]...)
}

// parseVP9 reads the uncompressed header (VP9 bitstream specification §6.2). It takes the sizes of the frames that are referred to from
// slots, and enters there what the frame leaves. It is false if no encoder writes such.
func parseVP9(b []byte, slots *[8]vp9Size) (vp9Header, bool) {
	r := &bits.Reader{B: b}
	if r.U(2) != 2 { // frame_marker
		return vp9Header{}, false
	}
	profile := r.U(1) | r.U(1)<<1
	if profile == 3 && r.Flag() { // reserved
		return vp9Header{}, false
	}
	if r.Flag() { // show_existing_frame
		r.U(3)
		return vp9Header{}, !r.Short
	}
	h := vp9Header{key: !r.Flag(), flags: r.Pos}
	h.shown, h.resilient = r.Flag(), r.Flag()
	h.intra = h.key || !h.shown && r.Flag()
	if !h.key && !h.resilient {
		r.U(2) // reset_frame_context
	}
	if h.intra {
		if r.U(24) != 0x498342 || (h.key || profile > 0) && !skipColor(r, profile) {
			return h, false
		}
	}
	refresh := uint32(0xff)
	if !h.key {
		refresh = r.U(8)
	}
	if h.intra {
		h.size = readSize(r)
	} else {
		h.size = referredSize(r, slots)
	}
	if r.Flag() { // render_size
		r.U(32)
	}
	if r.Short {
		return h, false
	}
	if !h.intra {
		r.U(1)         // allow_high_precision_mv
		if !r.Flag() { // is_filter_switchable
			r.U(2)
		}
	}
	for i := range slots {
		if refresh>>i&1 != 0 {
			slots[i] = h.size
		}
	}
	if !h.resilient {
		r.U(2) // refresh_frame_context, frame_parallel_decoding_mode
	}
	r.U(2) // frame_context_idx
	skipFilter(r)
	skipSegments(r)
	skipTiles(r, h.size.width)
	if r.U(16) != 0 && !r.Short && h.size.width != 0 { // header_size_in_bytes, of the compressed one
		h.end = r.Pos
	}
	return h, true
}

// skipColor reads color_config.
func skipColor(r *bits.Reader, profile uint32) bool {
	if profile >= 2 {
		r.U(1) // bit depth
	}
	if r.U(3) != 7 { // color_space, but RGB
		r.U(1)
		if profile&1 != 0 {
			r.U(3)
		}
		return true
	}
	r.U(int(profile & 1))
	return profile&1 != 0 // RGB is of the odd profiles only
}

func readSize(r *bits.Reader) vp9Size { return vp9Size{int(r.U(16)) + 1, int(r.U(16)) + 1} }

// referredSize reads which frames are referred to, and the size, which may be that of one of them.
func referredSize(r *bits.Reader, slots *[8]vp9Size) vp9Size {
	var refs [3]uint32
	for i := range refs {
		refs[i] = r.U(3)
		r.U(1) // ref_frame_sign_bias
	}
	for _, ref := range refs {
		if r.Flag() { // found_ref
			return slots[ref]
		}
	}
	return readSize(r)
}

// skipFilter reads loop_filter_params and quantization_params.
func skipFilter(r *bits.Reader) {
	r.U(6 + 3) // loop_filter_level, loop_filter_sharpness
	deltas := r.Flag()
	if deltas && r.Flag() { // loop_filter_delta_update
		for range 4 + 2 {
			skipIf(r, 7)
		}
	}
	r.U(8) // base_q_idx
	for range 3 {
		skipIf(r, 5)
	}
}

// skipSegments reads segmentation_params.
func skipSegments(r *bits.Reader) {
	if !r.Flag() {
		return
	}
	if r.Flag() { // segmentation_update_map
		for range 7 {
			skipIf(r, 8)
		}
		if r.Flag() { // segmentation_temporal_update
			for range 3 {
				skipIf(r, 8)
			}
		}
	}
	if r.Flag() { // segmentation_update_data
		r.U(1)
		for range 8 {
			for _, n := range [4]int{8 + 1, 6 + 1, 2, 0} {
				skipIf(r, n)
			}
		}
	}
}

// skipTiles reads tile_info, which is as long as the frame is wide.
func skipTiles(r *bits.Reader, width int) {
	blocks := (width + 63) / 64
	least, most := 0, 0
	for 64<<least < blocks {
		least++
	}
	for blocks>>(most+1) >= 4 {
		most++
	}
	for ; least < most && r.Flag(); least++ {
	}
	if r.Flag() { // tile_rows_log2
		r.U(1)
	}
}

// skipIf reads a flag and, if it is set, n bits.
func skipIf(r *bits.Reader, n int) {
	if r.Flag() {
		r.U(n)
	}
}
