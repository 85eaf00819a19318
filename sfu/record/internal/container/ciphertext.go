package container

import (
	"github.com/sotto-edge/sotto/internal/media/bits"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// h264Lookahead covers the start of a slice header, an SFrame header and an authentication tag.
const h264Lookahead = 48

// LocateCiphertext reports whether a frame starts in an RTP payload. If so, it returns the bytes
// from the offset at which package perc/frame puts the SFrame header of an encrypted frame.
func LocateCiphertext(c rtp.Codec, payload []byte) (rest []byte, startsFrame bool) {
	if len(payload) == 0 {
		return nil, false
	}
	switch c {
	case rtp.Opus:
		return payload, true
	case rtp.VP8:
		return locateVP8Ciphertext(payload)
	case rtp.VP9:
		var d rtp.VP9Descriptor
		if !d.Parse(payload) || !d.StartFrame {
			return nil, false
		}
		return payload[d.Len:], true
	case rtp.H264:
		return locateH264Ciphertext(payload)
	case rtp.AV1:
		return locateAV1Ciphertext(payload)
	}
	return nil, true
}

// locateVP8Ciphertext skips the clear bytes: ten of a key frame, one of any other.
func locateVP8Ciphertext(b []byte) ([]byte, bool) {
	var d rtp.VP8Descriptor
	if !d.Parse(b) || !d.StartPartition || d.Partition != 0 || len(b) == d.Len {
		return nil, false
	}
	prefix := 10
	if b[d.Len]&1 != 0 {
		prefix = 1
	}
	return b[min(d.Len+prefix, len(b)):], true
}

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
		if kind := unit[0] >> 3 & 15; kind != obuFrame && kind != obuHeader {
			continue
		}
		body := unit[min(1+int(unit[0]>>2&1), n):] // after the extension byte
		if unit[0]&0x02 != 0 {
			_, used := leb128(body)
			body = body[used:]
		}
		return body, true
	}
	return nil, false
}
