package audiotransport

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const maxDatagramBytes = 1500

var (
	errFailed    = errors.New("the transport has failed")
	errExhausted = errors.New("the transport has no SSRCs left")
)

// status is what a transport reports to its endpoints.
type status struct {
	state wire.MediaState
	path  netip.AddrPort
}

// slot is an m-section on which the server sends. It is zero once its endpoint is closed.
type slot struct {
	endpoint *Endpoint
	mid      string
}

// transport is one ICE, DTLS and SRTP association.
type transport struct {
	identity // of its first offer
	log      *slog.Logger
	conn     *net.UDPConn
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup

	reporting sync.Mutex  // held during callbacks; taken before mu
	endpoints []*Endpoint // changed under both locks

	mu                sync.Mutex
	deadline          time.Time // of reads
	agent             agent
	handshake         *handshake // nil unless it is running
	failed            bool
	reported          status
	inbound, outbound *srtp.Context   // nil until the handshake is complete
	slots             map[uint32]slot // by SSRC
	lastSSRC          uint32          // counts, since a repeated SSRC would repeat SRTP indices
}

func openTransport(o *offer, log *slog.Logger) (*transport, error) {
	conn, err := net.ListenUDP("udp", nil)
	if err != nil {
		return nil, fmt.Errorf("open media socket: %w", err)
	}
	t := &transport{identity: o.identity, log: log, conn: conn, slots: map[uint32]slot{}, lastSSRC: rand.Uint32N(1 << 31)}
	t.agent.send = t.sendDatagram
	t.agent.applyOffer(o, time.Now())
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.running.Go(t.run)
	return t, nil
}

func (t *transport) addEndpoint(e *Endpoint) {
	t.reporting.Lock()
	defer t.reporting.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastSSRC++
	t.endpoints, t.reported, e.sender.ssrc = append(t.endpoints, e), status{}, t.lastSSRC
	e.transport.Store(t)
}

func (t *transport) removeEndpoint(e *Endpoint) {
	t.reporting.Lock()
	defer t.reporting.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	e.transport.Store(nil)
	t.endpoints = slices.DeleteFunc(t.endpoints, func(other *Endpoint) bool { return other == e })
	for ssrc, s := range t.slots {
		if s.endpoint == e {
			t.slots[ssrc] = slot{}
		}
	}
}

// applyOffer returns the ICE credentials for the answer. The offers of different endpoints arrive in
// any order, so the agent checks the latest candidates of each.
func (t *transport) applyOffer(e *Endpoint, o *offer) (*generation, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed {
		return nil, errFailed
	}
	for ssrc, mid := range o.slots {
		if _, known := t.slots[ssrc]; !known && len(t.slots) == maxSSRCs {
			return nil, errExhausted
		}
		t.slots[ssrc] = slot{e, mid}
	}
	e.candidates, e.sender.levelID = slices.Clone(o.candidates), o.levelID
	for _, other := range t.endpoints {
		for _, addr := range other.candidates {
			o.addCandidate(addr)
		}
	}
	now := time.Now()
	t.agent.applyOffer(o, now)
	t.setDeadline(now)
	return t.agent.current, nil
}

func (t *transport) isUnused() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.endpoints) == 0
}

func (t *transport) hasFailed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failed
}

func (t *transport) isSpent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.slots) >= maxBundleSlots
}

// close releases the socket and the keys.
func (t *transport) close() {
	t.cancel()
	_ = t.conn.Close() // nothing is buffered
	t.running.Wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed = true; t.inbound != nil {
		t.inbound.Zero()
		t.outbound.Zero()
	}
}

// run reads the socket until it is closed or the transport fails. The read deadline is its timer.
func (t *transport) run() {
	var current status
	for buffer := make([]byte, maxDatagramBytes); current.state != wire.MediaFailed; {
		n, from, err := t.conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		now := time.Now()
		t.mu.Lock()
		if err == nil && n > 0 {
			t.handleDatagram(buffer[:n], netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), now)
		}
		t.agent.sendChecks(now)
		t.setDeadline(t.agent.nextAt)
		current = status{t.updateState(now), t.agent.selected}
		changed := current != t.reported
		t.reported = current
		t.mu.Unlock()
		if changed {
			t.reportStatus(current)
		}
	}
}

func (t *transport) reportStatus(current status) {
	t.reporting.Lock()
	defer t.reporting.Unlock()
	for _, e := range t.endpoints {
		e.reportStatus(current)
	}
}

func (t *transport) setDeadline(at time.Time) {
	if !at.Equal(t.deadline) {
		t.deadline = at
		_ = t.conn.SetReadDeadline(at) // fails only once the socket is closed
	}
}

func (t *transport) updateState(now time.Time) wire.MediaState {
	switch t.failed = t.failed || now.Sub(t.agent.consentAt) > consentExpiry; {
	case t.failed:
		return wire.MediaFailed
	case t.inbound == nil:
		if t.handshake == nil && t.agent.selected.IsValid() {
			t.startHandshake()
		}
		return wire.MediaConnecting
	case now.Sub(t.agent.heard) > disconnectAfter:
		return wire.MediaDisconnected
	}
	return wire.MediaConnected
}

func (t *transport) startHandshake() {
	h := newHandshake(t.fingerprint, func(datagram []byte) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.sendDatagram(datagram, t.agent.selected)
	})
	t.handshake = h
	t.running.Go(func() {
		out, in, err := h.deriveKeys(t.ctx)
		if err != nil && t.ctx.Err() == nil {
			t.log.Warn("client: DTLS handshake failed", slog.Any("error", err))
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.handshake, t.failed = nil, t.failed || err != nil; err == nil {
			t.outbound, t.inbound = out, in
		}
		t.setDeadline(time.Now())
	})
}

// sendDatagram ignores errors: a candidate may be unreachable, and ICE detects a lasting failure.
func (t *transport) sendDatagram(datagram []byte, to netip.AddrPort) {
	_, _ = t.conn.WriteToUDPAddrPort(datagram, to)
}

// handleDatagram demultiplexes by the first byte (RFC 7983 §7). The transport has no use for RTCP.
func (t *transport) handleDatagram(datagram []byte, from netip.AddrPort, now time.Time) {
	switch first := datagram[0]; {
	case first < 4:
		t.agent.handleMessage(datagram, from, now)
	case first >= 20 && first < 64:
		if t.handshake != nil && (from == t.agent.selected || slices.Contains(t.agent.candidates, from)) {
			_, _ = t.handshake.Write(datagram, nil) // DTLS retransmits what overflows
		}
	case t.inbound != nil && !rtp.IsRTCP(datagram):
		t.handleRTP(datagram, now)
	}
}

// handleRTP takes authentic packets from any address, since a node that takes over sends at once.
func (t *transport) handleRTP(datagram []byte, now time.Time) {
	var h rtp.Header
	if !h.Parse(datagram) {
		return
	}
	packet, _, err := t.inbound.OpenRTP(datagram[:0], datagram, h.HeaderLen)
	if err != nil {
		return
	}
	t.agent.heard = now
	s, padding := t.slots[h.SSRC], rtp.PaddingLen(packet, &h)
	if s.endpoint == nil || padding < 0 || h.HeaderLen+padding >= len(packet) || h.PayloadType != opusPayloadType && h.PayloadType != redPayloadType {
		return
	}
	payload := slices.Clone(packet[h.HeaderLen : len(packet)-padding])
	s.endpoint.queuePacket(Packet{MID: s.mid, Timestamp: h.Timestamp, Payload: payload, IsRED: h.PayloadType == redPayloadType, Arrived: now})
}
