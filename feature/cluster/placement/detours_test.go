package placement

import (
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestUnreachableNodesAreTheLastResort(t *testing.T) {
	a, b := node.Info{ID: "a", State: node.Alive, Region: "eu"}, node.Info{ID: "b", State: node.Alive, Region: "us"}
	p := Placer{PreferEntry: true}
	check := func(region, room string, want node.ID) {
		t.Helper()
		if got, err := p.PlaceInRegion(region, room, a, []node.Info{a, b}); got != want {
			t.Errorf("placed on %q (%v), want %s", got, err, want)
		}
	}
	p.Detours.Add("moved", a.ID)
	check("", "moved", b.ID)
	check("eu", "moved", a.ID)
	check("", "other", a.ID)
	a.Load.StrandedClients = 2
	check("", "other", b.ID)
	check("eu", "other", a.ID)
	b.Load.StrandedClients = 2
	check("", "other", a.ID)
}
