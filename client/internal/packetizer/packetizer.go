// Package packetizer splits the encoded frames that a client sends into RTP packets.
//
// Call [New] for each layer of a track.
package packetizer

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

var payloaders = map[irtp.Codec]func() rtp.Payloader{
	irtp.Opus: func() rtp.Payloader { return &codecs.OpusPayloader{} },
	irtp.VP8:  func() rtp.Payloader { return &codecs.VP8Payloader{EnablePictureID: true} },
	irtp.VP9:  func() rtp.Payloader { return &codecs.VP9Payloader{} },
	irtp.H264: func() rtp.Payloader { return &h264Payloader{} },
	irtp.AV1:  func() rtp.Payloader { return &codecs.AV1Payloader{} },
}

// Supports reports whether frames of a codec can be packetized.
func Supports(c irtp.Codec) bool { return payloaders[c] != nil }

// New returns a Packetizer for a supported codec, with a random first sequence number and timestamp.
// The packets have no SSRC or payload type, and leave room for overhead bytes more.
func New(c irtp.Codec, overhead uint16) *Packetizer {
	return &Packetizer{rtp.NewPacketizer(mtu-overhead, 0, 0, payloaders[c](), rtp.NewRandomSequencer(), c.ClockRate()), c == irtp.VP9}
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
