package turn

import (
	"net/netip"
	"time"
)

// The lifetimes of what pion/turn keeps (RFC 8656 §§9, 12).
const (
	permissionLife = 5 * time.Minute
	channelLife    = 10 * time.Minute
)

// This file mirrors pion/turn's permissions and channels. Its events come under its locks.

func (a *allocation) permit(peer netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.permitted[peer] = true
	a.requestReview()
}

func (a *allocation) forbid(peer netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.permitted[peer] = false
	a.removeExpiredPermission(peer)
	a.requestReview()
}

// removeExpiredPermission keeps a permission while a channel is bound to its peer. RFC 8656 §9 ends it after
// five minutes, but coturn does not, and clients such as aioice refresh only the channel, every 500 s.
func (a *allocation) removeExpiredPermission(peer netip.Addr) {
	for _, c := range a.channels {
		if c.peer.Addr() == peer {
			return
		}
	}
	if !a.permitted[peer] {
		delete(a.permitted, peer)
	}
}

func (a *allocation) bind(number uint16, peer netip.AddrPort) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := &channel{of: a, peer: peer, flow: a.flow(number, peer), expires: time.Now().Add(channelLife)}
	a.channels[number] = c
	a.requestReview()
}

func (a *allocation) unbind(number uint16) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c := a.channels[number]; c != nil {
		a.drop(number, c)
		a.removeExpiredPermission(c.peer.Addr())
		a.requestReview()
	}
}

func (a *allocation) drop(number uint16, c *channel) {
	delete(a.channels, number)
	c.ended = true
	a.home.flows.enqueue(flowTask{ended: c})
}

// requestReview has the flow manager look at the channels, if there are any. The allocation's lock is held.
func (a *allocation) requestReview() {
	if m := a.home.flows; m.offloads && len(a.channels) > 0 && !a.reviewQueued {
		a.reviewQueued = true
		m.enqueue(flowTask{review: a})
	}
}

// noteChange is requestReview for callers that do not hold the allocation's lock.
func (a *allocation) noteChange() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requestReview()
}

// until is when the allocation ends unless it is refreshed; not before its first answer is that known.
func (a *allocation) until() (time.Time, bool) {
	seconds := a.expires.Load()
	return time.Unix(seconds, 0), seconds != 0
}

// renewed is that the library has renewed permissions, and a channel if there is one.
func (a *allocation) renewed(peers []netip.AddrPort, number uint16) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	for _, p := range peers {
		if c := a.channels[number]; c != nil && c.peer == p {
			c.expires = now.Add(channelLife)
		}
	}
	a.requestReview()
}

// bound returns the channels.
func (a *allocation) bound() []*channel {
	a.mu.Lock()
	defer a.mu.Unlock()
	out := make([]*channel, 0, len(a.channels))
	for _, c := range a.channels {
		out = append(out, c)
	}
	return out
}
