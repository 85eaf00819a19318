package transport

import (
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// kernelFlow is the state of a path whose RTP packets may leave through the kernel's fan-out program.
type kernelFlow struct {
	udp.Flow
	// probeID identifies a connectivity check that is only ever sent through the program, so that its
	// response proves that the program's packets arrive.
	probeID stun.TxID
}

// openFlow reports whether the path has a flow, which it creates if the path can have one.
func (p *path) openFlow(m *Mux) bool {
	if p.flow == nil && m.fanOut != nil && p.addr.Way == udp.Wire && p.addr.Local.IsValid() {
		p.flow = new(kernelFlow)
	}
	return p.flow != nil
}

// reserveRTP returns n bytes of the output that will probably send the path's next RTP packet.
// A probe that is due goes first: afterwards it would overwrite the header, which callers still read.
func (p *path) reserveRTP(s *Session, n int) []byte {
	m := s.mux
	if p.flow != nil && p.flow.NeedsProbe(int64(m.now)) && s.Ready() {
		p.sendProbe(s)
	}
	if p.flow != nil && p.flow.UsesKernel() {
		return m.fanOut.Reserve(n)
	}
	return m.reserve(n)
}

// commitRTP queues the packet in the last reservation.
func (p *path) commitRTP(s *Session, packet []byte) {
	switch m := s.mux; {
	case p.openFlow(m):
		m.fanOut.Send(packet, &p.flow.Flow, &p.addr, int64(m.now))
	case p.addr.Way != udp.Wire && m.cfg.CommitVideo != nil && s.audioTypes.IsVideo(packet):
		m.cfg.CommitVideo(len(packet), p.addr)
	default:
		m.out.Commit(len(packet), p.addr)
	}
}

func (p *path) sendProbe(s *Session) {
	m, g, flow := s.mux, s.generationOf(p), p.flow
	if g == nil || g.remoteKey == nil || !flow.AwaitsResponse() && !m.draw(flow.probeID[:]) {
		return
	}
	b := p.buildCheck(s, g, flow.probeID)
	m.fanOut.Probe(b.End(g.remoteKey, true), &flow.Flow, &p.addr, int64(m.now))
	m.counters.Checks++
}

// acceptProbeResponse reports whether a message is the authentic success response to the path's
// probe.
func (p *path) acceptProbeResponse(s *Session, from udp.Path, msg *stun.Message, now mono.Time) bool {
	if p.flow == nil || !p.flow.AwaitsResponse() || msg.Tx != p.flow.probeID || from != p.addr || msg.Type != stun.BindingSuccess {
		return false
	}
	if g := s.generationOf(p); g == nil || g.remoteKey == nil || !msg.CheckIntegrity(g.remoteKey) {
		return false
	}
	s.mux.counters.Responses++
	s.mux.fanOut.Confirm(&p.flow.Flow, int64(now))
	return true
}
