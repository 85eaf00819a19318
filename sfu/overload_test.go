package sfu

import (
	"math"
	"slices"
	"testing"
	"time"
)

// MoveShare moves a share of one shard's load to another, and returns the number of moved sessions.
func MoveShare(n *Node, from, to int, share float64) int {
	return migration{n.shards[from], n.shards[to]}.moveShare(share, true)
}

// MoveWholeConferences packs one shard's conferences onto another, and returns the number of moved sessions.
func MoveWholeConferences(n *Node, from, to int) int {
	return migration{n.shards[from], n.shards[to]}.moveWholeConferences()
}

// feed adds a sample repeatedly and returns the stages that the governor passes. A shard
// with a utilization of 1 is behind.
func (g *governor) feed(samples int, utilization, packetRate float64) (stages []Overload) {
	for range samples {
		g.addSample(loadSample{utilization: utilization, backlog: math.Floor(utilization), packetRate: packetRate})
		stages = append(stages, g.stage)
	}
	return slices.Compact(stages)
}

func newTestGovernor(reserve int) governor {
	return governor{findReserve: func() int { return reserve }}
}

func TestSlowdownSparesTheOldestMeeting(t *testing.T) {
	for _, overflowed := range []bool{false, true} {
		g := newTestGovernor(30)
		g.feed(50, 0.7, 70_000)
		for range 1600 * time.Millisecond / governorInterval {
			g.addSample(loadSample{utilization: 1, backlog: 1, packetRate: 50_000, overflowed: overflowed})
		}
		brief := g.reduction
		if g.feed(30, 1, 50_000); brief != 30 || g.reduction != maxReduction {
			t.Errorf("overflowed %t: level %d after a brief slowdown, and %d after a long one", overflowed, brief, g.reduction)
		}
	}
}

func TestGovernorStages(t *testing.T) {
	g := newTestGovernor(0)
	for _, step := range []struct {
		name              string
		samples           int
		utilization, rate float64
		want              []Overload
	}{
		{"idle but scheduled late", 300, 1, 5000, []Overload{0}},
		{"half loaded", 50, 0.5, 50_000, []Overload{0}},
		{"one stall", 2, 1, 50_000, []Overload{0}},
		{"below the limit", 50, 0.75, 75_000, []Overload{0}},
		{"near the limit", 50, 0.85, 85_000, []Overload{0, 1}},
		{"never asleep for 4 s, but keeping up", 20, 0.97, 90_000, []Overload{1}},
		{"hysteresis", 300, 0.77, 75_000, []Overload{1}},
		{"one stall near the limit", 2, 1, 75_000, []Overload{1}},
		{"a longer one", 1, 1, 75_000, []Overload{2}},
		{"as full as admission allows", 60, 0.77, 75_000, []Overload{2, 1}},
		{"saturated", 8, 1, 100_000, []Overload{1, 2, 3}},
		{"without headroom", 300, 0.87, 5000, []Overload{3}},
		{"emptied, and scheduled late", 150, 1, 0, []Overload{3, 2, 1, 0}},
	} {
		if got := g.feed(step.samples, step.utilization, step.rate); !slices.Equal(got, step.want) {
			t.Fatalf("%s: stages %d, want %d", step.name, got, step.want)
		}
	}
}

func TestShortPeaksDoNotKeepANodeClosed(t *testing.T) {
	g := newTestGovernor(0)
	g.feed(20, 0.85, 85_000)
	for range 4 {
		g.feed(9, 0.68, 70_000)
		g.feed(1, 0.99, 70_000)
	}
	if g.stage != OverloadNone {
		t.Errorf("stage %d at a mean utilization of 0.71", g.stage)
	}
}

func TestGovernorSettles(t *testing.T) {
	g := newTestGovernor(0)
	var reductions []int
	for range 1500 {
		g.feed(1, min(1, 1.5-1.3*float64(g.reduction)/maxReduction), 50_000)
		reductions = append(reductions, g.reduction)
	}
	if late := slices.Compact(reductions[1000:]); len(late) != 1 || g.utilization < 0.7 || g.utilization > saturated {
		t.Errorf("reductions %v at a utilization of %.2f", late, g.utilization)
	}
}

func TestOverloadedShardIsRelieved(t *testing.T) {
	loads := []load{{sessions: 5, busy: 0.2, overload: OverloadReducesVideo}, {sessions: 90, busy: 0.7}}
	for _, on := range [][]int{{0, 0}, {5, 0}} {
		if choose(loads, on, 64, new(Placement)) != 1 {
			t.Errorf("a conference on %v grows on the overloaded shard", on)
		}
	}
	busy := governor{stage: OverloadRefusesMeetings, utilization: 0.85, packetRate: 80_000}
	for other, want := range map[*governor]float64{
		{}: 0.5, {utilization: 0.4, packetRate: 40_000}: 0.25, {utilization: 0.4, packetRate: 70_000}: 0, {utilization: 0.6}: 0, &busy: 0,
	} {
		if from, to, share := planBalance([]governor{*other, busy}); share != want || share > 0 && (from != 1 || to != 0) {
			t.Errorf("with %+v: moves %v from %d to %d, want %v", other, share, from, to, want)
		}
	}
}

// FindLocalEndpoint returns one of the endpoints that a cascaded conference has on this node.
func FindLocalEndpoint(b *Bridge) *Endpoint {
	b.conf.mu.Lock()
	defer b.conf.mu.Unlock()
	for _, e := range b.conf.endpoints {
		return &Endpoint{e: e}
	}
	return nil
}
