package turn

import (
	"maps"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/turn/internal/pionturn"
	"github.com/sotto-edge/sotto/turn/records"
)

// The lifetimes of allocations, permissions and channels (RFC 8656 §§7.2, 9, 12).
const (
	defaultLifetime    = 10 * time.Minute
	maxLifetime        = records.MaxLifetime
	permissionLifetime = 5 * time.Minute
	channelLifetime    = 10 * time.Minute
)

// pionLifetimes end no earlier than those of the table, so pion/turn's timers only free its memory.
var pionLifetimes = pionturn.Lifetimes{Allocation: 2 * maxLifetime, Permission: permissionLifetime}

// startTimer starts the one timer of a new allocation.
func (a *allocation) startTimer() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timerAt, a.timer = a.expires, time.AfterFunc(time.Until(a.expires), a.expire)
}

// advanceTimer makes the timer fire no later than at. The allocation's lock is held.
func (a *allocation) advanceTimer(at time.Time) {
	if at.Before(a.timerAt) {
		a.timerAt = at
		a.timer.Reset(time.Until(at))
	}
}

// expire runs when the timer fires.
func (a *allocation) expire() {
	if live := a.removeExpired(time.Now()); !live {
		a.server.endAllocation(a, endExpired)
	}
}

// removeExpired removes the expired channels and permissions, and sets the timer to the next expiry.
// It reports false if the allocation itself has expired or ended.
//
// A permission stays while a channel is bound to its peer. RFC 8656 §9 ends it after five minutes, but
// coturn does not, and clients such as aioice refresh only the channel, every 500 s.
func (a *allocation) removeExpired(now time.Time) (live bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isLive(now) {
		return false
	}
	next, bound := a.expires, map[netip.Addr]bool{}
	keep := func(expires time.Time) bool {
		if expires.After(now) && expires.Before(next) {
			next = expires
		}
		return expires.After(now)
	}
	for number, c := range a.channels {
		if keep(c.expires) {
			bound[c.peer.Addr()] = true
		} else {
			a.removeChannel(number, c)
		}
	}
	maps.DeleteFunc(a.permissions, func(peer netip.Addr, expires time.Time) bool { return !keep(expires) && !bound[peer] })
	a.timerAt = next
	a.timer.Reset(next.Sub(now))
	a.requestReview()
	return true
}

// isLive is called with the allocation's lock.
func (a *allocation) isLive(now time.Time) bool { return !a.rel.ended.Load() && now.Before(a.expires) }

// extendLifetime sets when the allocation expires. It reports false if that has already happened.
func (a *allocation) extendLifetime(expires time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isLive(time.Now()) {
		return false
	}
	a.expires, a.shortenedBy = expires, max(a.expires.Add(a.shortenedBy).Sub(expires), 0)
	a.advanceTimer(expires)
	a.requestReview()
	return true
}

// installPermissions installs or refreshes permissions.
func (a *allocation) installPermissions(peers []netip.AddrPort, expires time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range peers {
		a.permissions[p.Addr()] = expires
	}
	a.advanceTimer(expires)
	a.requestReview()
}

// installChannel installs or refreshes a channel and the permission for its peer.
func (a *allocation) installChannel(number uint16, peer netip.AddrPort, expires time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.channels[number] == nil {
		a.channels[number] = &channel{of: a, peer: peer, flow: a.flow(number, peer)}
	}
	a.channels[number].expires = expires
	permitted := time.Now().Add(permissionLifetime)
	if expires.Before(permitted) {
		permitted = expires
	}
	if permitted.After(a.permissions[peer.Addr()]) {
		a.permissions[peer.Addr()] = permitted
	}
	a.advanceTimer(permitted)
	a.requestReview()
}

// removeChannel is called with the allocation's lock.
func (a *allocation) removeChannel(number uint16, c *channel) {
	delete(a.channels, number)
	c.ended = true
	a.server.flows.enqueue(flowTask{ended: c})
}

// clear removes the channels and permissions of an allocation that has ended.
func (a *allocation) clear() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timer.Stop()
	for number, c := range a.channels {
		a.removeChannel(number, c)
	}
	clear(a.permissions)
}
