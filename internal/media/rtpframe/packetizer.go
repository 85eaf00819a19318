package rtpframe

import (
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
)

// mtu leaves room for header extensions and SRTP below 1200 bytes.
const mtu = 1150

// A Packetizer numbers and fragments the frames of one layer.
type Packetizer struct {
	inner rtp.Packetizer
	vp9   bool
}

// NewPacketizer returns a Packetizer with a random first sequence number and timestamp. The packets
// have no SSRC or payload type, and leave room for overhead bytes more.
func NewPacketizer(payloader rtp.Payloader, clockRate uint32, overhead uint16) *Packetizer {
	_, vp9 := payloader.(*codecs.VP9Payloader)
	return &Packetizer{rtp.NewPacketizer(mtu-overhead, 0, 0, payloader, rtp.NewRandomSequencer(), clockRate), vp9}
}

// Packetize returns the packets of sent, which is the frame plain or its encryption, and advances
// the timestamp. If sent is empty it does only the latter.
func (p *Packetizer) Packetize(plain, sent []byte, samples uint32) []*rtp.Packet {
	if len(sent) == 0 {
		p.inner.SkipSamples(samples)
		return nil
	}
	if !p.vp9 {
		return p.inner.Packetize(sent, samples)
	}
	// The VP9 payload descriptor derives from the frame header, which encryption hides. So the
	// plaintext is fragmented at the length of the ciphertext, and then overwritten with it.
	standIn := make([]byte, len(sent))
	copy(standIn, plain)
	packets := p.inner.Packetize(standIn, samples)
	for _, packet := range packets {
		var descriptor irtp.VP9Descriptor
		if !descriptor.Parse(packet.Payload) {
			return nil
		}
		sent = sent[copy(packet.Payload[descriptor.Len:], sent):]
	}
	return packets
}
