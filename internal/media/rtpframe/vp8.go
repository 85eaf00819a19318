package rtpframe

import "github.com/sotto-edge/sotto/internal/media/rtp"

var vp8Format = format{
	newDepacketizer:  func() depacketizer { return new(vp8Depacketizer) },
	newSampleBuilder: func() SampleBuilder { return new(vp8SampleBuilder) },
	locateCiphertext: locateVP8Ciphertext,
}

// vp8Depacketizer joins the payloads without their descriptors (RFC 7741 §4).
type vp8Depacketizer struct {
	buf     []byte
	started bool
}

// startsFrame excludes the later partitions of a frame, which have the S bit too (RFC 7741 §4.2).
func (*vp8Depacketizer) startsFrame(b []byte) bool {
	var d rtp.VP8Descriptor
	return d.Parse(b) && d.StartPartition && d.Partition == 0
}

func (v *vp8Depacketizer) reset() { v.buf, v.started = v.buf[:0], false }

func (v *vp8Depacketizer) add(b []byte) bool {
	var d rtp.VP8Descriptor
	if !d.Parse(b) || !v.started && !v.startsFrame(b) {
		return false
	}
	v.buf, v.started = append(v.buf, b[d.Len:]...), true
	return true
}

func (*vp8Depacketizer) endsFrame(marker bool) bool { return marker }
func (v *vp8Depacketizer) frame() ([]byte, bool)    { return v.buf, true }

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

// vp8SampleBuilder stores a frame as it is.
type vp8SampleBuilder struct{ frame []byte }

func (v *vp8SampleBuilder) Reset() { v.frame = nil }

func (v *vp8SampleBuilder) Add(f *Frame) bool {
	v.frame = f.Data
	return true
}

// Build reads the frame header (RFC 6386 §9.1).
func (v *vp8SampleBuilder) Build() (Sample, bool) {
	b := v.frame
	p := Sample{Data: b}
	if len(b) < 3 {
		p.Implausible = true
		return p, len(b) > 0
	}
	p.Key = b[0]&1 == 0
	first := int(b[0])>>5 | int(b[1])<<3 | int(b[2])<<11
	p.Implausible = 3+first > len(b)
	if p.Key {
		if len(b) < 10 || b[3] != 0x9d || b[4] != 0x01 || b[5] != 0x2a {
			p.Implausible = true
			return p, true
		}
		p.Width = int(b[6]) | int(b[7]&0x3f)<<8
		p.Height = int(b[8]) | int(b[9]&0x3f)<<8
		p.Implausible = p.Implausible || p.Width == 0 || p.Height == 0
	}
	return p, true
}
