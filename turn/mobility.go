package turn

import (
	"crypto/sha256"
	"maps"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/turn/records"
)

// A mobile client announces a new 5-tuple with a Refresh request that has its ticket. Both 5-tuples
// are then valid, and the peers' data goes to the old one until the client sends data from the new one
// (RFC 8016 §3.2.2).

func (t *table) findByTicket(ticket string) *allocation {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byTicket[hashTicket(ticket)]
}

// hashTicket returns what the server keeps of a ticket.
func hashTicket(ticket string) records.TicketHash {
	sum := sha256.Sum256([]byte(ticket))
	return records.TicketHash(sum[:])
}

// restoreTickets is called with Server.control.
func (t *table) restoreTickets(a *allocation, tickets [2]records.TicketHash) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.tickets = tickets
	for _, ticket := range tickets {
		if ticket != (records.TicketHash{}) {
			t.byTicket[ticket] = a
		}
	}
}

// issueTicket returns a new ticket. The previous one stays valid, because the response may be lost.
// Server.control is held, so the allocation cannot end meanwhile.
func (t *table) issueTicket(a *allocation) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byTicket, a.tickets[0])
	ticket := id.Secret()
	a.tickets = [2]records.TicketHash{a.tickets[1], hashTicket(ticket)}
	t.byTicket[a.tickets[1]] = a
	return ticket
}

// announceMove adds a second 5-tuple to an allocation, unless that 5-tuple is in use.
func (t *table) announceMove(a *allocation, to source) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first := t.byClient.get(a.at().fiveTuple)
	if first == nil || first.user != a.user || !first.mobile || t.byClient.get(to.fiveTuple) != nil {
		return
	}
	t.cancelMove(first)
	first.next.Store(&to)
	t.assign(&to, first)
	first.updateGuard(true)
}

// cancelMove is called with the table's lock.
func (t *table) cancelMove(first *allocation) {
	if next := first.next.Swap(nil); next != nil && t.byClient.get(next.fiveTuple) == first {
		t.assign(next, nil)
	}
	first.updateGuard(true)
}

// cancelMoves cancels the announced moves whose destination matches.
func (t *table) cancelMoves(match func(*source) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.byID {
		if next := a.next.Load(); next != nil && match(next) {
			t.cancelMove(a)
		}
	}
}

// switchClient makes the announced 5-tuple the only one. It reports false if to is not that 5-tuple.
func (t *table) switchClient(first *allocation, to fiveTuple) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := first.next.Load()
	if next == nil || next.fiveTuple != to || t.byClient.get(to) != first {
		return false
	}
	first.next.Store(nil)
	t.assign(first.at(), nil)
	for _, a := range first.listFamilies() {
		a.from.Store(next)
		a.updateGuard(true)
	}
	return true
}

// abandonClient is called when the connection of a 5-tuple has closed. If its allocation has announced
// another 5-tuple, it returns both.
func (t *table) abandonClient(k fiveTuple) (first *allocation, to fiveTuple, moving bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if first = t.byClient.get(k); first == nil || first.next.Load() == nil {
		return nil, to, false
	}
	if to = first.next.Load().fiveTuple; to == k {
		t.cancelMove(first)
	}
	return first, to, to != k
}

// completeMove moves an allocation and its flows to the 5-tuple that its client has announced.
func (s *Server) completeMove(first *allocation, to fiveTuple) {
	if !s.table.switchClient(first, to) {
		return
	}
	for _, a := range first.listFamilies() {
		s.flows.withdraw(a)
		a.replaceFlows()
	}
	s.noteChange(first)
	s.counters.moved.Add(1)
	s.log.Debug("TURN allocation moved", "relayed", first.rel.public, "user", truncateText(first.user.name), "to", to.client, "over", string(first.at().transport))
}

// replaceFlows gives each channel a flow to the client's present address.
func (a *allocation) replaceFlows() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for n, c := range maps.Clone(a.channels) {
		a.removeChannel(n, c)
		a.channels[n] = &channel{of: a, peer: c.peer, flow: a.flow(n, c.peer), expires: c.expires}
	}
	a.requestReview()
}
