package sfu

import (
	"slices"
	"testing"
)

// A conference stays together while it is small and its shard has room, and takes a further one beyond.
func TestChoose(t *testing.T) {
	const together = 4
	for _, c := range []struct {
		name  string
		loads []load
		on    []int
		want  int
		count Placement
	}{
		{"the first", []load{{sessions: 2, busy: 0.3}, {sessions: 1, busy: 0.3}, {sessions: 3, busy: 0.3}}, []int{0, 0, 0}, 1, Placement{First: 1}},
		{"the first of an idle node", []load{{sessions: 0, busy: 0}, {sessions: 0, busy: 0}}, []int{0, 0}, 0, Placement{First: 1}},
		{"the first joins the fullest light shard", []load{{sessions: 0, busy: 0}, {sessions: 1, busy: 0}, {sessions: 3, busy: 0.2}}, []int{0, 0, 0}, 2, Placement{Packed: 1}},
		{"the first beside a light shard that is full", []load{{sessions: 4, busy: 0}, {sessions: 0, busy: 0}}, []int{0, 0}, 1, Placement{First: 1}},
		{"small", []load{{sessions: 3, busy: 0}, {sessions: 0, busy: 0}}, []int{3, 0}, 0, Placement{Together: 1}},
		{"where most are", []load{{sessions: 1, busy: 0}, {sessions: 5, busy: 0}}, []int{1, 3}, 1, Placement{Together: 1}},
		{"large", []load{{sessions: 4, busy: 0}, {sessions: 0, busy: 0}}, []int{4, 0}, 1, Placement{Spread: 1}},
		{"large and even", []load{{sessions: 4, busy: 0}, {sessions: 4, busy: 0}}, []int{4, 4}, 0, Placement{Spread: 1}},
		{"small on a full shard", []load{{sessions: 8, busy: 0}, {sessions: 0, busy: 0}}, []int{1, 0}, 1, Placement{Spread: 1}},
		{"small on a busy shard", []load{{sessions: 2, busy: 0.9}, {sessions: 5, busy: 0.1}}, []int{2, 0}, 1, Placement{Spread: 1, Cooler: 1}},
		{"the first beside a busy shard", []load{{sessions: 0, busy: 0.9}, {sessions: 5, busy: 0.1}}, []int{0, 0}, 1, Placement{First: 1, Cooler: 1}},
		{"all busy", []load{{sessions: 2, busy: 0.9}, {sessions: 5, busy: 0.9}}, []int{2, 0}, 0, Placement{Together: 1}},
		{"one shard", []load{{sessions: 7, busy: 0.9}}, []int{7}, 0, Placement{Spread: 1}},
	} {
		var count Placement
		if got := choose(c.loads, c.on, together, &count); got != c.want || count != c.count {
			t.Errorf("%s: shard %d, %+v", c.name, got, count)
		}
	}
}

func TestConferenceFillsOneShardBeforeTheNext(t *testing.T) {
	loads, on := make([]load, 64), make([]int, 64)
	for range 150 {
		i := choose(loads, on, 64, new(Placement))
		loads[i].sessions++
		on[i]++
	}
	if want := append([]int{64, 64, 22}, make([]int, 61)...); !slices.Equal(on, want) {
		t.Errorf("sessions by shard: %v", on)
	}
}

// Twenty hosts arrive before their guests. Their meetings must not all land on one shard because it is still idle.
func TestMeetingsThatStartTogetherAreSpread(t *testing.T) {
	loads := make([]load, 4)
	for range 20 {
		i := choose(loads, make([]int, len(loads)), 64, new(Placement))
		loads[i].sessions++
		loads[i].starting++
	}
	for i, l := range loads {
		if l.sessions > 8 {
			t.Errorf("shard %d got %d of 20 meetings", i, l.sessions)
		}
	}
}
