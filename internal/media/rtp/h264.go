package rtp

import "encoding/binary"

// NAL unit types (RFC 6184 §5.2, ITU-T H.264 table 7-1).
const (
	nalIDR   = 5
	nalSPS   = 7
	nalSTAPA = 24
	nalFUA   = 28
	maskNAL  = 0x1f
)

// keyFrameH264: the payload holds, or starts, a sequence parameter set or an IDR slice. A later IDR slice of the same picture looks the
// same, so ask when waiting for a start, not to count frames.
func keyFrameH264(b []byte) bool { return holdsNAL(b, nalIDR) || holdsNAL(b, nalSPS) }

// H264Parameters says whether the payload holds, or starts, a sequence parameter set. Encoders that send any put it in front of each key
// frame, in the same picture.
func H264Parameters(payload []byte) bool { return holdsNAL(payload, nalSPS) }

// holdsNAL says whether a payload holds, or starts, a NAL unit of a type (RFC 6184 §5.6, §5.7.1, §5.8). Only the units' headers are read.
func holdsNAL(b []byte, want byte) bool {
	if len(b) < 1 {
		return false
	}
	switch t := b[0] & maskNAL; t {
	case nalSTAPA:
		for b = b[1:]; len(b) >= 3; {
			n := int(binary.BigEndian.Uint16(b))
			if n == 0 || n > len(b)-2 {
				return false
			}
			if b[2]&maskNAL == want {
				return true
			}
			b = b[2+n:]
		}
		return false
	case nalFUA:
		return len(b) >= 2 && b[1]&0x80 != 0 && b[1]&maskNAL == want // S: the first fragment
	default:
		return t == want
	}
}

// sizeH264 reads the first sequence parameter set that the payload holds as a whole (RFC 6184 §5.6, §5.7.1).
func sizeH264(b []byte) (width, height uint16) {
	if len(b) > 0 && b[0]&maskNAL == nalSTAPA {
		for b = b[1:]; len(b) >= 3; {
			n := int(binary.BigEndian.Uint16(b))
			if n == 0 || n > len(b)-2 {
				return 0, 0
			}
			if b[2]&maskNAL == nalSPS {
				b = b[2 : 2+n]
				break
			}
			b = b[2+n:]
		}
	}
	if len(b) == 0 || b[0]&(maskNAL|0x80) != nalSPS {
		return 0, 0
	}
	w, h, ok := SizeSPS(b)
	if !ok || w > maxSide || h > maxSide {
		return 0, 0
	}
	return uint16(w), uint16(h)
}
