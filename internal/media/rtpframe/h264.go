package rtpframe

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/sotto-edge/sotto/internal/media/bits"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// NAL unit types (ITU-T H.264 table 7-1, RFC 6184 table 1).
const (
	nalSlice = 1
	nalIDR   = 5
	nalSEI   = 6
	nalSPS   = 7
	nalPPS   = 8
	nalAUD   = 9
	nalSTAPA = 24
	nalFUA   = 28

	nalReserved = 30 // and 31

	maxParameterSet = 1024
	maxPPS          = 16

	// h264Lookahead covers the start of a slice header, an SFrame header and an authentication tag.
	h264Lookahead = 48
)

var h264Format = format{
	newDepacketizer:  func() depacketizer { return new(h264Depacketizer) },
	newSampleBuilder: func() SampleBuilder { return new(h264SampleBuilder) },
	locateCiphertext: locateH264Ciphertext,
}

// h264Depacketizer joins NAL units into an access unit in Annex B format (RFC 6184, packetization
// modes 0 and 1).
type h264Depacketizer struct {
	buf        []byte
	fragmented bool // the last NAL unit in buf continues in the next FU-A
}

// startsFrame accepts only an access unit delimiter or the start of a key frame, because the payload
// format does not mark the first packet of a frame.
func (*h264Depacketizer) startsFrame(b []byte) bool {
	units := rtp.NewH264Reader(b)
	for u, ok := units.Next(); ok; u, ok = units.Next() {
		switch {
		case u.Type == nalSPS || u.Type == nalAUD || u.IsRecoveryPoint():
			return true
		case u.Type == nalIDR || u.Type == nalSlice:
			return u.Type == nalIDR && u.StartsFrame()
		}
	}
	return false
}

func (h *h264Depacketizer) reset() { h.buf, h.fragmented = h.buf[:0], false }

func (h *h264Depacketizer) add(b []byte) bool {
	switch kind := b[0] & 0x1f; {
	case kind == nalFUA:
		return h.addFragment(b)
	case kind == 0 || kind >= nalReserved: // a receiver must ignore them (RFC 6184 §5.4)
		return true
	case h.fragmented || kind > nalSTAPA:
		return false
	case kind == nalSTAPA:
		return h.addAggregate(b[1:])
	}
	h.appendUnit(b)
	return true
}

// addAggregate adds the NAL units of a STAP-A (RFC 6184 §5.7.1). It ignores empty units and a
// trailing byte.
func (h *h264Depacketizer) addAggregate(b []byte) bool {
	for len(b) >= 2 {
		n := int(binary.BigEndian.Uint16(b))
		if b = b[2:]; n > len(b) {
			return false
		}
		if n > 0 {
			h.appendUnit(b[:n])
		}
		b = b[n:]
	}
	return true
}

// addFragment adds an FU-A (RFC 6184 §5.8).
func (h *h264Depacketizer) addFragment(b []byte) bool {
	if len(b) < 2 {
		return false
	}
	start, end := b[1]&0x80 != 0, b[1]&0x40 != 0
	if start == h.fragmented {
		return false
	}
	if start {
		h.appendUnit([]byte{b[0]&0xe0 | b[1]&0x1f})
	}
	h.buf, h.fragmented = append(h.buf, b[2:]...), !end
	return true
}

func (h *h264Depacketizer) appendUnit(b []byte) { h.buf = append(append(h.buf, 0, 0, 0, 1), b...) }

func (*h264Depacketizer) endsFrame(marker bool) bool { return marker }
func (h *h264Depacketizer) frame() ([]byte, bool)    { return h.buf, !h.fragmented }

// locateH264Ciphertext skips the first slice's header up to pic_parameter_set_id (H.264 §7.3.3).
func locateH264Ciphertext(b []byte) ([]byte, bool) {
	units := rtp.NewH264Reader(b)
	for u, ok := units.Next(); ok; u, ok = units.Next() {
		if !u.StartsFrame() {
			continue
		}
		r := bits.Reader{B: bits.Unescape(nil, u.Body, h264Lookahead)}
		for range 3 {
			r.UE()
		}
		return r.B[min((r.Pos+7)/8, len(r.B)):], true
	}
	return nil, false
}

// h264SampleBuilder stores each NAL unit with its length in front (ISO/IEC 14496-15).
type h264SampleBuilder struct {
	buf []byte

	key, slice, implausible bool
	other                   bool     // the access unit has a NAL unit that is not a parameter set, SEI or delimiter
	sps                     []byte   // the latest
	pps                     [][]byte // the latest for each ID, oldest first
	width, height           int      // according to sps
}

func (h *h264SampleBuilder) Reset() {
	h.buf, h.key, h.slice, h.implausible, h.other = h.buf[:0], false, false, false, false
}

func (h *h264SampleBuilder) Add(f *Frame) bool {
	for unit := range bytes.SplitSeq(f.Data, []byte{0, 0, 1}) {
		if unit = bytes.TrimRight(unit, "\x00"); len(unit) > 0 {
			h.buf = append(binary.BigEndian.AppendUint32(h.buf, uint32(len(unit))), unit...)
			h.inspectUnit(unit)
		}
	}
	return true
}

// inspectUnit stores parameter sets, and notes whether a NAL unit makes the sample a key frame.
func (h *h264SampleBuilder) inspectUnit(b []byte) {
	kind := b[0] & 0x1f
	h.other = h.other || kind < nalSEI || kind > nalAUD
	switch kind {
	case nalSEI: // a stream with intra refresh or open GOPs has no later IDR frames
		h.key = h.key || rtp.NewH264Unit(b).IsRecoveryPoint()
	case nalSPS:
		if len(b) > maxParameterSet || bytes.Equal(b, h.sps) {
			return
		}
		w, ht, ok := rtp.SizeSPS(b)
		if !ok {
			h.implausible = true
			return
		}
		h.sps, h.width, h.height = bytes.Clone(b), w, ht
	case nalPPS:
		if len(b) <= maxParameterSet {
			if i := h.findPPS(rtp.NewH264Unit(b).PPSID()); i >= 0 {
				h.pps = slices.Delete(h.pps, i, i+1)
			}
			h.pps = append(h.pps[max(0, len(h.pps)-maxPPS+1):], bytes.Clone(b))
		}
	case nalIDR:
		h.key = true
		fallthrough
	case nalSlice:
		if !h.slice && !h.isPlausibleSlice(b) {
			h.implausible = true
		}
		h.slice = true
	}
}

// isPlausibleSlice checks the first slice header of a frame (ITU-T H.264 §7.3.3). It must start at
// the first macroblock, have a valid slice type, and refer to a PPS that was sent.
func (h *h264SampleBuilder) isPlausibleSlice(b []byte) bool {
	r := bits.Reader{B: bits.Unescape(nil, b[1:], 16)}
	if first := r.UE(); first != 0 {
		return false
	}
	kind, set := r.UE(), r.UE()
	if r.Short || kind > 9 || b[0]&0x1f == nalIDR && kind%5 != 2 && kind%5 != 4 {
		return false
	}
	return len(h.pps) == 0 || h.findPPS(set) >= 0
}

func (h *h264SampleBuilder) findPPS(id uint32) int {
	return slices.IndexFunc(h.pps, func(b []byte) bool { return rtp.NewH264Unit(b).PPSID() == id })
}

func (h *h264SampleBuilder) Build() (Sample, bool) {
	if !h.other && !h.implausible { // some encoders give parameter sets a timestamp or marker of their own
		return Sample{}, true
	}
	if !h.slice {
		return Sample{}, false
	}
	p := Sample{Data: h.buf, Implausible: h.implausible}
	if !h.key {
		return p, true
	}
	if len(h.sps) < 4 || len(h.pps) == 0 {
		return Sample{}, false // it cannot be decoded without parameter sets
	}
	p.Key, p.Width, p.Height = true, h.width, h.height
	// AVCDecoderConfigurationRecord (ISO/IEC 14496-15 §5.3.3.1): lengths of four bytes, one SPS and every PPS.
	p.Private = append([]byte{1}, h.sps[1:4]...)
	p.Private = append(p.Private, 0xff, 0xe1)
	p.Private = binary.BigEndian.AppendUint16(p.Private, uint16(len(h.sps)))
	p.Private = append(p.Private, h.sps...)
	p.Private = append(p.Private, byte(len(h.pps)))
	for _, pps := range h.pps {
		p.Private = binary.BigEndian.AppendUint16(p.Private, uint16(len(pps)))
		p.Private = append(p.Private, pps...)
	}
	return p, true
}
