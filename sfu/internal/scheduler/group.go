package scheduler

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// A Group holds what the Schedulers of one node share.
type Group struct {
	// Now reads the node's clock, which is never 0.
	Now func() mono.Time
	// FixedPollInterval, unless zero, makes the shards poll at that interval under any load.
	FixedPollInterval time.Duration

	members      []*Scheduler
	connecting   atomic.Int64 // the number of shards on which ICE is connecting a session
	quotaPercent atomic.Int64 // the used share of the node's CPU quota
}

// Add returns a Scheduler for a shard that sleeps on sock. Add all shards before any of them runs.
func (g *Group) Add(shard Shard, sock *udp.Socket) *Scheduler {
	return g.add(shard, udpSocket{sock}, sock.Features())
}

func (g *Group) add(shard Shard, sock socket, buffers udp.Features) *Scheduler {
	now := g.Now()
	// The shard counts as asleep until its first round.
	s := &Scheduler{group: g, shard: shard, socket: sock, createdAt: now, sleptAt: now, readable: true}
	s.busy.value.Store(^0)
	s.backlog.caughtUpAt = now
	s.poller.coalescer.Interval, s.poller.tuner.buffers = minPollInterval.Nanoseconds(), buffers
	g.members = append(g.members, s)
	return s
}

// SetQuotaUsage sets the used share of the node's CPU quota. Any goroutine may call it.
func (g *Group) SetQuotaUsage(share float64) { g.quotaPercent.Store(int64(100 * share)) }

// sumBusyTime returns the busy time of all shards together.
func (g *Group) sumBusyTime(now mono.Time) (busy time.Duration) {
	for _, s := range g.members {
		busy += s.BusyTime(now)
	}
	return busy
}
