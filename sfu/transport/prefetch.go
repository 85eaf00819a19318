package transport

import (
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// ListSendMemory adds to a list the memory that s uses for every RTP packet that it sends.
func ListSendMemory(l *prefetch.List, s *Session) {
	prefetch.AddFields(l, &s.mux, &s.role.publishOnly)
	p := &s.paths[max(s.selected, 0)]
	prefetch.AddFields(l, &p.addr, &p.flow)
	srtp.ListMemory(l, s.send)
	if p.openFlow(s.mux) {
		prefetch.Add(l, &p.flow.Flow)
	}
}

// SetReceiveMemory tells s which memory the handler uses for every RTP packet of s. That memory and
// the session's own is requested before a batch of datagrams is handled.
func SetReceiveMemory(s *Session, handler prefetch.List) {
	s.received = handler
	prefetch.AddFields(&s.received, &s.User, &s.header)
	prefetch.Add(&s.received, &s.paths[max(s.selected, 0)])
	srtp.ListMemory(&s.received, s.recv)
}

// prefetchBatch requests the state of the sessions that sent a batch.
func prefetchBatch(m *Mux, batch []udp.Datagram) {
	var sessions [16]*Session
	n := 0
	for i := 0; i < len(batch) && n < len(sessions); i++ {
		if s := m.lookup(&batch[i].Path); s != nil && (n == 0 || s != sessions[n-1]) {
			prefetch.Object(&s.received)
			sessions[n] = s
			n++
		}
	}
	for _, s := range sessions[:n] {
		s.received.Fetch()
	}
}
