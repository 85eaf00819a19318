package replica

import (
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// witness decides between an owner and its hot standby. It grants only for terms that it
// remembers, and an owner registers a term only once. Forgetting a term, as in a restart, is
// therefore always safe.
type witness struct {
	mu    sync.Mutex
	terms map[termID]*ballot
}

// ballot is the witness's record of a term.
type ballot struct {
	owner    *conn // on which the term was registered
	standby  node.ID
	winner   node.ID   // empty: undecided
	orphaned time.Time // when the owner's connection was first seen closed
}

func (w *witness) register(from *conn, m *message) *message {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.terms[m.Term] != nil {
		return replyWith(statusSuperseded)
	}
	w.terms[m.Term] = &ballot{owner: from, standby: m.Peer}
	from.watch(1)
	return replyWith(statusOK)
}

func (w *witness) find(id termID) *ballot {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.terms[id]
}

// evict lets the owner go on without its standby, unless the standby has won.
func (w *witness) evict(from node.ID, m *message) *message {
	b := w.find(m.Term)
	if b == nil || b.owner.peer != from {
		return replyWith(statusUnknown)
	}
	return w.decide(b, from)
}

// takeover lets the standby take over if the witness has lost the owner too, unless the owner has
// won. The witness may notice a failure a little later than the standby, so it waits for that.
func (w *witness) takeover(from *conn, m *message) *message {
	b := w.find(m.Term)
	if b == nil || b.standby != from.peer {
		return replyWith(statusUnknown)
	}
	timeout := time.NewTimer(2 * hostTimeout)
	defer timeout.Stop()
	select {
	case <-b.owner.done:
		return w.decide(b, from.peer)
	case <-timeout.C:
	case <-from.done:
	}
	return replyWith(statusRetry)
}

func (w *witness) decide(b *ballot, candidate node.ID) *message {
	w.mu.Lock()
	defer w.mu.Unlock()
	if b.winner == "" {
		b.winner = candidate
	}
	if b.winner != candidate {
		return replyWith(statusSuperseded)
	}
	return replyWith(statusOK)
}

func (w *witness) retire(from *conn, m *message) *message {
	w.mu.Lock()
	defer w.mu.Unlock()
	if b := w.terms[m.Term]; b != nil && b.owner.peer == from.peer {
		delete(w.terms, m.Term)
		b.owner.watch(-1)
	}
	return replyWith(statusOK)
}

// expire forgets the terms whose owner has been gone for orphanTimeout.
func (w *witness) expire(now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, b := range w.terms {
		switch {
		case !b.owner.closed():
		case b.orphaned.IsZero():
			b.orphaned = now
		case now.Sub(b.orphaned) >= orphanTimeout:
			delete(w.terms, id)
		}
	}
}
