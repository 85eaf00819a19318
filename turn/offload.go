package turn

import (
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/turn/relay"
)

const (
	// calmDown is the shortest offload pause, and how often a flow checks whether a longer one is over. A flow that the
	// offloader has refused is offered again after so long, then after twice that, and so on up to longestWait.
	calmDown    = 5 * time.Second
	longestWait = 5 * time.Minute
	// dormantAfter is how long an allocation with a bandwidth limit may be silent before its flows return to
	// the server, where they need no metering. Its next packet offloads them again.
	dormantAfter = 10 * time.Second
	// longestShutdown is how long the offloader is assumed to outlive the server at most.
	longestShutdown = 30 * time.Second
)

// Unless they say otherwise, the methods of this file are called with flowManager.work held.

// reviewAllocation meters an allocation's flows, gives each channel to the offloader or to the server, and
// sets the next deadline.
func (m *flowManager) reviewAllocation(a *allocation, queued bool) {
	a.mu.Lock()
	a.reviewQueued = a.reviewQueued && !queued
	a.mu.Unlock()
	now, limited, channels := time.Now(), a.user.limited(), a.listChannels()
	for _, c := range channels {
		if _, offloaded := m.offloaded[c]; offloaded && limited {
			m.readCounters(c, now)
		}
	}
	paused := a.user.isOffloadPaused(now)
	for _, c := range channels {
		_, offloaded := m.offloaded[c]
		if offloaded && paused {
			m.server.counters.takenBack.Add(1)
		}
		a.mu.Lock()
		switch {
		case now.Before(c.until):
		case paused:
			c.until = now.Add(calmDown)
		default:
			c.until = time.Time{}
		}
		if offloaded && limited && now.Sub(a.activeAt) >= dormantAfter {
			a.dormant.Store(true)
		}
		wanted := a.mayOffload(c, now)
		a.mu.Unlock()
		if !wanted {
			m.removeFlow(c)
		} else if !offloaded {
			m.addFlow(c)
		}
	}
	m.scheduleReview(a)
}

// mayOffload reports whether a channel belongs with the offloader. The allocation's lock is held.
func (a *allocation) mayOffload(c *channel, now time.Time) bool {
	end := now.Add(expiryMargin)
	return !a.rel.ended.Load() && !c.ended && !a.dormant.Load() && a.at().transport == UDP && c.flow.Server.Addr().IsValid() && a.server.network.canOffload(a.rel, c.peer) &&
		a.choosePeerAddress(c.flow.Peer) == c.peer && !now.Before(c.until) && c.expires.After(end) && a.expires.After(end)
}

// addFlow offers a channel to the offloader.
func (m *flowManager) addFlow(c *channel) {
	s, err := m.server, m.offloader.Add(c.flow)
	switch {
	case err == nil:
		s.offloaded.Add(1)
		if m.offloaded[c] = struct{}{}; s.network.topology.Load().isOwn(c.peer.Addr()) {
			m.toOwnHost[c.peer] = append(m.toOwnHost[c.peer], c)
		}
	case errors.Is(err, relay.ErrFull):
		if s.counters.full.Add(1) == 1 {
			s.log.Warn("relay engine is full; the server relays further channels itself", "engine", m.offloader.Engine(), "err", err)
		}
	default:
		if s.counters.notTaken.Add(1) == 1 || errors.Is(err, relay.ErrInterface) && s.counters.noInterface.Add(1) == 1 {
			s.log.Info("channel not offloaded; the server relays it itself", "engine", m.offloader.Engine(), "relayed", c.flow.Relayed, "peer", c.flow.Peer, "err", err)
		}
	}
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	if err == nil {
		c.offloaded, c.up, c.down, c.waits, c.of.activeAt = true, Counters{}, Counters{}, 0, time.Now()
		return
	}
	c.waits = min(max(calmDown, 2*c.waits), longestWait)
	c.until = time.Now().Add(c.waits)
}

// removeFlow gives a channel back to the server, if it is offloaded.
func (m *flowManager) removeFlow(c *channel) {
	if _, offloaded := m.offloaded[c]; !offloaded {
		return
	}
	m.readCounters(c, time.Now())
	m.offloader.Remove(c.flow)
	m.forgetFlow(c)
}

func (m *flowManager) forgetFlow(c *channel) {
	m.server.offloaded.Add(-1)
	delete(m.offloaded, c)
	if m.toOwnHost[c.peer] = slices.DeleteFunc(m.toOwnHost[c.peer], func(other *channel) bool { return other == c }); len(m.toOwnHost[c.peer]) == 0 {
		delete(m.toOwnHost, c.peer)
	}
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	c.offloaded = false
}

// readCounters counts what the offloader has relayed since the last time, and charges it to the bandwidth limits.
func (m *flowManager) readCounters(c *channel, now time.Time) {
	if up, down, ok := m.offloader.Count(c.flow); ok {
		m.addCounters(c, up, down, now)
	}
}

func (m *flowManager) addCounters(c *channel, up, down Counters, now time.Time) {
	a, s := c.of, m.server
	a.mu.Lock()
	defer a.mu.Unlock()
	if up.Bytes < c.up.Bytes || down.Bytes < c.down.Bytes {
		return // the offloader has lost what it had counted
	}
	u := Counters{Packets: up.Packets - c.up.Packets, Bytes: up.Bytes - c.up.Bytes}
	d := Counters{Packets: down.Packets - c.down.Packets, Bytes: down.Bytes - c.down.Bytes}
	c.up, c.down = up, down
	a.offUp = Counters{Packets: a.offUp.Packets + u.Packets, Bytes: a.offUp.Bytes + u.Bytes}
	a.offDown = Counters{Packets: a.offDown.Packets + d.Packets, Bytes: a.offDown.Bytes + d.Bytes}
	s.relayed.offloadedUp.addMany(u)
	s.relayed.offloadedDown.addMany(d)
	if u.Packets+d.Packets > 0 {
		a.activeAt = now
	}
	a.user.chargeOffloaded(float64(u.Bytes+d.Bytes), now)
}

// readAllCounters brings the statistics up to date, using at most a hundredth of the time. It takes m.work.
func (m *flowManager) readAllCounters() {
	if m.server.offloaded.Load() == 0 {
		return
	}
	m.work.Lock()
	defer m.work.Unlock()
	now := time.Now()
	if now.Before(m.countAt) {
		return
	}
	m.readCountersOfUnlimited(now)
	m.countAt = now.Add(100 * time.Since(now))
}

// readUnmeteredCounters is readAllCounters without the limit on its time. It takes m.work.
func (m *flowManager) readUnmeteredCounters() {
	m.work.Lock()
	defer m.work.Unlock()
	m.readCountersOfUnlimited(time.Now())
}

func (m *flowManager) readCountersOfUnlimited(now time.Time) {
	for c := range m.offloaded {
		if !c.of.user.limited() { // the others are metered
			m.readCounters(c, now)
		}
	}
}

// withdraw removes the current channels of an allocation from the offloader, and keeps them out for
// calmDown. It takes m.work.
func (m *flowManager) withdraw(a *allocation) {
	if !m.offloads {
		return
	}
	m.lockWork()
	defer m.work.Unlock()
	until := time.Now().Add(calmDown)
	for _, c := range a.listChannels() {
		a.mu.Lock()
		c.until = until
		a.mu.Unlock()
		m.removeFlow(c)
	}
	m.scheduleReview(a)
}

// leaveFlows gives up the flows of an allocation that lives on in its record, but leaves them in the offloader.
// The kernel then relays them until the offloader is closed. Those that might expire before that remain to be
// withdrawn. It takes m.work.
func (m *flowManager) leaveFlows(a *allocation) {
	m.lockWork()
	defer m.work.Unlock()
	closed := time.Now().Add(longestShutdown)
	for _, c := range a.listChannels() {
		a.mu.Lock()
		leave := c.offloaded && a.mayOffload(c, closed)
		a.mu.Unlock()
		if leave {
			m.forgetFlow(c)
		}
	}
}

// readFinalCounters reads all counters before the sockets close, which drops those of the batch engine. It
// takes m.work.
func (m *flowManager) readFinalCounters() {
	m.work.Lock()
	defer m.work.Unlock()
	now := time.Now()
	for c := range m.offloaded {
		m.readCounters(c, now)
	}
}

// removeForbidden removes the flows that the peer policy no longer permits. It takes m.work.
func (m *flowManager) removeForbidden() {
	m.lockWork()
	defer m.work.Unlock()
	for c := range m.offloaded {
		if !m.server.network.canOffload(c.of.rel, c.peer) {
			m.removeFlow(c)
			m.scheduleReview(c.of)
		}
	}
}

// reconcile removes the flows that the offloader has lost, and tells it which are left. It takes m.work.
func (m *flowManager) reconcile() {
	m.lockWork()
	defer m.work.Unlock()
	now := time.Now()
	if now.Before(m.reconcileAt) {
		return
	}
	live := make([]Flow, 0, len(m.offloaded))
	var lost []*channel
	for c := range m.offloaded {
		up, down, ok := m.offloader.Count(c.flow)
		if ok && !c.of.user.limited() {
			m.addCounters(c, up, down, now)
		}
		if !ok {
			lost = append(lost, c)
		} else {
			live = append(live, c.flow)
		}
	}
	for _, c := range lost {
		m.server.counters.lost.Add(1)
		m.removeFlow(c)
	}
	m.offloader.Reconcile(live)
	for _, c := range lost {
		m.reviewAllocation(c.of, false)
	}
	m.reconcileAt = now.Add(min(time.Duration(len(live))*reconcilePerFlow, maxReconcileInterval))
}
