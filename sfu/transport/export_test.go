package transport

import "github.com/sotto-edge/sotto/internal/system/mono"

// Session returns the session of that id, or nil.
func (m *Mux) Session(id SessionID) *Session { return m.sessions[id] }

// Validated reports whether a check of this node's has been answered on a path of
// its own. A standby for which this is false would take over blindly.
func (s *Session) Validated() bool {
	for i := range s.paths {
		if p := &s.paths[i]; p.used && !p.inherited && p.valid {
			return true
		}
	}
	return false
}

// Controlled says whether the peer has insisted on controlling.
func (s *Session) Controlled() bool { return s.role.yielded }

// Resume makes a session that goes on where it was, over the paths in the checkpoint, which shows that all of it is there. Nodes take over
// by Restore and Activate.
func (m *Mux) Resume(c Checkpoint, skip uint64, now mono.Time) (*Session, error) {
	m.now = now
	s, err := m.decode(c.Expose(), skip)
	if err != nil {
		return nil, err
	}
	s.takeOver(now)
	if s, err = m.admit(s); err != nil {
		return nil, err
	}
	for i := range s.paths {
		if p := &s.paths[i]; p.used && !m.claim(p.addr, s, now) {
			s.dropPath(i)
		}
	}
	s.settle(now)
	return s, nil
}

// takeOver makes a decoded session go on where it was.
func (s *Session) takeOver(now mono.Time) {
	if s.selected >= 0 && s.paths[s.selected].generation == s.current.number {
		s.selectedAt = now
	}
	if s.state == StateConnecting && s.current.remoteKey != nil || s.selected < 0 {
		s.connectBy = now.Add(s.mux.cfg.ConnectTimeout)
	}
	for i := range s.paths {
		if p := &s.paths[i]; p.used && p.valid {
			p.next = now.Add(s.mux.jitter(consentInterval))
		}
	}
}
