package transport

import (
	"github.com/sotto-edge/sotto/internal/prefetch"
	"github.com/sotto-edge/sotto/internal/udp"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// ListSendMemory adds to a list the memory that s uses for every RTP packet that it sends.
func ListSendMemory(l *prefetch.List, s *Session) {
	listSessionMemory(l, s)
	srtp.ListMemory(l, s.send)
}

// SetReceiveMemory tells s which memory the handler uses for every RTP packet of s. That memory and
// the session's own is requested before a batch of datagrams is handled.
func SetReceiveMemory(s *Session, handler prefetch.List) {
	s.received = handler
	listSessionMemory(&s.received, s)
	srtp.ListMemory(&s.received, s.recv)
}

func listSessionMemory(l *prefetch.List, s *Session) {
	prefetch.AddFields(l, &s.User, &s.heard)
	prefetch.AddFields(l, &s.selected, &s.role)
	prefetch.AddFields(l, &s.send, &s.header)
	prefetch.Add(l, &s.paths[max(s.selected, 0)])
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
