package sfu

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// unbalanced is the utilization from which whole conferences move, so that the shard never gets overloaded.
	unbalanced = 0.6
	// maxPackedUtilization is what two shards may use together if one is to take the other's conferences.
	// Their load must grow by half before it is spread again.
	maxPackedUtilization = 0.4

	// balanceInterval lets the smoothed loads follow a move before the next one.
	balanceInterval = 3 * time.Second
	// settlingTime is how long a shard must have gained no session for its load to count as known.
	settlingTime = 10 * time.Second
	// packingPause follows the relief of a busy shard, so that a varying load does not move back and forth.
	packingPause = 10 * time.Minute
)

// balancer moves conferences off a busy shard, and packs those of light shards onto one.
type balancer struct {
	moveAt mono.Time // earliest time of the next move
	packAt mono.Time // earliest time of the next packing
}

func (b *balancer) balanceShards(n *Node, governors []governor, now mono.Time) {
	if now < b.moveAt {
		return
	}
	if from, to, share := planBalance(governors); share > 0 {
		if moved := (migration{n.shards[from], n.shards[to]}).moveShare(share, governors[from].stage != OverloadNone); moved > 0 {
			n.log.Info("sfu: sessions moved off a busy shard", "from", from, "to", to, "sessions", moved)
		}
		b.moveAt, b.packAt = now.Add(balanceInterval), now.Add(packingPause)
		return
	}
	if now < b.packAt {
		return
	}
	b.packAt = now.Add(balanceInterval)
	n.mu.Lock()
	loads, overload := slices.Clone(n.loads), n.overload
	n.mu.Unlock()
	if overload != OverloadNone {
		return
	}
	for from := range loads {
		to := findPackingTarget(loads, governors, from, maxPackedSessions(n.cfg.Together), now)
		if to < 0 {
			continue
		}
		if moved := (migration{n.shards[from], n.shards[to]}).moveWholeConferences(); moved > 0 {
			n.log.Debug("sfu: sessions moved off a light shard", "from", from, "to", to, "sessions", moved)
			return
		}
	}
}

// maxPackedSessions leaves packed conferences room to grow on their shard.
func maxPackedSessions(together int) int { return maxSessionLead(together) - together/4 }

// findPackingTarget returns the fullest shard that can take all conferences of a light one, or -1.
// Placement has to guess the size of a new conference, and two light shards wake up twice as often
// as one. Sessions move only to a fuller shard, so packing never undoes itself.
func findPackingTarget(loads []load, governors []governor, from, maxSessions int, now mono.Time) int {
	isSettled := func(i int) bool {
		return loads[i].sessions > 0 && now.Sub(loads[i].grewAt) >= settlingTime && governors[i].stage == OverloadNone
	}
	if !isSettled(from) {
		return -1
	}
	to := -1
	for i, l := range loads {
		fits := l.countExpected()+loads[from].sessions <= maxSessions && governors[i].utilization+governors[from].utilization < maxPackedUtilization
		if i != from && isSettled(i) && fits && l.sessions >= loads[from].sessions && (to < 0 || l.sessions > loads[to].sessions) {
			to = i
		}
	}
	return to
}

// planBalance returns the share of one shard's load that should move to another, or 0. Packet rates
// decide, because utilization jumps near the limit and would send sessions back and forth.
func planBalance(governors []governor) (from, to int, share float64) {
	from, to = -1, -1
	for i, g := range governors {
		if (g.stage != OverloadNone || g.utilization >= unbalanced) && (from < 0 || g.packetRate > governors[from].packetRate) {
			from = i
		}
		if g.stage == OverloadNone && g.utilization < cool && (to < 0 || g.packetRate < governors[to].packetRate) {
			to = i
		}
	}
	if from < 0 || to < 0 || governors[to].packetRate >= 0.7*governors[from].packetRate {
		return 0, 0, 0
	}
	return from, to, (1 - governors[to].packetRate/governors[from].packetRate) / 2
}
