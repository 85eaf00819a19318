package redundancy

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestInstancesAreCountedByMachine(t *testing.T) {
	nodes := []node.Info{{ID: "a", Link: netip.MustParseAddrPort("198.18.0.1:8445")}, {ID: "b", Link: netip.MustParseAddrPort("198.18.0.2:8445")}}
	for _, tt := range []struct {
		onA, onB []string
		want     string
	}{
		{nil, nil, "it works on no machine"},
		{[]string{Local}, []string{"127.0.0.1:1"}, ""},
		{[]string{Local, "[::1]:1"}, []string{"198.18.0.1:2"}, "it works only on node a"},
		{[]string{"198.18.0.9:1"}, []string{"[::ffff:198.18.0.9]:2"}, "it works only on the machine at 198.18.0.9"},
		{[]string{"198.18.0.8:1", "198.18.0.9:1"}, nil, ""},
	} {
		reports := make([]Report, 2)
		reports[0].AddService(Service{Name: "it", Instances: tt.onA})
		reports[1].AddService(Service{Name: "it", Instances: tt.onB})
		var got string
		for _, f := range mergeReports(nodes, reports).SinglePoints {
			got += f.Found
		}
		if got != tt.want {
			t.Errorf("%q and %q: got %q, want %q", tt.onA, tt.onB, got, tt.want)
		}
	}
}

func TestDatabaseOutageHidesItsConsequences(t *testing.T) {
	r := Report{databaseDown: true}
	r.AddSinglePoint(Database, "it does not answer", "restore it")
	r.AddSinglePoint(Recordings, "they are not copied", "check the bucket")
	r.AddService(Service{Kind: Recorder, Name: "recording", Remedy: "approve a connector"})
	if got := mergeReports([]node.Info{{ID: "a"}}, []Report{r}).SinglePoints; len(got) != 1 || got[0].Remedy != "restore it" {
		t.Errorf("got %v", got)
	}
}
