package container

import (
	"bytes"
	"encoding/binary"
)

// DecryptFunc returns the plaintext of an encoded frame in a new slice. It gets frames as WebRTC
// encoders emit them: one spatial layer of VP9, an H.264 access unit in Annex B format, or AV1 OBUs
// in the low-overhead format.
type DecryptFunc func(frame []byte) (plaintext []byte, ok bool)

func (v *vp8) decrypt(f DecryptFunc) (ok bool) {
	v.buf, ok = f(v.buf)
	return ok
}

func (v *vp9) decrypt(f DecryptFunc) bool {
	var buf []byte
	begins := make([]int, len(v.begins))
	for i := range v.begins {
		plaintext, ok := f(v.frame(i))
		if !ok {
			return false
		}
		begins[i], buf = len(buf), append(buf, plaintext...)
	}
	v.buf, v.begins = buf, begins
	return true
}

func (h *h264) decrypt(f DecryptFunc) bool {
	if h.fua {
		return false
	}
	for b := h.buf; len(b) > 0; { // each length becomes a start code
		n := binary.BigEndian.Uint32(b)
		binary.BigEndian.PutUint32(b, 1)
		b = b[4+n:]
	}
	plaintext, ok := f(h.buf)
	h.reset()
	for unit := range bytes.SplitSeq(plaintext, []byte{0, 0, 1}) {
		if unit = bytes.TrimRight(unit, "\x00"); len(unit) > 0 {
			h.unit(unit)
		}
	}
	return ok
}

func (a *av1) decrypt(f DecryptFunc) bool {
	if a.going {
		return false
	}
	b, ok := f(a.buf)
	a.reset()
	for ok && len(b) > 0 {
		n := len(b) // an OBU without a size field is the last
		if header := 1 + int(b[0]>>2&1); b[0]&0x02 != 0 && header < n {
			size, used := leb128(b[header:])
			n = header + used + int(min(size, uint64(n-header-used)))
		}
		ok, b = a.unit(b[:n]), b[n:]
	}
	return ok
}
