package sfu

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// The monitor leaves all shards asleep if each is below quietUtilization, and always one below idleUtilization.
const (
	quietUtilization = 0.2
	idleUtilization  = 0.01
)

// loadMonitor samples the node's resources, applies the decisions of their governors and balances the shards.
type loadMonitor struct {
	node      *Node
	governors []governor      // by shard
	last      []shardCounters // by shard
	shared    sharedResources
	mayShed   bool
	sheds     bool // some endpoint may have its video reduced
	balancer  balancer
}

// shardCounters are a shard's totals at the last sample.
type shardCounters struct {
	at        mono.Time
	busy      time.Duration
	drops     uint64
	packets   uint64
	behind    time.Duration
	packetsAt mono.Time // packets and behind are not read while the node is quiet
}

// StartLoadMonitor makes the node move sessions between its shards. With shedLoad, an overloaded node
// also reduces video, and reports its stage in Load. Call it at most once, before Close.
func (n *Node) StartLoadMonitor(shedLoad bool) {
	shared := newSharedResources(n.cfg.UplinkRate, newGovernor(n, allShards))
	n.assessor.Go((&loadMonitor{node: n, shared: shared, mayShed: shedLoad}).run)
}

// run samples until the node closes.
func (m *loadMonitor) run() {
	n := m.node
	m.governors, m.last = make([]governor, len(n.shards)), make([]shardCounters, len(n.shards))
	for i := range m.governors {
		m.governors[i] = newGovernor(n, i)
	}
	for wait, before := governorInterval, (Load{}); ; {
		select {
		case <-n.closing:
			return
		case <-time.After(wait):
		}
		samples := m.sampleShards()
		isCongested := m.shared.govern(n, samples, before.Sessions+before.StandbySessions == 0)
		for i, sample := range samples { // as govern has corrected them
			m.governors[i].addSample(sample)
		}
		if m.mayShed {
			m.governShards(samples, isCongested)
		}
		m.balancer.balanceShards(n, m.governors, n.now())
		load := n.Load()
		m.logChange(before, load)
		if before, wait = load, governorInterval; load.Sessions+load.StandbySessions == 0 && isRelieved(load) && !m.isOverloaded() {
			wait = max(governorInterval, cadence.ComputeDelay(time.Second))
		}
	}
}

func (m *loadMonitor) isOverloaded() bool {
	return slices.ContainsFunc(m.governors, func(g governor) bool { return g.stage != OverloadNone })
}

func (m *loadMonitor) sampleShards() []loadSample {
	samples, quiet := make([]loadSample, len(m.last)), !m.isOverloaded()
	for i, s := range m.node.shards {
		last, now := &m.last[i], m.node.now()
		busy, drops := s.scheduler.BusyTime(now), s.sock.Stats().ReceiveDrops+s.inbox.dropped.Load()+s.inboundLinkDrops.Load()
		samples[i] = loadSample{utilization: min(max(float64(busy-last.busy)/float64(now.Sub(last.at)), 0), 1), overflowed: drops != last.drops}
		last.at, last.busy, last.drops = now, busy, drops
		quiet = quiet && samples[i].utilization < quietUtilization
	}
	if quiet {
		return samples
	}
	for i, s := range m.node.shards {
		if samples[i].utilization < idleUtilization && m.governors[i].stage == OverloadNone {
			continue
		}
		s.finish(func(now mono.Time) {
			last, c := &m.last[i], &s.router.Counters
			packets := c.PacketsIn + c.Mirrored + c.PacketsOut
			elapsed, behind := max(now.Sub(last.packetsAt), governorInterval), s.scheduler.BacklogTime(now)
			samples[i].packetRate = float64(packets-last.packets) / elapsed.Seconds()
			samples[i].backlog = float64(behind-last.behind) / float64(elapsed)
			last.packets, last.behind, last.packetsAt = packets, behind, now
		})
	}
	return samples
}

// governShards publishes the node's state, and reduces or restores video.
func (m *loadMonitor) governShards(samples []loadSample, isCongested bool) {
	n, shared := m.node, max(m.shared.process.reduction, m.shared.quota.reduction, m.shared.uplink.reduction)
	if isCongested {
		for _, s := range n.shards {
			s.post(s.router.IgnoreLocalCongestion)
		}
	}
	levels, used := make([]int, len(samples)), 0.0
	n.mu.Lock()
	for i, g := range m.governors {
		n.loads[i].overload, n.loads[i].videoReduction = g.stage, max(g.reduction, shared)
		levels[i], used = g.reduction, used+g.utilization/float64(len(samples))
	}
	n.overload, n.budget = m.shared.findScarcest(findLeastOverload(n.loads), used)
	n.used = BudgetStats{Threads: used, Process: m.shared.process.utilization, CPUQuota: m.shared.quota.utilization, Uplink: m.shared.uplink.utilization}
	budget := n.budget
	n.mu.Unlock()
	n.videoAtRisk.Store(isVideoAtRisk(n, max(shared, slices.Min(levels)), budget.Used))
	n.schedulers.SetQuotaUsage(m.shared.quota.utilization)
	if max(used, m.shared.process.utilization, m.shared.quota.utilization) > cool {
		gcdefer.Relax()
	}

	sheds := shared > 0 || slices.Max(levels) > 0
	if sheds || m.sheds {
		shedVideo(n, shared, levels)
	}
	m.sheds = sheds
}

func isVideoAtRisk(n *Node, level int, used float64) bool {
	if level == 0 && used < growthLimit {
		return false
	}
	ceiling := findCeiling(listVideoLoads(n), allShards)
	return level > ceiling || level == ceiling && used >= growthLimit
}

// isRelieved reports whether a node refuses nothing and none of its shards reduces video.
func isRelieved(l Load) bool { return l.Overload == OverloadNone && l.VideoReduction == 0 }

func (m *loadMonitor) logChange(before, load Load) {
	switch log := m.node.log; {
	case isRelieved(load) && !isRelieved(before):
		log.Info("sfu: overload ended", "sessions", load.Sessions)
	case load.Overload == OverloadNone && load.VideoReduction > 0:
		if before.Overload != OverloadNone || before.VideoReduction == 0 {
			log.Warn("sfu: video is reduced on a busy shard; others have capacity", "sessions", load.Sessions)
		}
	case load.Overload == before.Overload && (load.Overload == OverloadNone || load.Budget.Resource == before.Budget.Resource):
	case load.Overload >= before.Overload:
		log.Warn("sfu: node overloaded", "resource", load.Budget.Resource, "limit", load.Budget.Limit, "effect", load.Overload.String(), "sessions", load.Sessions)
	default:
		log.Info("sfu: overload eased", "resource", load.Budget.Resource, "effect", load.Overload.String(), "sessions", load.Sessions)
	}
}
