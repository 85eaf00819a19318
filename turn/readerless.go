package turn

import (
	"net/netip"

	"github.com/sotto-edge/sotto/turn/relay"
)

// pion/turn has a goroutine and a buffer for each relayed socket, a third of an allocation's memory.
// They are idle while an engine relays the channels, so the server ends that goroutine and delivers
// the few other datagrams itself.
//
// That goroutine is also the only way to make pion/turn delete an allocation. If Server.End ends one
// without it, pion/turn keeps an orphan until its lifetime has passed. Meanwhile, a new allocation of
// that client gets a synthetic 5-tuple.

// replaceReader is called before pion/turn starts its reader.
func (r *relayed) replaceReader() {
	if socket, ok := r.under.(relay.PushSocket); ok {
		r.readerless = true
		socket.SetHandler(func(from netip.AddrPort, b []byte) { r.deliver(r.translateSource(from), b) })
	}
}

func (s *Server) addOrphan(a *allocation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !a.rel.released.Load() {
		s.orphans[a.inner] = a
	}
}

func (s *Server) removeOrphan(a *allocation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.orphans[a.inner] == a {
		delete(s.orphans, a.inner)
	}
}

func (s *Server) hasOrphan(k key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.orphans[k] != nil
}
