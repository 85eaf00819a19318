package turn

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/turn/policy"
	"github.com/sotto-edge/sotto/turn/records"
)

// user is what all allocations of a user share.
type user struct {
	name        string
	realm       *realm
	allocations int // under the table's lock
	bytes       *policy.Bucket
	pause       offloadPause
	expiry      *time.Timer // see keepUser; under the table's lock
}

// table holds the allocations and counts their quotas.
type table struct {
	mu       sync.Mutex
	byClient clientIndex // of a dual-stack allocation, the older half; changed under mu
	byID     map[string]*allocation
	byTicket map[records.TicketHash]*allocation
	users    map[string]*user // by realm.id
	inUse    int              // allocations and reservations

	meetings meetingShares
}

func newTable() table {
	return table{byID: map[string]*allocation{}, byTicket: map[records.TicketHash]*allocation{}, users: map[string]*user{}}
}

func (t *table) get(k fiveTuple) *allocation { return t.byClient.get(k) }

func (t *table) findByID(id string) *allocation {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byID[id]
}

func (t *table) all() []*allocation {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.AppendSeq(make([]*allocation, 0, len(t.byID)), maps.Values(t.byID))
}

// hasRoom reports whether the quotas and the fair share of the client's network admit another
// allocation. limit is that of the whole server.
func (t *table) hasRoom(r *realm, name string, from netip.Addr, limit int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isWithinQuotas(r, t.users[r.id(name)], limit) && !r.from.OverShare(ratelimit.SourceOfAddr(from), limit-t.inUse)
}

// hasQuota is hasRoom without the fair share.
func (t *table) hasQuota(r *realm, name string, limit int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isWithinQuotas(r, t.users[r.id(name)], limit)
}

func (t *table) isFull(limit int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inUse >= limit
}

// isUserFull reports whether a user has all the allocations that one user may have.
func (t *table) isUserFull(r *realm, name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	u := t.users[r.id(name)]
	return u != nil && u.allocations >= r.getLimits().UserAllocations
}

func (t *table) isWithinQuotas(r *realm, u *user, limit int) bool {
	return t.inUse < limit && r.allocations < r.getLimits().Allocations && (u == nil || u.allocations < r.getLimits().UserAllocations)
}

// acquireQuota counts one relay port for a user, or returns nil if a quota is reached.
func (t *table) acquireQuota(r *realm, name string, limit int) *user {
	t.mu.Lock()
	defer t.mu.Unlock()
	u := t.users[r.id(name)]
	if !t.isWithinQuotas(r, u, limit) {
		return nil
	}
	if u == nil {
		rate := max(0, r.getLimits().UserBytes)
		u = &user{name: name, realm: r, bytes: policy.NewBucket(rate, rate)}
		t.users[r.id(name)] = u
	}
	t.inUse++
	r.allocations++
	u.allocations++
	return u
}

// updateUserRates applies the realms' bandwidth limits to the known users.
func (t *table) updateUserRates() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, u := range t.users {
		rate := max(0, u.realm.getLimits().UserBytes)
		u.bytes.SetRate(rate, rate)
	}
}

func (t *table) releaseQuota(u *user) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inUse--
	u.realm.allocations--
	switch u.allocations--; {
	case u.allocations > 0:
	case u.bytes.Rate() > 0:
		t.keepUser(u)
	default:
		delete(t.users, u.realm.id(u.name))
	}
}

// keepUser keeps a user without allocations until its bucket is full and its offload pause is over. A new
// allocation would otherwise reset both. The lock is held.
func (t *table) keepUser(u *user) {
	if u.expiry != nil {
		u.expiry.Reset(refillTime)
		return
	}
	u.expiry = time.AfterFunc(refillTime, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		id := u.realm.id(u.name)
		if u.allocations > 0 || t.users[id] != u {
			return
		}
		if remaining := u.pause.findRemaining(u.bytes, time.Now()); remaining > 0 {
			u.expiry.Reset(remaining)
		} else {
			delete(t.users, id)
		}
	})
}

// assign gives a client's 5-tuple an allocation, or none. A connection is exempt from the budget only
// while it has one, so that the limits of allocations bound such connections. The lock is held.
func (t *table) assign(at *source, a *allocation) {
	t.byClient.set(at.fiveTuple, a)
	switch st, ok := at.port.(*stream); {
	case !ok:
	case a != nil:
		st.counted.Release()
	case !st.isClosed():
		st.counted.Reopen(ratelimit.SourceOfAddr(at.client.Addr()))
	}
}

// add enters an allocation. If its 5-tuple has one, they become the halves of a dual-stack allocation.
func (t *table) add(a *allocation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.updateGuard(true)
	a.user.realm.from.Acquire(a.origin)
	t.meetings.add(a.charge, 1)
	t.byID[a.id] = a
	if first := t.byClient.get(a.at().fiveTuple); first != nil {
		first.other.Store(a)
		a.other.Store(first)
	} else {
		t.assign(a.at(), a)
	}
}

// remove takes an allocation out. The other half of a dual-stack one inherits its 5-tuples and tickets.
func (t *table) remove(a *allocation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.user.realm.from.Release(a.origin)
	t.meetings.add(a.charge, -1)
	delete(t.byID, a.id)
	other := a.other.Swap(nil)
	if other != nil {
		other.other.Store(nil)
	}
	for i, ticket := range a.tickets {
		delete(t.byTicket, ticket)
		if other != nil && ticket != (records.TicketHash{}) {
			other.tickets[i] = ticket
			t.byTicket[ticket] = other
		}
	}
	for _, at := range []*source{a.at(), a.next.Load()} {
		if at == nil || t.byClient.get(at.fiveTuple) != a {
			continue
		}
		if t.assign(at, other); other != nil {
			other.next.Store(a.next.Load())
		}
	}
	if other != nil {
		other.updateGuard(true)
	}
	a.updateGuard(false)
}
