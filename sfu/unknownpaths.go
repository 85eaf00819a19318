package sfu

import (
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu/internal/scheduler"
)

const (
	// The budget of one path is above the pace of a client's checks (RFC 8445 §14.2).
	unknownPathRate, unknownPathBurst = 25, 50
	maxUnknownPaths                   = 16384
	// maxUnknownQueued is the share of a shard's inbox that all unknown paths have together.
	maxUnknownQueued = datagramQueueSize / 4
)

// unknownPaths admits datagrams from ICE-TCP connections and TURN allocations that belong to no
// session. Anyone can open such a path, so what is dropped here does not count as load.
type unknownPaths struct {
	dropped atomic.Uint64

	mu      sync.Mutex
	budgets *ratelimit.Keyed[udp.Path, rate.Limiter]
}

// deliver queues a STUN message within its path's budget. Only a connectivity check can lead to a session.
func (u *unknownPaths) deliver(s *shard, d *udp.Datagram) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if udp.Classify(d.Data) == udp.KindSTUN && u.spendBudget(d.Path) && s.inbox.putUnknown(d, s.node.now()) {
		s.scheduler.Notify(scheduler.InboxDatagram)
		return true
	}
	u.dropped.Add(1)
	return false
}

func (u *unknownPaths) spendBudget(p udp.Path) bool {
	if u.budgets == nil {
		u.budgets = ratelimit.NewBuckets[udp.Path](maxUnknownPaths, unknownPathRate, unknownPathBurst)
		u.budgets.CanEvict = func(*rate.Limiter) bool { return true } // a full table must not keep new clients out
	}
	now := time.Now()
	return u.budgets.Get(p, now).AllowN(now, 1)
}
