package tunnel

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// AttrAudioTypes is a comprehension-optional STUN attribute (RFC 8489 §14) of Sotto's own. In a
// response to a connectivity check, it gives a session's AudioTypes to the TURN server of another node.
const AttrAudioTypes stun.AttrType = 0xc5a0

// AudioTypes is the set of RTP payload types that carry a session's audio, with one bit for each. It
// decides what every queue on the way to the client treats as video. A payload type has one meaning
// in a BUNDLE group (RFC 8843 §9.1.1).
type AudioTypes [16]byte

// Add adds a payload type.
func (t *AudioTypes) Add(payloadType uint8) { t[payloadType&0x7f/8] |= 1 << (payloadType % 8) }

// IsVideo reports whether a datagram is an RTP packet with any other payload type.
func (t *AudioTypes) IsVideo(b []byte) bool {
	if len(b) < rtp.FixedHeaderLen || udp.Classify(b) != udp.KindRTP || rtp.IsRTCP(b) {
		return false
	}
	return t[b[1]&0x7f/8]&(1<<(b[1]%8)) == 0
}

// ParseAudioTypes returns the AttrAudioTypes of a datagram, if it is a Binding success response with one.
func ParseAudioTypes(b []byte) (t AudioTypes, ok bool) {
	var m stun.Message
	if udp.Classify(b) != udp.KindSTUN || m.Parse(b) != nil || m.Type != stun.BindingSuccess {
		return t, false
	}
	value, _ := m.Attr(AttrAudioTypes)
	if len(value) != len(t) {
		return t, false
	}
	return AudioTypes(value), true
}
