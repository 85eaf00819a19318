// Package audiotransport is a minimal WebRTC transport to a Sotto server, for clients that send one
// Opus track each and receive audio.
//
// Get an [Endpoint] for each session from [Pool.Open], join with its TransportKey, and pass it the
// server's offers. The endpoints of a meeting share one transport, which once connected consists of a
// UDP socket, a goroutine and two SRTP contexts. It follows ICE restarts and the takeover by a standby
// node. It has no ICE-TCP, TURN, video or data channels.
package audiotransport

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const maxQueuedPackets = 256

// Config has the owner's callbacks. They run on the transport's goroutine, and must not block or call Close.
type Config struct {
	OnState func(wire.MediaState)
	// OnPath reports the server's address on each newly selected candidate pair.
	OnPath func(netip.AddrPort)
	Log    *slog.Logger
}

// Packet is a received RTP packet.
type Packet struct {
	MID       string
	Timestamp uint32
	Payload   []byte
	IsRED     bool // RFC 2198; otherwise Opus
	Arrived   time.Time
}

// Endpoint is the RTP streams of one session. It is safe for concurrent use, except that calls of
// Answer and Close must not overlap.
type Endpoint struct {
	pool      *Pool
	bundle    *bundle
	cfg       Config
	transport atomic.Pointer[transport] // nil before the first offer and after Close
	closed    bool
	answers   int
	reported  status // belongs to the transport's goroutine

	// Guarded by the transport's lock.
	sender     sender
	candidates []netip.AddrPort
	queue      []Packet
}

// TransportKey returns the secret for wire.Join.
func (e *Endpoint) TransportKey() string { return e.bundle.key }

// Answer applies an SDP offer and returns the answer.
func (e *Endpoint) Answer(text string) (string, error) {
	if e.closed {
		return "", net.ErrClosed
	}
	o, err := parseOffer(text)
	if err != nil {
		return "", err
	}
	certificate, err := loadCertificate()
	if err != nil {
		return "", fmt.Errorf("create DTLS certificate: %w", err)
	}
	if e.transport.Load() == nil {
		if err := e.pool.attachEndpoint(e, o); err != nil {
			return "", err
		}
	}
	local, err := e.transport.Load().applyOffer(e, o)
	if err != nil {
		return "", err
	}
	e.answers++
	return o.formatAnswer(e.answers, local, formatFingerprint(certificate.Certificate[0]), e.sender.ssrc), nil
}

// WriteFrame sends a frame. Until the transport is connected, it drops frames without an error.
func (e *Endpoint) WriteFrame(f audioport.OutgoingFrame) error {
	t := e.transport.Load()
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.outbound == nil || t.failed {
		return nil
	}
	return e.sender.sendFrame(t.outbound, f, func(packet []byte) { t.sendDatagram(packet, t.agent.selected) })
}

// TakePackets moves the waiting packets to the end of dst.
func (e *Endpoint) TakePackets(dst []Packet) []Packet {
	if t := e.transport.Load(); t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		dst, e.queue = append(dst, e.queue...), e.queue[:0]
	}
	return dst
}

// DiscardPackets is that of audioport.Session.
func (e *Endpoint) DiscardPackets(before time.Time) (left int, span time.Duration) {
	t := e.transport.Load()
	if t == nil {
		return 0, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	e.queue = slices.DeleteFunc(e.queue, func(p Packet) bool { return p.Arrived.Before(before) })
	if left = len(e.queue); left > 0 {
		span = e.queue[left-1].Arrived.Sub(e.queue[0].Arrived)
	}
	return left, span
}

// Close ends the endpoint, and with the last one its transport. No callback runs after it has returned.
func (e *Endpoint) Close() error {
	if !e.closed {
		e.closed = true
		e.pool.detachEndpoint(e)
	}
	return nil
}

func (e *Endpoint) queuePacket(p Packet) {
	if len(e.queue) == maxQueuedPackets {
		e.queue = slices.Delete(e.queue, 0, maxQueuedPackets/2)
	}
	e.queue = append(e.queue, p)
}

func (e *Endpoint) reportStatus(now status) {
	if now.path != e.reported.path {
		e.cfg.OnPath(now.path)
	}
	if now.state != e.reported.state {
		e.cfg.OnState(now.state)
	}
	e.reported = now
}
