package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/uplink"
	"github.com/sotto-edge/sotto/internal/system/cpuquota"
)

func TestSharedResourceSettles(t *testing.T) {
	for _, c := range []struct {
		name          string
		media, others float64
		want          Overload
		maxReduction  int
	}{
		{"below the limit", 0.78, 0, OverloadNone, 0},
		{"above 80 %", 0.85, 0, OverloadRefusesMeetings, 0},
		{"with relayed traffic", 0.45, 0.4, OverloadRefusesMeetings, 0},
		{"beside a backup", 0.2, 0.8, OverloadNone, 0},
		{"twice the capacity", 2, 0, OverloadReducesVideo, 25},
		{"four times", 4, 0, OverloadRefusesJoins, 33},
	} {
		for _, ceiling := range []float64{1, 9} { // a quota does not show by how much it is exceeded
			g := sharedGovernor{patience: quotaPatience, governor: newTestGovernor(30)}
			peak := 0
			for range 100 {
				media := c.media * (1 - float64(g.reduction)/maxReduction)
				g.addSample(min(media+c.others, ceiling), media, false)
				peak = max(peak, g.reduction)
			}
			if g.stage != c.want || peak > c.maxReduction || g.utilization >= sharedShedFrom {
				t.Errorf("%s: stage %d at %.2f, after a reduction of %d", c.name, g.stage, g.utilization, peak)
			}
			for range 150 {
				g.addSample(0, 0, false)
			}
			if g.stage != OverloadNone {
				t.Errorf("%s: stage %d half a minute after the load", c.name, g.stage)
			}
		}
	}
}

func TestOldestConferenceOutlastsABacklog(t *testing.T) {
	g := sharedGovernor{patience: quotaPatience, governor: newTestGovernor(20)}
	levels := map[int]int{}
	for range 60 {
		g.addSample(1, 1, false)
		levels[g.reduction]++
	}
	if levels[20] < reservePatience || g.reduction != maxReduction {
		t.Errorf("samples by level: %v", levels)
	}
}

func TestOldestConferenceKeepsItsVideoWhileTheResourceLasts(t *testing.T) {
	g := sharedGovernor{patience: quotaPatience, governor: newTestGovernor(20)}
	for range 100 {
		g.addSample(0.97, 0.97, false)
	}
	if g.reduction != 20 {
		t.Errorf("the reduction is %d, want that of all other conferences", g.reduction)
	}
}

func TestOverflowUnderAQuotaShedsMostVideoAtOnce(t *testing.T) {
	r := newSharedResources(0, newTestGovernor(35))
	r.governQuota(cpuquota.Usage{Cores: 0.25, Share: 1, Throttled: true}, []loadSample{{utilization: 1, backlog: 1, overflowed: true}})
	if r.quota.reduction < 30 {
		t.Errorf("the reduction is %d", r.quota.reduction)
	}
}

func TestShardShedsVideoOnlyIfSaturatedWhileOtherWorkUsesTheQuota(t *testing.T) {
	const reserve = 35
	findReduction := func(cores float64, sample loadSample) int {
		r, thread := newSharedResources(0, newTestGovernor(reserve)), newTestGovernor(reserve)
		for range 50 {
			shards := []loadSample{sample}
			r.governQuota(cpuquota.Usage{Cores: cores, Share: 1, OwnShare: sample.utilization / cores, Throttled: true}, shards)
			thread.addSample(shards[0])
		}
		return max(thread.reduction, r.quota.reduction)
	}
	for _, cores := range []float64{1, 2, 2.2, 2.5, 3, 4, 16} {
		for _, overflowed := range []bool{false, true} {
			if got := findReduction(cores, loadSample{utilization: 1, backlog: 1, overflowed: overflowed, packetRate: 100_000}); got <= reserve {
				t.Errorf("a quota of %v CPUs, overflow %t: the reduction is %d, which spares the oldest meeting", cores, overflowed, got)
			}
		}
		if got := findReduction(cores, loadSample{utilization: 0.3, backlog: 1, packetRate: 100_000}); got > 0 {
			t.Errorf("a quota of %v CPUs: a lightly loaded shard reduces by %d", cores, got)
		}
	}
}

func TestBudgetNamesTheScarcestResource(t *testing.T) {
	r := newSharedResources(0, newTestGovernor(0))
	var thread governor
	for _, step := range []struct {
		quota, uplink float64
		want          Budget
	}{
		{0.2, 0.1, Budget{Resource: ResourceThreads}},
		{0.4, 0.6, Budget{Resource: ResourceUplink, Limit: "eth0, 30 Mbit/s"}},
		{1, 0.85, Budget{Resource: ResourceCPUQuota, Limit: "0.25 CPUs"}},
	} {
		for range 20 {
			shards := []loadSample{{utilization: max(0.3, step.quota), backlog: step.quota, packetRate: 50_000}}
			r.governQuota(cpuquota.Usage{Cores: 0.25, Share: step.quota, Throttled: step.quota == 1}, shards)
			r.governUplink(uplink.Usage{Device: "eth0", Rate: 30e6, Share: step.uplink, MediaShare: step.uplink})
			thread.addSample(shards[0])
		}
		_, got := r.findScarcest(thread.stage, thread.utilization)
		if got.Used = 0; got != step.want || thread.reduction > 0 {
			t.Errorf("%+v: got %+v, and the thread reduces by %d", step, got, thread.reduction)
		}
	}
}

func TestNewestConferencesLoseVideoFirst(t *testing.T) {
	for _, c := range []struct {
		level  int
		shards []int
		want   []float64 // the newest conference first
	}{
		{0, []int{0, 0}, []float64{0, 0, 0, 0}},
		{5, []int{0, 0}, []float64{0.5, 0, 0, 0}},
		{25, []int{0, 0}, []float64{1, 1, 0.5, 0}},
		{40, []int{0, 0}, []float64{1, 1, 1, 1}},
		{0, []int{30, 0}, []float64{0, 1, 0, 0.5}},
		{10, []int{10, 0}, []float64{1, 0.5, 0, 0}},
	} {
		var loads []videoLoad
		for _, i := range []int64{3, 2, 1, 0} {
			l := videoLoad{startedAt: time.Unix(i, 0), total: 90, slots: make([]float64, 2)}
			l.slots[i%2] = 90
			loads = append(loads, l)
		}
		planShedding(loads, c.level, c.shards)
		var got []float64
		for _, l := range loads {
			got = append(got, l.reduction[l.startedAt.Unix()%2])
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// Reading TLS takes most of the cores, while the shards are far from busy.
func TestBudgetCountsTheWholeProcess(t *testing.T) {
	for _, c := range []struct {
		name       string
		shard      loadSample
		overloaded bool
	}{
		{"media", loadSample{utilization: 0.3, packetRate: 50_000}, true},
		{"no media", loadSample{}, false},
	} {
		r := newSharedResources(0, newTestGovernor(0))
		for range 20 {
			r.governProcess(cpuquota.Usage{Cores: 1, Share: 0.85, OwnShare: 0.85}, []loadSample{c.shard})
		}
		if stage, budget := r.findScarcest(OverloadNone, c.shard.utilization); (stage != OverloadNone) != c.overloaded || c.overloaded && budget.Resource != ResourceProcess {
			t.Errorf("%s: stage %v, %+v", c.name, stage, budget)
		}
	}
}
