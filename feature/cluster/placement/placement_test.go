package placement

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// newMembers returns nodes a, b, … with a capacity of 100 sessions and the given loads.
func newMembers(sessions ...int) []node.Info {
	var members []node.Info
	for i, n := range sessions {
		members = append(members, node.Info{ID: node.ID(rune('a' + i)), State: node.Alive, Load: node.Load{Sessions: n, MaxSessions: 100}})
	}
	return members
}

func TestOverloadedNodeIsNoReserve(t *testing.T) {
	members := newMembers(10, 10, 10)
	members[1].Load.Overload, members[2].Load.Used = 1, 0.5
	for _, room := range []string{"a", "b", "c", "d", "e", "f"} {
		if got := Standbys(room, members[0], members)[0].ID; got != members[2].ID {
			t.Errorf("room %s has the standby %s", room, got)
		}
	}
	for i, want := range []int{members[0].Load.MaxSessions, 10, 20} {
		if got := EstimateCapacity(members[i].Load); got != want {
			t.Errorf("%+v: capacity for %d, want %d", members[i].Load, got, want)
		}
	}
}

func TestFindScarceResource(t *testing.T) {
	members := []node.Info{
		{State: node.Alive, Load: node.Load{MaxSessions: 100, Resource: "threads", Used: 0.3}},
		{State: node.Alive, Load: node.Load{MaxSessions: 100, Resource: "uplink", Used: 0.6, Overload: 2}},
	}
	for sessions, want := range map[int]string{10: "uplink", 95: ""} {
		if members[0].Load.Sessions = sessions; FindScarceResource(members) != want {
			t.Errorf("with %d sessions: %q, want %q", sessions, FindScarceResource(members), want)
		}
	}
}

func TestPlace(t *testing.T) {
	for _, c := range []struct {
		name     string
		sessions []int
		change   func(m []node.Info, p *Placer)
		want     node.ID // with entry node a; empty: overloaded
	}{
		{"entry node at equal load", []int{5, 5, 5}, nil, "a"},
		{"least loaded", []int{5, 5, 4}, nil, "c"},
		{"relative to capacity", []int{5, 8, 5}, func(m []node.Info, _ *Placer) { m[1].Load.MaxSessions = 200 }, "b"},
		{"CPU noise", []int{0, 0}, func(m []node.Info, _ *Placer) { m[0].Load.CPU = 0.09 }, "a"},
		{"uplink or quota", []int{0, 10}, func(m []node.Info, _ *Placer) { m[0].Load.Used = 0.3 }, "b"},
		{"CPU load", []int{0, 10}, func(m []node.Info, _ *Placer) { m[0].Load.CPU = 0.3 }, "b"},
		{"own region", []int{50, 40, 0}, func(m []node.Info, _ *Placer) { m[2].Region = "eu" }, "b"},
		{"other region when full", []int{80, 0, 10}, func(m []node.Info, _ *Placer) { m[1].Region, m[2].Region = "eu", "eu" }, "b"},
		{"least loaded zone", []int{30, 0, 0}, func(m []node.Info, _ *Placer) { m[0].Zone, m[1].Zone = "1", "1" }, "c"},
		{"not draining", []int{0, 9}, func(m []node.Info, _ *Placer) { m[0].State = node.Draining }, "b"},
		{"not a witness", []int{9, 0}, func(m []node.Info, _ *Placer) { m[1].WitnessOnly = true }, "a"},
		{"entry node preferred", []int{70, 0, 0}, func(_ []node.Info, p *Placer) { p.PreferEntry = true }, "a"},
		{"entry node preferred but full", []int{80, 0, 1}, func(_ []node.Info, p *Placer) { p.PreferEntry = true }, "b"},
		{"below the reserve", []int{53, 53, 52}, nil, "c"},
		{"reserve reached", []int{54, 54, 53}, nil, ""},
		{"reserve in use", []int{70, 75, 50}, func(m []node.Info, _ *Placer) { m[2].State = node.Failed }, "a"},
		{"after a node left", []int{70, 75, 0}, func(m []node.Info, _ *Placer) { m[2].State = node.Left }, ""},
		{"single node", []int{79}, nil, "a"},
		{"single node full", []int{80}, nil, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var p Placer
			members := newMembers(c.sessions...)
			if c.change != nil {
				c.change(members, &p)
			}
			if err := p.CheckCapacity(members); (err != nil) != (c.want == "") {
				t.Errorf("CheckCapacity = %v", err)
			}
			got, err := p.Place("room", members[0], members)
			if got != c.want || errors.Is(err, ErrOverloaded) != (c.want == "") {
				t.Errorf("Place = %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestBurstIsSpreadBeforeGossipReportsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Placer
		members, counts := newMembers(0, 0, 0), map[node.ID]int{}
		for i := range 1000 {
			id, _ := p.Place(strconv.Itoa(i), members[0], members)
			counts[id]++
		}
		for _, n := range members {
			if counts[n.ID] < 26 || counts[n.ID] > 27 {
				t.Errorf("placements = %v, want 26 or 27 on each node", counts)
			}
		}
		<-time.After(rampTime)
		if id, err := p.Place("later", members[0], members); id != "a" {
			t.Errorf("Place after the ramp = %q, %v", id, err)
		}
	})
}

func TestStandbys(t *testing.T) {
	m := newMembers(0, 0, 0, 60, 0, 0, 0)
	m[0].Zone, m[2].Zone = "1", "1"
	m[1].Region = "eu"
	m[3].Load.StandbySessions = 40
	m[5].State, m[6].WitnessOnly = node.Draining, true
	var got []node.ID
	for _, n := range Standbys("room", m[0], m) {
		got = append(got, n.ID)
	}
	if want := []node.ID{"e", "d", "c", "b"}; !slices.Equal(got, want) {
		t.Errorf("Standbys = %v, want %v", got, want)
	}
}

func TestStandbyWithASmallUplinkComesLast(t *testing.T) {
	for _, owner := range []int{0, 100, 1000} {
		m, first := newMembers(0, 0, 0, 0), map[node.ID]int{}
		m[0].Load.UplinkMbps, m[1].Load.UplinkMbps, m[2].Load.UplinkMbps = owner, 20, 10_000
		for i := range 100 {
			first[Standbys(strconv.Itoa(i), m[0], m)[0].ID]++
		}
		if first["b"] > 0 || first["c"] < 30 || first["d"] < 30 {
			t.Errorf("first standbys of an owner with %d Mbit/s: %v", owner, first)
		}
	}
}

func TestStandbysAreSpreadAndStable(t *testing.T) {
	idle, busy, first := newMembers(0, 0, 0), newMembers(10, 40, 5), map[node.ID]int{}
	for i := range 200 {
		room := strconv.Itoa(i)
		id := Standbys(room, idle[0], idle)[0].ID
		first[id]++
		if other := Standbys(room, busy[0], busy)[0].ID; other != id {
			t.Fatalf("load changed the standby of room %s from %s to %s", room, id, other)
		}
	}
	if first["b"] < 70 || first["c"] < 70 {
		t.Errorf("first standbys = %v, want about 100 each", first)
	}
}
