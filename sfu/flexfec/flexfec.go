// Package flexfec generates FlexFEC packets, from which a receiver recovers lost RTP packets
// without retransmission. It uses the format that browsers accept,
// draft-ietf-payload-flexible-fec-scheme-03, not the later RFC 8627.
//
// Start with [Group].
//
// Guarantees:
//   - Any two lost packets of a group, FEC packets included, can be recovered one after the other,
//     each from an FEC packet that is missing only that packet.
//   - Payloads are not inspected, so they may be encrypted end to end.
//   - Nothing allocates.
//
// The package does not send, decode or read a clock, and does not decide when FEC is worthwhile.
package flexfec

import (
	"crypto/subtle"
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// MaxPacket is the longest packet that is protected, in bytes. Parity is some 40 longer, and must pass a path of 1500 sealed and
	// over IPv6.
	MaxPacket = 1350

	headerLen = 20 // with one SSRC and the shortest mask
	span      = 15 // sequence numbers in that mask
	maxSums   = 6  // of which there are as many pairs
)

// pairs says which two sums each packet of a group goes into. No two packets have the same two, so that of two lost ones each is alone
// in a sum. In this order a group that ends early needs the fewest: three for three packets, four for six, five for ten.
var pairs = [span][2]uint8{
	{0, 1},
	{0, 2},
	{1, 2},
	{0, 3},
	{1, 3},
	{2, 3},
	{0, 4},
	{1, 4},
	{2, 4},
	{3, 4},
	{0, 5},
	{1, 5},
	{2, 5},
	{3, 5},
	{4, 5},
}

// Group adds up packets of one stream as they leave. The zero value is empty.
type Group struct {
	n       int    // packets
	base    uint16 // sequence number of the first
	profile uint16 // of its header extensions
	sums    [maxSums]sum
}

// sum is the payload of a parity packet in the making.
type sum struct {
	size int // 0: nothing is in it
	b    [headerLen + MaxPacket - rtp.FixedHeaderLen]byte
}

// Empty says whether nothing was added since the last Drain.
func (g *Group) Empty() bool { return g.n == 0 }

// Full says whether nothing more can be added.
func (g *Group) Full() bool { return g.n == span }

// Add adds a packet as the receiver will have it once it is opened: header is all in front of the payload, which has its padding. No
// sequence number may come twice. It is false, and nothing changes, for a packet that is malformed or longer than MaxPacket, and for
// one that needs another group: this one is full, too far away in its numbers, or of the other form of header extensions.
//
// The last is for libwebrtc, which unlike the draft takes transport-wide numbers and times of sending for zero. Where they lie in the
// same place in all packets, they are all that it restores wrongly, and in a restored packet they mean nothing.
func (g *Group) Add(header, payload []byte) bool {
	var h rtp.Header
	if !h.Parse(header) || len(header)+len(payload) > MaxPacket {
		return false
	}
	if g.Empty() {
		g.base, g.profile = h.SequenceNumber, h.ExtProfile
	}
	if g.Full() || h.SequenceNumber-g.base >= span || h.ExtProfile != g.profile {
		return false
	}
	for _, i := range pairs[g.n] {
		s := &g.sums[i]
		if s.size == 0 {
			s.begin(h.SSRC, g.base)
		}
		s.add(header, payload, h.SequenceNumber-g.base)
	}
	g.n++
	return true
}

// Drain yields the payloads of the group's parity packets, each valid until the next, and leaves the group empty however many are
// taken. Fewer than all are of use, too.
func (g *Group) Drain(yield func(payload []byte) bool) {
	more := true
	for i := range g.sums {
		if s := &g.sums[i]; s.size > 0 {
			more = more && yield(s.b[:s.size])
			clear(s.b[:s.size])
			s.size = 0
		}
	}
	g.n = 0
}

// begin writes what of the FEC header is not summed up.
func (s *sum) begin(ssrc uint32, base uint16) {
	s.b[8] = 1 // SSRCCount
	binary.BigEndian.PutUint32(s.b[12:], ssrc)
	binary.BigEndian.PutUint16(s.b[16:], base)
	s.b[18] = 0x80 // k: no more of the mask follows
}

// add sums up the packet that is so many numbers behind the base.
func (s *sum) add(header, payload []byte, behind uint16) {
	extensions := header[rtp.FixedHeaderLen:]
	length := len(extensions) + len(payload)
	s.b[0] ^= header[0] & 0x3f // R and F stand in the place of the version
	s.b[1] ^= header[1]
	s.b[2] ^= byte(length >> 8)
	s.b[3] ^= byte(length)
	xor(s.b[4:], header[4:8]) // timestamp
	binary.BigEndian.PutUint16(s.b[18:], binary.BigEndian.Uint16(s.b[18:])|0x4000>>behind)
	xor(s.b[headerLen:], extensions)
	xor(s.b[headerLen+len(extensions):], payload)
	s.size = max(s.size, headerLen+length)
}

func xor(dst, src []byte) { subtle.XORBytes(dst, dst, src) }
