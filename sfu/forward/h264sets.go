package forward

import (
	"bytes"
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// The limits keep all cached sets within one packet.
const (
	maxSPSBytes = 384
	maxPPSBytes = 160
	maxPPS      = 4
)

// parameterSets caches the latest SPS of an H.264 stream and its latest PPSs. It does not allocate.
type parameterSets struct {
	sps      [maxSPSBytes]byte
	spsBytes int
	pps      [maxPPS]cachedPPS // oldest first
	ppsCount int
}

type cachedPPS struct {
	id   uint32
	size int
	data [maxPPSBytes]byte
}

func (s *parameterSets) isComplete() bool { return s.spsBytes > 0 && s.ppsCount > 0 }

// store caches u if it is a parameter set, and reports whether that changed the cache.
func (s *parameterSets) store(u rtp.H264Unit) bool {
	switch {
	case len(u.Whole) < 2:
	case u.Type == rtp.H264SPS && len(u.Whole) <= maxSPSBytes && !bytes.Equal(u.Whole, s.sps[:s.spsBytes]):
		s.spsBytes = copy(s.sps[:], u.Whole)
		return true
	case u.Type == rtp.H264PPS && len(u.Whole) <= maxPPSBytes:
		return s.storePPS(u.PPSID(), u.Whole)
	}
	return false
}

func (s *parameterSets) storePPS(id uint32, nal []byte) bool {
	i := 0
	for i < s.ppsCount && s.pps[i].id != id {
		i++
	}
	switch {
	case i == maxPPS:
		i = copy(s.pps[:], s.pps[1:])
	case i == s.ppsCount:
		s.ppsCount++
	case bytes.Equal(nal, s.pps[i].data[:s.pps[i].size]):
		return false
	}
	s.pps[i].id, s.pps[i].size = id, copy(s.pps[i].data[:], nal)
	return true
}

// storePayload caches the parameter sets in an RTP payload.
func (s *parameterSets) storePayload(payload []byte) {
	r := rtp.NewH264Reader(payload)
	for u, ok := r.Next(); ok; u, ok = r.Next() {
		s.store(u)
	}
}

// appendPayload appends the sets as a STAP-A (RFC 6184 §5.7.1).
func (s *parameterSets) appendPayload(b []byte) []byte {
	const highestNRI = 0x60
	b = append(b, highestNRI|rtp.H264STAPA)
	if s.spsBytes > 0 {
		b = append(binary.BigEndian.AppendUint16(b, uint16(s.spsBytes)), s.sps[:s.spsBytes]...)
	}
	for i := range s.ppsCount {
		p := &s.pps[i]
		b = append(binary.BigEndian.AppendUint16(b, uint16(p.size)), p.data[:p.size]...)
	}
	return b
}
