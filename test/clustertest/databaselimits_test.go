//go:build linux

package clustertest

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A test cannot set a node's clock, so it replaces the database's.
func TestWrongClockIsAFault(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 1, Manual: true})
	delayClock := func(by string) {
		must.Get(cluster.Database.Query(must.Context(t), `ALTER ROLE CURRENT_USER SET search_path = public, pg_catalog;
			CREATE OR REPLACE FUNCTION public.clock_timestamp() RETURNS timestamptz LANGUAGE sql
			RETURN pg_catalog.clock_timestamp() - interval '`+by+`'`))(t)
	}
	delayClock("7 min")
	must.Succeed(t, cluster.Form(must.Context(t)))
	n := cluster.Nodes[0]
	readFault := func() float64 { return must.Get(n.Metrics(must.Context(t)))(t)[`sotto_fault{fault="clock_wrong"}`] }
	must.WaitFor(t, "the fault", func() bool { return readFault() == 1 })
	awaitSinglePoints(t, n, "no standby", "s ahead of the database's")
	awaitDoctorLine(t, n, "fail", "the clock of node n1")
	delayClock("0")
	must.WaitFor(t, "the end of the fault", func() bool { return readFault() == 0 })
}

func TestMembersAreComparedWithMaxConnections(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	const warning = "max_connections is 300, and 12 busy nodes"
	cluster := startCluster(t, lab.Config{Nodes: 1})
	first := cluster.Nodes[0]
	for count := 2; count <= 12; count++ {
		n := must.Get(cluster.AddNode(lab.NodeConfig{}))(t)
		out, notes, err := n.Exec(must.Context(t), "ctl", "--config", n.ConfigFile, "cluster", "join", ctl(t, first, "cluster", "token"))
		if err != nil || strings.Contains(out+notes, "max_connections") != (count == 12) {
			t.Fatalf("join of node %d: %s%s%v", count, out, notes, err)
		}
	}
	awaitSinglePoints(t, first, warning, "no standby")
	awaitDoctorLine(t, first, "warn", warning)
}
