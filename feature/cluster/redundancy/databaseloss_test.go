package redundancy

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestMachineLoss(t *testing.T) {
	lost, other, external := netip.MustParseAddr("198.18.0.1"), netip.MustParseAddr("198.18.0.2"), netip.MustParseAddr("198.18.0.9")
	primaryAt := func(a netip.Addr) databaseHost { return databaseHost{dialed: a, server: a} }
	standbyAt := func(a netip.Addr) databaseHost { return databaseHost{dialed: a, server: a, standby: true} }
	patroni := replicationState{connected: 1, synchronous: 1, names: "db2", hasPatroni: true}
	for name, c := range map[string]struct {
		state replicationState
		hosts []databaseHost
		want  string
	}{
		"external":               {replicationState{}, []databaseHost{primaryAt(external)}, ""},
		"alone on the member":    {replicationState{}, []databaseHost{primaryAt(lost)}, "no synchronous standby"},
		"under Patroni":          {patroni, []databaseHost{primaryAt(lost), standbyAt(other)}, ""},
		"both on one machine":    {patroni, []databaseHost{primaryAt(lost), standbyAt(lost)}, "leads to no standby"},
		"proxy on the member":    {patroni, []databaseHost{{dialed: lost, server: external}}, "leads to no standby"},
		"proxies on two members": {patroni, []databaseHost{{dialed: lost, server: external}, {dialed: other, server: external}}, ""},
		"promoted by hand":       {replicationState{1, 1, "db2", false}, []databaseHost{primaryAt(lost), standbyAt(other)}, "no Patroni"},
		"the only standby":       {replicationState{1, 1, "db2", false}, []databaseHost{primaryAt(external), standbyAt(lost)}, "every commit would wait"},
		"one of two standbys":    {replicationState{2, 2, "ANY 1 (a, b)", false}, []databaseHost{primaryAt(external), standbyAt(lost), standbyAt(other)}, ""},
		"two of two standbys":    {replicationState{2, 2, "FIRST 2 (a, b)", false}, []databaseHost{primaryAt(external), standbyAt(lost), standbyAt(other)}, "every commit would wait"},
		"an asynchronous one":    {replicationState{1, 0, "", false}, []databaseHost{primaryAt(external), standbyAt(lost)}, ""},
	} {
		var r Report
		layout := databaseLayout{c.state, "n3", c.hosts, func(node.ID) bool { return false }, false}
		layout.checkMachineLoss(&r, node.Info{ID: "n1", Link: netip.AddrPortFrom(lost, 8445)})
		if !strings.Contains(r.StartObstacle, c.want) || c.want == "" && r.StartObstacle != "" {
			t.Errorf("%s: the obstacle is %q, want %q", name, r.StartObstacle, c.want)
		}
	}
}

func TestBlockedCommitsEndMeetingsOnlyWithoutAThirdNode(t *testing.T) {
	lost, external := netip.MustParseAddr("198.18.0.1"), netip.MustParseAddr("198.18.0.9")
	for _, isWitness := range []bool{false, true} {
		var r Report
		databaseLayout{
			replicationState: replicationState{connected: 1, synchronous: 1, names: "db2"}, self: "n2", isWitness: isWitness,
			hosts:      []databaseHost{{dialed: external, server: external}, {dialed: lost, server: lost, standby: true}},
			hasPrimary: func(node.ID) bool { return false },
		}.checkMachineLoss(&r, node.Info{ID: "n1", Link: netip.AddrPortFrom(lost, 8445)})
		if (r.Obstacle != "") != isWitness {
			t.Errorf("the database is the witness: %t, and the obstacle is %q", isWitness, r.Obstacle)
		}
	}
}

func TestSingleIdentityServiceIsAnObstacle(t *testing.T) {
	nodes := []node.Info{{ID: "n1"}, {ID: "n2"}}
	running := Report{Services: []Service{{Kind: Identity, Name: "the identity service", Instances: []string{Local}}}}
	if got := mergeReports(nodes, []Report{running, {}}).StartObstacle; got != "the identity service works only on node n1" {
		t.Errorf("with one instance, the obstacle is %q", got)
	}
	if got := mergeReports(nodes, []Report{running, running}).StartObstacle; got != "" {
		t.Errorf("with two instances, the obstacle is %q", got)
	}
}
