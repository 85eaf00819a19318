package placement

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestZoneRuleNamesMissingRole(t *testing.T) {
	at := func(id node.ID, region, zone string) node.Info {
		return node.Info{ID: id, State: node.Alive, Region: region, Zone: zone}
	}
	owner, neighbor, second, abroad, unlabeled := at("a1", "eu", "a"), at("a2", "eu", "a"), at("b", "eu", "b"), at("u", "us", "a"), at("x", "eu", "")
	witness, failed := at("w", "eu", "c"), at("f", "eu", "c")
	witness.WitnessOnly, failed.State = true, node.Failed
	for _, c := range []struct {
		rule         ZoneRule
		region, want string
		others       []node.Info
	}{
		{"", "", "", []node.Info{neighbor}},
		{"", "eu", "standby", []node.Info{abroad}},
		{SeparateStandby, "", "standby", []node.Info{neighbor, unlabeled, witness, failed}},
		{SeparateStandby, "", "", []node.Info{abroad}},
		{SeparateStandby, "eu", "standby", []node.Info{neighbor, abroad}},
		{SeparateAll, "", "witness", []node.Info{neighbor, second, unlabeled, failed}},
		{SeparateAll, "", "", []node.Info{second, witness}},
		{SeparateAll, "eu", "", []node.Info{second, abroad}},
	} {
		if got := c.rule.FindMissingRole(owner, append(c.others, owner), c.region); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestFullRegionDoesNotSpillOver(t *testing.T) {
	full := node.Info{ID: "full", State: node.Alive, Region: "eu", Load: node.Load{Sessions: 9, MaxSessions: 10}}
	idle := node.Info{ID: "idle", State: node.Alive, Region: "us", Load: node.Load{MaxSessions: 1000}}
	placer := Placer{PreferEntry: true}
	if id, err := placer.PlaceInRegion("eu", "room", idle, []node.Info{full, idle}); !errors.As(err, new(*RegionError)) {
		t.Errorf("got %q, %v", id, err)
	}
	full.Load.Sessions = 1
	if id, err := placer.PlaceInRegion("eu", "room", idle, []node.Info{full, idle}); id != full.ID {
		t.Errorf("got %q, %v", id, err)
	}
}
