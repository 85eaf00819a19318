package sframe

import "math/bits"

const maxHeaderLen = 17

// Header is an SFrame header (RFC 9605 §4.3).
type Header struct {
	KID     uint64
	Counter uint64
}

// Append appends the shortest encoding of h to dst.
func (h Header) Append(dst []byte) []byte {
	at := len(dst)
	dst, kid := appendField(append(dst, 0), h.KID)
	dst, counter := appendField(dst, h.Counter)
	dst[at] = kid<<4 | counter
	return dst
}

// ParseHeader returns the header at the start of b and its length.
func ParseHeader(b []byte) (h Header, n int, err error) {
	if len(b) == 0 {
		return Header{}, 0, ErrHeader
	}
	kid, counter := b[0]>>4, b[0]&15
	kidEnd := 1 + fieldLen(kid)
	n = kidEnd + fieldLen(counter)
	if len(b) < n {
		return Header{}, 0, ErrHeader
	}
	return Header{KID: parseField(kid, b[1:kidEnd]), Counter: parseField(counter, b[kidEnd:n])}, n, nil
}

// appendField appends v unless it fits in the config byte, and returns its four bits of that byte.
func appendField(dst []byte, v uint64) (_ []byte, config byte) {
	if v < 8 {
		return dst, byte(v)
	}
	n := (bits.Len64(v) + 7) / 8
	for i := n - 1; i >= 0; i-- {
		dst = append(dst, byte(v>>(8*i)))
	}
	return dst, byte(7 + n)
}

func fieldLen(config byte) int { return max(0, int(config)-7) }

func parseField(config byte, b []byte) (v uint64) {
	if len(b) == 0 {
		return uint64(config)
	}
	for _, c := range b {
		v = v<<8 | uint64(c)
	}
	return v
}
