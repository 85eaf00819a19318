package admin

import (
	"slices"
	"testing"
)

// listedCluster is a Cluster that only lists its nodes.
type listedCluster struct {
	Cluster
	nodes []Node
}

func (l listedCluster) ClusterStatus() ClusterStatus { return ClusterStatus{Nodes: l.nodes} }

func TestSecretUsesAreUnknownOnANodeThatSendsNoFingerprints(t *testing.T) {
	o := operations{cfg: Config{
		Relay: &memory{allocations: []Allocation{
			{Node: "old", Realm: "r"}, {Node: "old", Realm: "r"}, {Node: "new", Realm: "r"}, {Node: "new", Realm: "r", SecretFingerprint: "f"},
		}},
		Cluster: listedCluster{nodes: []Node{
			{Name: "idle", Version: "1.2.0"}, {Name: "new", Version: "1.3.0"}, {Name: "old", Version: "1.2.0+20261201000000.04c89282"},
		}},
	}}
	counts, unreachable, err := o.countSecretUses(t.Context())
	if err != nil || counts[SecretID{"r", "f"}] != 1 || !slices.Equal(unreachable, []string{"old"}) {
		t.Errorf("counts %v, unknown on %v, error %v", counts, unreachable, err)
	}
}
