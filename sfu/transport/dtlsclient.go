package transport

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

const (
	connectRetry = 200 * millisecond // after the Handshaker had no capacity
	maxEarly     = 64                // datagrams
)

// ErrNoDTLSClient means that the Handshaker of the Mux is not a ClientHandshaker.
var ErrNoDTLSClient = errors.New("transport: the handshaker cannot take the DTLS client role")

// ClientHandshaker is a Handshaker that can also take the DTLS client role.
type ClientHandshaker interface {
	Handshaker
	// Connect is Start in the client role: it sends the ClientHello. False means that there is no
	// capacity now; the Mux calls it again later.
	Connect(id SessionID, fp Fingerprint, to netip.Addr) bool
}

// dtlsClient is the state of a session that has yet to complete its handshake in the client role. It
// is not part of a checkpoint, because a session without keys cannot be taken over.
type dtlsClient struct {
	handshaker ClientHandshaker
	// early is the SRTP that arrived before the keys. The DTLS server finishes first and may send its
	// first key frame at once.
	early []udp.Datagram
}

// SetDTLSClient makes s send the ClientHello as soon as it has selected a path, for a peer that
// offered setup:passive (RFC 4145 §4.1). Call it before the first check can arrive.
func SetDTLSClient(s *Session) error {
	h, ok := s.mux.handshake.(ClientHandshaker)
	if !ok {
		return ErrNoDTLSClient
	}
	s.role.dtlsClient = &dtlsClient{handshaker: h}
	return nil
}

func needsClientHello(s *Session) bool {
	return s.role.dtlsClient != nil && s.handshake == handshakeNone && s.selected >= 0 && !s.fingerprint.IsZero()
}

// startClientHandshake starts the handshake if it is due.
func startClientHandshake(s *Session) {
	if !needsClientHello(s) {
		return
	}
	if !s.role.dtlsClient.handshaker.Connect(s.id, s.fingerprint, s.paths[s.selected].addr.Remote.Addr()) {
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
func finishClientHandshake(s *Session, now int64) {
	c := s.role.dtlsClient
	if c == nil {
		return
	}
	s.role.dtlsClient = nil
	for i := range c.early {
		s.mux.media(&c.early[i], now)
	}
}
