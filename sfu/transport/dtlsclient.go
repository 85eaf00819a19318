package transport

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	connectRetry = 200 * time.Millisecond // after the Handshaker had no capacity
	maxEarly     = 64                     // datagrams
)

// dtlsClient is the state of a session that has yet to complete its handshake in the client role. It
// is not part of a checkpoint, because a session without keys cannot be taken over.
type dtlsClient struct {
	// early is the SRTP that arrived before the keys. The DTLS server finishes first and may send its
	// first key frame at once.
	early []udp.Datagram
}

// SetDTLSClient makes s send the ClientHello as soon as it has selected a path, for a peer that
// offered setup:passive (RFC 4145 §4.1). Call it before the first check can arrive.
func SetDTLSClient(s *Session) { s.role.dtlsClient = new(dtlsClient) }

func needsClientHello(s *Session) bool {
	return s.role.dtlsClient != nil && s.handshake == handshakeNone && s.selected >= 0 && !s.fingerprint.IsZero()
}

// startClientHandshake starts the handshake if it is due.
func startClientHandshake(s *Session) {
	if !needsClientHello(s) {
		return
	}
	if !s.mux.handshake.Connect(s.id, s.fingerprint, s.paths[s.selected].addr.Remote.Addr()) {
		s.mux.counters.HandshakesDeferred++
		return
	}
	s.mux.counters.HandshakesStarted++
	s.handshake = handshakeRunning
}

// holdEarlyMedia keeps a copy of d until the keys are known, and reports whether it did.
func holdEarlyMedia(s *Session, d *udp.Datagram) bool {
	c := s.role.dtlsClient
	if c == nil || s.handshake != handshakeRunning || len(c.early) == maxEarly {
		return false
	}
	c.early = append(c.early, udp.Datagram{Data: slices.Clone(d.Data), Path: d.Path})
	return true
}

// finishClientHandshake processes the media that arrived before the keys.
func finishClientHandshake(s *Session, now mono.Time) {
	c := s.role.dtlsClient
	if c == nil {
		return
	}
	s.role.dtlsClient = nil
	for i := range c.early {
		s.mux.media(&c.early[i], now)
	}
}
