package sfu

import (
	"fmt"
	"math"
	"os"
	"time"

	"github.com/sotto-edge/sotto/internal/net/uplink"
	"github.com/sotto-edge/sotto/internal/system/cpuquota"
)

// Resource is something that a node can run short of. The nodes of a cluster exchange these values.
type Resource string

// The resources of a node's budget.
const (
	ResourceThreads  Resource = "threads"
	ResourceProcess  Resource = "process" // the CPU time of all goroutines
	ResourceCPUQuota Resource = "cpu_quota"
	ResourceUplink   Resource = "uplink"
)

// Describe returns the resource's name in a sentence.
func (r Resource) Describe() string {
	switch r {
	case ResourceCPUQuota:
		return "CPU quota"
	case ResourceUplink:
		return "uplink bandwidth"
	}
	return "CPU time"
}

// Budget describes the resource of which a node has the least to spare.
type Budget struct {
	Resource Resource
	// Used is its used share, from 0 to 1. New meetings are refused from 0.8.
	Used float64
	// Limit tells operators its size, such as "eth0, 1000 Mbit/s". It is empty for the threads.
	Limit string
}

const (
	// maxOtherShare is the most that other work counts against a shared resource. A backup or a transcoder
	// takes whatever is left, so that no amount of shedding would make the resource look free.
	maxOtherShare = 0.5
	// minMediaShare keeps a burst of joins on an otherwise idle node from counting as overload.
	minMediaShare = 0.1
	// backlogDemand is assumed while a shard is behind, because a quota does not show how much more is needed.
	backlogDemand = 1.4
	// overflowDemand is assumed once its input is lost, which includes the audio of every meeting.
	overflowDemand = 3

	// Video is reduced from one share of a shared resource to the other, before a queue forms. A queue would
	// lower the bandwidth estimates in all meetings, and a throttled quota delays all audio.
	sharedShedFrom = 0.9
	sharedShedTo   = 0.82

	// The numbers of samples above that share before video is reduced. A garbage collection or a few joins
	// can use up a small quota for a while.
	uplinkPatience = 2
	quotaPatience  = 4
	urgentDemand   = 1.2 // needs none

	// ignoreInterval is the least number of samples after which the estimators ignore the uplink's queue again, unless video is reduced.
	ignoreInterval = 25

	// frameOverhead is the size of the Ethernet, IPv4 and UDP headers.
	frameOverhead = 42
)

// sharedGovernor governs a resource that all shards draw on.
type sharedGovernor struct {
	governor
	patience int

	limit   string
	reduced bool // by the last sample; the next one shows only a part of the effect
}

// addSample takes the share of the resource that was asked for, the part of it that is media, and whether
// packets were lost for lack of it.
func (g *sharedGovernor) addSample(demand, media float64, overflowed bool) {
	demand = min(demand, media+maxOtherShare)
	g.utilization += (min(demand, 1) - g.utilization) / 4
	before := g.reduction
	if g.saturatedSamples++; demand < sharedShedFrom {
		g.saturatedSamples = 0
		g.restoreVideo(demand, sharedShedTo, 1)
	} else if reserve := g.findReserve(); reserve > 0 && g.reduction == reserve && demand < 1 && !overflowed {
		g.saturatedSamples = 0 // the oldest meeting does not pay for headroom
	} else if !g.reduced && (g.saturatedSamples >= g.patience || overflowed || demand > urgentDemand) {
		g.reduceVideo(int(math.Ceil((1-sharedShedTo/demand)*float64(maxReduction-g.reduction))), overflowed)
	}
	g.reduced = g.reduction > before
	g.updateStage()
}

// sharedResources measures and governs a node's cores, its CPU quota and its uplink.
type sharedResources struct {
	process       sharedGovernor
	quota, uplink sharedGovernor
	processMeter  cpuquota.ProcessMeter
	quotaMeter    cpuquota.Meter
	uplinkMeter   *uplink.Meter
	ignoreIn      int // samples
}

func newSharedResources(uplinkRate int64, base governor) sharedResources {
	return sharedResources{
		process:     sharedGovernor{patience: quotaPatience, governor: base},
		quota:       sharedGovernor{patience: quotaPatience, governor: base},
		uplink:      sharedGovernor{patience: uplinkPatience, governor: base},
		quotaMeter:  cpuquota.Meter{Root: os.DirFS("/")},
		uplinkMeter: uplink.NewMeter(float64(uplinkRate)),
	}
}

// governQuota also corrects the shards' samples: a throttled thread looks busy and behind, but it is
// the quota that is short. If other work uses so much of it that the quota's governor will never
// reduce the oldest meeting's video, the samples stay as they are, so that the shards' governors can.
func (r *sharedResources) governQuota(u cpuquota.Usage, shards []loadSample) {
	if u.Cores == 0 {
		r.quota.addSample(0, 0, false)
		return
	}
	media, overflowed := measureMediaShare(u, shards)
	for i, s := range shards {
		if u.Throttled {
			u.Share = max(u.Share, backlogDemand*s.backlog)
		}
		if u.Throttled && media+maxOtherShare >= 1 {
			shards[i] = loadSample{utilization: min(s.utilization, u.Cores, cool), packetRate: s.packetRate}
		}
	}
	if u.Throttled && overflowed {
		u.Share = overflowDemand
	}
	r.quota.limit = fmt.Sprintf("%.3g CPUs", u.Cores)
	r.quota.addSample(u.Share, media, overflowed)
}

// governProcess covers the work beside the shards, such as reading TCP and TLS, which competes with them for the cores.
func (r *sharedResources) governProcess(u cpuquota.Usage, shards []loadSample) {
	media, overflowed := measureMediaShare(u, shards)
	r.process.limit = fmt.Sprintf("%.3g CPUs", u.Cores)
	r.process.addSample(u.Share, media, overflowed)
}

// measureMediaShare returns the share of u.Cores that counts as media, and whether a shard has lost input.
func measureMediaShare(u cpuquota.Usage, shards []loadSample) (media float64, overflowed bool) {
	for _, s := range shards {
		media, overflowed = media+s.utilization/u.Cores, overflowed || s.overflowed
	}
	if media >= minMediaShare { // signaling and replication then belong to it
		media = max(media, u.OwnShare)
	}
	return media, overflowed
}

// governUplink reports whether the bandwidth estimators should ignore the uplink's queue. Otherwise they
// would take video from all meetings alike, and hide the overload.
func (r *sharedResources) governUplink(u uplink.Usage) (ignore bool) {
	if u.Rate > 0 {
		r.uplink.limit = fmt.Sprintf("%s, %g Mbit/s", u.Device, math.Round(u.Rate/1e5)/10)
	}
	r.uplink.addSample(u.Share, u.MediaShare, u.Full)
	r.ignoreIn = max(0, r.ignoreIn-1)
	if ignore = r.uplink.reduced || r.ignoreIn == 0 && (u.Full || r.uplink.saturatedSamples == 1); ignore {
		r.ignoreIn = ignoreInterval
	}
	return ignore
}

// govern measures the resources, unless the node is idle. A standby is not: a takeover can fill its uplink at once.
// It reports whether the node's own queues are congested, which the bandwidth estimators should ignore.
func (r *sharedResources) govern(n *Node, shards []loadSample, idle bool) (isCongested bool) {
	r.governProcess(r.processMeter.Measure(time.Now()), shards)
	if idle {
		r.governQuota(cpuquota.Usage{}, nil)
		r.governUplink(uplink.Usage{})
		return false
	}
	r.governQuota(r.quotaMeter.Measure(time.Now()), shards)
	return r.governUplink(r.uplinkMeter.Measure(time.Now(), countOfferedMedia(n))) || r.quota.reduced || r.process.reduced
}

func countOfferedMedia(n *Node) (m uplink.Media) {
	for _, s := range n.shards {
		stats := s.sock.Stats()
		packets := stats.SentDatagrams + stats.SendDrops
		m.Packets, m.Dropped = m.Packets+packets, m.Dropped+stats.SendDrops
		m.Bytes += stats.SentBytes + s.sock.CountDroppedBytes() + frameOverhead*packets + s.tunneledBytes.Load()
	}
	return m
}

// findScarcest returns the node's stage and budget, given those of its threads.
func (r *sharedResources) findScarcest(stage Overload, used float64) (Overload, Budget) {
	budget := Budget{Resource: ResourceThreads, Used: used}
	compare := func(resource Resource, g *sharedGovernor) {
		if g.stage > stage || g.stage == stage && g.utilization > budget.Used {
			stage, budget = g.stage, Budget{resource, g.utilization, g.limit}
		}
	}
	compare(ResourceProcess, &r.process)
	compare(ResourceCPUQuota, &r.quota)
	compare(ResourceUplink, &r.uplink)
	return stage, budget
}
