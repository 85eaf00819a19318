package rtp

import (
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/media/bits"
)

// NAL unit types (ITU-T H.264 table 7-1, RFC 6184 §5.2).
const (
	H264Slice = 1
	H264IDR   = nalIDR
	H264SEI   = 6
	H264SPS   = nalSPS
	H264PPS   = 8
	H264STAPA = nalSTAPA
)

// H264Unit is a NAL unit, or the first fragment of one.
type H264Unit struct {
	Type  uint8
	Body  []byte // after the header
	Whole []byte // with the header; nil for a fragment
}

// NewH264Unit describes a complete NAL unit, which must not be empty.
func NewH264Unit(nal []byte) H264Unit {
	return H264Unit{Type: nal[0] & maskNAL, Body: nal[1:], Whole: nal}
}

// H264Reader iterates over the NAL units that start in one RTP payload (RFC 6184 §5.6, §5.7.1, §5.8).
type H264Reader struct {
	rest       []byte
	aggregated bool
}

// NewH264Reader reads a payload without padding.
func NewH264Reader(payload []byte) H264Reader {
	if len(payload) > 0 && payload[0]&maskNAL == nalSTAPA {
		return H264Reader{rest: payload[1:], aggregated: true}
	}
	return H264Reader{rest: payload}
}

// Next returns the next unit. It returns false at the end and at malformed input.
func (r *H264Reader) Next() (H264Unit, bool) {
	b := r.rest
	r.rest = nil
	switch {
	case len(b) == 0:
	case r.aggregated:
		if len(b) < 3 {
			break
		}
		if n := int(binary.BigEndian.Uint16(b)); n > 0 && n <= len(b)-2 {
			r.rest = b[2+n:]
			return NewH264Unit(b[2 : 2+n]), true
		}
	case b[0]&maskNAL != nalFUA:
		return NewH264Unit(b), true
	case len(b) > 2 && b[1]&0x80 != 0:
		return H264Unit{Type: b[1] & maskNAL, Body: b[2:]}, true
	}
	return H264Unit{}, false
}

// StartsFrame reports whether u is a slice whose first_mb_in_slice is 0 (ITU-T H.264 §7.3.3).
func (u H264Unit) StartsFrame() bool {
	return (u.Type == H264Slice || u.Type == H264IDR) && len(u.Body) > 0 && u.Body[0]&0x80 != 0
}

// StartsBFrame reports whether u starts a frame with a B slice (ITU-T H.264 table 7-6).
func (u H264Unit) StartsBFrame() bool {
	if !u.StartsFrame() {
		return false
	}
	r := bits.Reader{B: u.Body, Pos: 1}
	kind := r.UE()
	return !r.Short && (kind == 1 || kind == 6)
}

// PPSID returns the id of a picture parameter set (ITU-T H.264 §7.3.2.2).
func (u H264Unit) PPSID() uint32 {
	r := bits.Reader{B: u.Body}
	return r.UE()
}

// IsRecoveryPoint reports whether the first 256 bytes of u have a recovery point SEI message, from which a decoder can start without an
// IDR frame (ITU-T H.264 §7.3.2.3.1, §D.2.8).
func (u H264Unit) IsRecoveryPoint() bool {
	const recoveryPoint = 6
	if u.Type != H264SEI {
		return false
	}
	var buffer [256]byte
	b := bits.Unescape(buffer[:0], u.Body, len(buffer))
	for {
		var kind, size int
		kind, b = readSEIValue(b)
		if size, b = readSEIValue(b); size > len(b) || len(b) == 0 {
			return false
		}
		if kind == recoveryPoint {
			return true
		}
		b = b[size:]
	}
}

// readSEIValue reads the type or the size of an SEI message. The rest is empty if b is truncated.
func readSEIValue(b []byte) (value int, rest []byte) {
	for i, x := range b {
		if value += int(x); x != 0xff {
			return value, b[i+1:]
		}
	}
	return value, nil
}
