package frame

import "encoding/binary"

// Packetizers parse and re-frame OBUs, so an AV1 frame is encrypted whole and travels as the
// payload of one OBU_FRAME. A copy of the sequence header precedes it, because packetizers and the
// SFU recognize a key frame by it; the receiver discards the copy.

const (
	obuSequenceHeader = 1
	obuFrame          = 6
	obuHasExtension   = 4
	obuHasSize        = 2
	obuMaxSizeBytes   = 4
)

type obu struct {
	kind      byte
	extension []byte // the byte that holds the layer IDs, or nothing
	payload   []byte
}

// parseOBUs parses the low-overhead bitstream format (AV1 §5.2); nil if it is malformed.
func parseOBUs(b []byte) []obu {
	var obus []obu
	for len(b) > 0 {
		header := b[0]
		o := obu{kind: header >> 3 & 15}
		b = b[1:]
		if header&obuHasExtension != 0 {
			if len(b) == 0 {
				return nil
			}
			o.extension, b = b[:1], b[1:]
		}
		size := uint64(len(b))
		if header&obuHasSize != 0 {
			var n int
			if size, n = binary.Uvarint(b); n <= 0 || n > obuMaxSizeBytes || size > uint64(len(b)-n) {
				return nil
			}
			b = b[n:]
		}
		o.payload, b = b[:size], b[size:]
		obus = append(obus, o)
	}
	return obus
}

func appendOBU(dst []byte, o obu) []byte {
	header := o.kind<<3 | obuHasSize
	if len(o.extension) > 0 {
		header |= obuHasExtension
	}
	dst = append(append(dst, header), o.extension...)
	return append(binary.AppendUvarint(dst, uint64(len(o.payload))), o.payload...)
}

func splitAV1(frame []byte) (plainFrame, bool) {
	obus := parseOBUs(frame)
	wrap := func(ciphertext []byte) (out []byte) {
		for _, o := range obus {
			if o.kind == obuSequenceHeader {
				out = appendOBU(out, o)
				break
			}
		}
		return appendOBU(out, obu{obuFrame, obus[len(obus)-1].extension, ciphertext})
	}
	return plainFrame{plaintext: frame, wrap: wrap}, len(obus) > 0
}

// extractAV1 may return several units, because a depacketizer may join the spatial layers of a
// temporal unit.
func extractAV1(frame []byte) (units []encryptedUnit) {
	for _, o := range parseOBUs(frame) {
		if o.kind == obuFrame {
			units = append(units, encryptedUnit{ciphertext: o.payload})
		}
	}
	return units
}
