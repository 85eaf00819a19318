package gossip

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// memberlist's two loops would wake an idle node about 20 times a second, and their intervals are fixed once
// they run. They rest in the callbacks below, during which memberlist holds no lock.

const (
	// restingProbeTicks is the number of ticks between two probes of an idle cluster.
	restingProbeTicks = 5
	// datagramOverhead is what memberlist reserves for the compound header, the label's header and encryption.
	datagramOverhead = 2 + 2 + 29
)

// activity records the events that end the rest of a loop.
type activity struct {
	last atomic.Pointer[time.Time]
	bell run.Bell
}

func (a *activity) record() {
	a.last.Store(new(time.Now()))
	a.bell.Ring()
}

// rest waits for the next tick, and reports true, unless there is an event or there was one recently.
func (a *activity) rest(ctx context.Context, recently time.Duration) bool {
	event := a.bell.Wait()
	if last := a.last.Load(); last != nil && time.Since(*last) < recently {
		return false
	}
	select {
	case <-cadence.After(tickInterval):
		return true
	case <-event:
	case <-ctx.Done():
	}
	return false
}

// ReportLostLink makes gossip look for a failed member at once. See [Config.IsLinked].
func (m *Members) ReportLostLink() { m.lostLinks.record() }

// KeepProbing keeps failure detection at its full rate, from the next tick until release is called.
func (m *Members) KeepProbing() (release func()) {
	m.watchers.Add(1)
	return func() { m.watchers.Add(-1) }
}

// isIdle reports whether nothing depends on the speed of the probes, and the links would show a failure.
func (m *Members) isIdle() bool {
	self := m.cfg.Identity.Name()
	return m.cfg.IsLinked != nil && m.watchers.Load() == 0 && !slices.ContainsFunc(*m.view.list.Load(), func(n node.Info) bool {
		return n.Reachable() && (n.Load.Sessions > 0 || n.ID != self && !m.cfg.IsLinked(n.ID))
	})
}

// AckPayload implements memberlist.PingDelegate.
func (delegate) AckPayload() []byte { return nil }

// NotifyPingComplete implements memberlist.PingDelegate. It delays the next probe of an idle cluster.
func (d delegate) NotifyPingComplete(*memberlist.Node, time.Duration, []byte) {
	for range restingProbeTicks {
		if !d.m.isIdle() || !d.m.lostLinks.rest(d.ctx, restingProbeTicks*tickInterval) {
			return
		}
	}
}

// GetBroadcasts implements memberlist.Delegate. Only a gossip round with nothing to send offers it a whole
// datagram, and the next round then waits until there may be news.
func (d delegate) GetBroadcasts(_, limit int) [][]byte {
	if limit == d.datagramSpace {
		d.m.news.rest(d.ctx, d.m.cfg.MaxRTT)
	}
	return nil
}
