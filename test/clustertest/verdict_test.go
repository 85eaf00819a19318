//go:build linux

package clustertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitStatus returns the first output of `sotto ctl cluster status` that contains a text.
func awaitStatus(t *testing.T, n *lab.Node, want string) (status string) {
	t.Helper()
	awaitSubstring(t, want, func() string {
		status = ctl(t, n, "cluster", "status")
		return status
	})
	return status
}

// No node claims N+1 while two are not connected, not even the one that reaches both.
func TestBrokenLinkWithdrawsTheVerdict(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{})
	awaitStatus(t, cluster.Nodes[2], "N+1 holds")
	must.Succeed(t, cluster.Separate(cluster.Nodes[0], cluster.Nodes[1]))
	for _, n := range cluster.Nodes {
		wantText(t, awaitStatus(t, n, "nodes n1 and n2 appear to be running, but are not connected"), "N+1 does not hold")
	}
	must.WaitFor(t, "the metric to follow", func() bool { return readMetric(t, cluster.Nodes[0], "sotto_cluster_redundant") == 0 })
	must.Succeed(t, cluster.Heal())
	awaitStatus(t, cluster.Nodes[2], "N+1 holds")
}

// The clients share one address, so the standby stays in service.
func TestUnreachableStandbyWithdrawsTheVerdict(t *testing.T) {
	cluster := startEntryCluster(t, 2)
	owner := startMeeting(t, cluster, 2, withoutVideo).waitUntilProtected()
	standby := cluster.Others(owner)[0]
	awaitStatus(t, owner, "either node may fail")
	must.Succeed(t, standby.CutFromClients())
	reason := "does not reach their hot standby, node " + standby.Name
	for _, n := range cluster.Nodes {
		wantText(t, awaitStatus(t, n, reason), "N+1 does not hold")
	}
	wantText(t, runDoctor(t, owner), reason)
	must.Succeed(t, standby.Heal())
	awaitStatus(t, owner, "either node may fail")
}

// Row H1. The large node in another region is no reserve for a pinned organization.
func TestStatusCountsOnlyThePinnedRegion(t *testing.T) {
	suite.Require(t, suite.Cluster)
	nodes := map[int]lab.NodeConfig{}
	for i, region := range []string{"eu", "eu", "us"} {
		nodes[i] = lab.NodeConfig{TOML: fmt.Sprintf("cluster.region = %q\nmedia.max_sessions = %d", region, []int{100, 3, 100}[i])}
	}
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Services: true, Node: nodes, TOML: `cluster.placement = "entry"`})
	n1, abroad := cluster.Nodes[0], cluster.Nodes[2]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1))
	pinOrganization(t, cluster, "eu")
	awaitStatus(t, abroad, "in the pinned region eu, 0 sessions and capacity for 3")
	startMeeting(t, cluster, 4, through(n1), withoutVideo)
	awaitStatus(t, abroad, "N+1 does not hold; 4 sessions in the pinned region eu do not fit the capacity of 3")
	ctl(t, n1, "policy", "set", "--region", "")
	awaitStatus(t, abroad, "N+1 holds")
}

// Neither a pin nor a site promotion reaches a remote KMS, so the operator is told.
func TestStandaloneServicesAreReportedAsUnfenced(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 1, Standby: true, Services: true, TOML: `cluster.region = "eu"`})
	n := cluster.Nodes[0]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	pinOrganization(t, cluster, "eu")
	if status := ctl(t, n, "cluster", "status"); strings.Contains(status, "runs separately") {
		t.Errorf("the node's own services are reported:\n%s", status)
	}
	tokenFile := lab.WriteFile(t, "token", "a token of sixteen characters\n")
	must.Succeed(t, n.Stop(), n.Configure(fmt.Sprintf("kms = {relay_token_file = %q, database = ''}", tokenFile)), n.Start(must.Context(t)))
	status := awaitStatus(t, n, "runs separately")
	doctor, _ := n.Run(must.Context(t), "doctor", "--config", n.ConfigFile) // it fails once it misses the KMS
	for _, text := range []string{status, doctor} {
		wantText(t, text, "the KMS, which runs separately, refuses the former primary", "the KMS, which runs separately, is in the pinned region eu")
	}

	_, standby := cluster.Database.ListHosts()
	must.Succeed(t, n.Stop(), cluster.Database.Primary.PowerOff(), cluster.Database.Promote())
	out, warnings, err := n.Exec(must.Context(t), "ctl", "--config", n.ConfigFile, "site", "promote", "--replica", standby.Addr.String(), "--yes")
	must.Succeed(t, err)
	wantText(t, out+warnings, "the KMS runs separately", "SOTTO_DATABASE_FENCE="+strings.TrimSpace(readDataFile(t, n, "cluster/database-fence")))
}
