package frame

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

// Packetizers split a frame at start codes, and libwebrtc's depacketizer may rewrite the SPS, so an
// H.264 frame is encrypted whole and travels inside one slice NAL unit. Copies of the parameter
// sets and of the start of the slice header precede it, because depacketizers follow them to find a
// decodable key frame; the receiver discards the copies.

const (
	nalSlice    = 1
	nalIDRSlice = 5
	nalSPS      = 7
	nalPPS      = 8
	stopByte    = 0x80 // a NAL unit must not end with a zero byte
)

var startCode = []byte{0, 0, 0, 1}

// findFirstSlice returns the first slice of an Annex B frame, or nil, and the parameter sets before it.
func findFirstSlice(frame []byte) (slice []byte, parameterSets [][]byte) {
	_, rest, more := bytes.Cut(frame, startCode[1:])
	for more {
		var unit []byte
		unit, rest, more = bytes.Cut(rest, startCode[1:])
		if unit = bytes.TrimRight(unit, "\x00"); len(unit) == 0 {
			continue
		}
		switch unit[0] & 31 {
		case nalSlice, nalIDRSlice:
			return unit, parameterSets
		case nalSPS, nalPPS:
			parameterSets = append(parameterSets, unit)
		}
	}
	return nil, nil
}

// measureSliceStart returns the length of the NAL unit header and the bytes that hold
// first_mb_in_slice, slice_type and pic_parameter_set_id (H.264 §7.3.3); 0 if these do not end
// within four bytes or the slice.
func measureSliceStart(slice []byte) int {
	var start [5]byte
	copy(start[:], slice)
	word, used := binary.BigEndian.Uint32(start[1:]), 0
	for range 3 {
		used += 2*bits.LeadingZeros32(word<<used) + 1
	}
	if n := 1 + (used+7)/8; used <= 32 && n <= len(slice) {
		return n
	}
	return 0
}

// appendEscaped appends a NAL unit with emulation prevention bytes (H.264 §7.4.1).
func appendEscaped(dst, unit []byte) []byte {
	dst = slices.Grow(dst, len(unit))
	zeros := 0
	for _, b := range unit {
		if zeros == 2 && b <= 3 {
			dst, zeros = append(dst, 3), 0
		}
		dst = append(dst, b)
		if zeros++; b != 0 {
			zeros = 0
		}
	}
	return dst
}

func splitH264(frame []byte) (plainFrame, bool) {
	slice, parameterSets := findFirstSlice(frame)
	n := measureSliceStart(slice)
	wrap := func(ciphertext []byte) (out []byte) {
		for _, unit := range parameterSets {
			out = append(append(out, startCode...), unit...)
		}
		return appendEscaped(append(out, startCode...), slices.Concat(slice[:n], ciphertext, []byte{stopByte}))
	}
	return plainFrame{plaintext: frame, wrap: wrap}, n > 0
}

func extractH264(frame []byte) []encryptedUnit {
	slice, _ := findFirstSlice(frame)
	slice, stopped := bytes.CutSuffix(bytes.ReplaceAll(slice, []byte{0, 0, 3}, []byte{0, 0}), []byte{stopByte})
	n := measureSliceStart(slice)
	if !stopped || n == 0 {
		return nil
	}
	return []encryptedUnit{{ciphertext: slice[n:]}}
}
