package transport

import (
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// AddAudioPayloadType declares that the session sends audio with a payload type. On a slow stream,
// RTP packets with any other are dropped first.
func (s *Session) AddAudioPayloadType(payloadType uint8) { s.audioTypes.Add(payloadType) }

// appendAudioTypes adds the audio payload types to a response that may pass another node's TURN server.
// A client that offers chooses its own types, so it gets them even if its relay is not recognized.
func (p *path) appendAudioTypes(s *Session, response *stun.Builder) {
	isNeeded := s.role.peerOffers || p.relayed && s.audioTypes != tunnel.AudioTypes{}
	if isNeeded && p.addr.Way == udp.Wire && !s.role.publishOnly {
		response.Attr(tunnel.AttrAudioTypes, s.audioTypes[:])
	}
}
