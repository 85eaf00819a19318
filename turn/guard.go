package turn

import (
	"net/netip"
	"slices"
)

// session is a 5-tuple that has allocations.
type session struct{ client, server netip.AddrPort }

// awaitAdmissions returns when the guard knows every client that has an allocation. It drops the
// ChannelData of others, so a channel must not be confirmed before that.
func (m *flowManager) awaitAdmissions() {
	if m.admissions.Load() > 0 {
		m.finishTasks()
	}
}

// admit tells the guard of the first allocation of a client, and of the end of the last.
func (m *flowManager) admit(of session, more int) {
	was := m.sessions[of]
	is := was + more
	m.sessions[of] = is
	var err error
	switch {
	case m.server.isSuspending():
	case was == 0:
		err = m.guard.Admit(of.client, of.server)
	case is == 0:
		delete(m.sessions, of)
		err = m.guard.Forget(of.client, of.server)
	}
	if err != nil && m.server.counters.unguarded.Add(1) == 1 {
		m.server.log.Warn("cannot update the packet filter's list of clients", "client", of.client, "err", err)
	}
}

// updateGuard registers the client's current and announced 5-tuples with the guard, or removes them.
// The table's lock is held.
func (a *allocation) updateGuard(live bool) {
	m := a.server.flows
	if m.guard == nil {
		return
	}
	var known []session
	for _, at := range []*source{a.at(), a.next.Load()} {
		if live && at != nil && at.transport == UDP && at.path.Local.IsValid() {
			known = append(known, session{at.client, netip.AddrPortFrom(at.path.Local, at.server.Port())})
		}
	}
	for _, s := range known {
		if !slices.Contains(a.known, s) {
			m.enqueue(flowTask{session: s, more: 1})
		}
	}
	for _, s := range a.known {
		if !slices.Contains(known, s) {
			m.enqueue(flowTask{session: s, more: -1})
		}
	}
	a.known = known
}
