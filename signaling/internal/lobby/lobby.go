// Package lobby holds the queue of clients that wait for a host to admit them to a room.
//
// Entries are plain data, keyed by knock id. The caller owns the connections and does the locking.
package lobby

import (
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Entry is one waiting client.
type Entry struct {
	wire.Knocker
	Account string       // empty for a guest
	Source  netip.Prefix // the network whose share of the queue it uses
	Resume  [32]byte     // hash of the token that continues the knock on another connection

	// Claims of the rejoin token that the client receives on admission.
	Role           wire.Role
	Holder, PassID string

	Hosted  bool  // whether a host is present, as last reported to the client
	LastSeq int64 // of the last event sent to the client
}

// Queue is the waiting clients in order of arrival. The zero value is empty.
type Queue struct {
	entries []Entry
	shares  ratelimit.Shares
}

// Len returns the number of waiting clients.
func (q *Queue) Len() int { return len(q.entries) }

// Add appends an entry. It reports false if the queue has reached the capacity, or the entry's
// source already has its fair share of it.
func (q *Queue) Add(e Entry, capacity int) bool {
	free := capacity - len(q.entries)
	if free <= 0 || q.shares.OverShare(e.Source, free) {
		return false
	}
	q.entries = append(q.entries, e)
	q.shares.Acquire(e.Source)
	return true
}

// Remove removes an entry and returns it. It reports false if the client is not waiting.
func (q *Queue) Remove(knock string) (Entry, bool) {
	i := q.index(knock)
	if i < 0 {
		return Entry{}, false
	}
	e := q.entries[i]
	q.entries = slices.Delete(q.entries, i, i+1)
	q.shares.Release(e.Source)
	return e, true
}

// Visit calls visit for each waiting client. It may set the fields that Code leaves out.
func (q *Queue) Visit(visit func(knock string, e *Entry)) {
	for i := range q.entries {
		visit(q.entries[i].Knock, &q.entries[i])
	}
}

// Contains reports whether a client is waiting.
func (q *Queue) Contains(knock string) bool { return q.index(knock) >= 0 }

// Reattach finds the entry for the hash of a resume token, and restarts its events for a new
// connection. The first of them reports hosted.
func (q *Queue) Reattach(resume [32]byte, hosted bool) (Entry, bool) {
	i := slices.IndexFunc(q.entries, func(e Entry) bool { return e.Resume == resume })
	if i < 0 {
		return Entry{}, false
	}
	q.entries[i].Hosted, q.entries[i].LastSeq = hosted, 1
	return q.entries[i], true
}

// Select returns the listed entries in queue order, and the ids that are not in the queue. An empty
// list selects all entries.
func (q *Queue) Select(knocks []string) (found []Entry, missing []string) {
	for _, e := range q.entries {
		if len(knocks) == 0 || slices.Contains(knocks, e.Knock) {
			found = append(found, e)
		}
	}
	for _, knock := range knocks {
		if !q.Contains(knock) {
			missing = append(missing, knock)
		}
	}
	return found, missing
}

// Knockers returns the waiting clients as hosts see them.
func (q *Queue) Knockers() (list []wire.Knocker) {
	for _, e := range q.entries {
		list = append(list, e.Knocker)
	}
	return list
}

// SetHosted records whether a host is present. It returns the entries for which that is a change,
// each with LastSeq advanced for the event that reports it.
func (q *Queue) SetHosted(hosted bool) (changed []Entry) {
	for i := range q.entries {
		if e := &q.entries[i]; e.Hosted != hosted {
			e.Hosted = hosted
			e.LastSeq++
			changed = append(changed, *e)
		}
	}
	return changed
}

func (q *Queue) index(knock string) int {
	return slices.IndexFunc(q.entries, func(e Entry) bool { return e.Knock == knock })
}
