//go:build linux

package clustertest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// disableDatabaseWitness makes the database refuse new terms, and leaves the rest of it working.
func disableDatabaseWitness(t *testing.T, cluster *lab.Lab) {
	must.Get(cluster.Database.Query(must.Context(t), "ALTER TABLE witness_term ADD CHECK (false) NOT VALID"))(t)
}

func waitForDatabaseTerms(t *testing.T, owner *lab.Node, want float64) {
	t.Helper()
	must.WaitFor(t, fmt.Sprintf("%v terms of %s with the database", want, owner), func() bool {
		return readMetric(t, owner, "sotto_cluster_database_witness_meetings") == want
	})
}

func waitForVerdict(t *testing.T, n *lab.Node, want string) {
	t.Helper()
	must.Eventually(t, func() error {
		if out := ctl(t, n, "cluster", "status"); !strings.Contains(out, want) {
			return fmt.Errorf("the status lacks %q:\n%s", want, out)
		}
		return nil
	})
}

// AV1: three nodes with one down are still redundant.
func TestDatabaseStandsInForTheThirdNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 2, withE2EE, withoutVideo)
	chatDuring(t, m, func() {
		first := m.waitUntilProtected()
		second := killProtectedOwner(t, m)
		waitForDatabaseTerms(t, second, 1)
		last := killProtectedOwner(t, m)
		m.waitForMedia()
		must.Succeed(t, first.Start(must.Context(t)))
		waitForDatabaseTerms(t, last, 1)
		restartNode(t, cluster, second)
		waitForDatabaseTerms(t, last, 0)
		m.waitUntilProtected()
	})
}

// AV1: the database primary loses power, and later the owner does.
func TestTwoNodesSurviveTheDatabaseAndThenTheOwner(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, Standby: true})
	m := startMeeting(t, cluster, 2, withE2EE, withoutVideo)
	owner := m.waitUntilProtected()
	waitForVerdict(t, owner, "with the database as the witness")
	chatDuring(t, m, func() {
		must.Succeed(t, cluster.Database.Primary.PowerOff())
		waitForDatabaseTerms(t, owner, 0)
		waitForVerdict(t, owner, "the database cannot be their witness")
		m.waitForMedia()
		must.Succeed(t, cluster.Database.Promote())
		must.Succeed(t, m.waitUntilProtected().PowerOff())
		m.waitForMedia()
	})
	wantText(t, cluster.Others(owner)[0].Log(), "meeting taken over")
}

func TestStatusReportsADatabaseOnANodesMachine(t *testing.T) {
	suite.Require(t, suite.Cluster)
	storetest.Need(t)
	cluster := lab.Start(t, lab.Config{Cluster: true, Nodes: 2}) // all on loopback
	waitForVerdict(t, cluster.Nodes[1], "the database, shares a machine with node n1")
	if readMetric(t, cluster.Nodes[1], "sotto_cluster_redundant") != 0 {
		t.Error("the cluster counts as redundant")
	}
}

// AV8: clients and the database reach every node, but no node reaches another.
func TestMeetingOutlivesTheLinksBetweenNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	for nodes := 2; nodes <= 3; nodes++ {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			cluster := startCluster(t, lab.Config{Nodes: nodes})
			m := startMeeting(t, cluster, 2, withE2EE, withoutVideo)
			must.Succeed(t, must.Get(tls.Dial("tcp", cluster.Front.String(), cluster.TLS))(t).Close()) // shifts the balancer's turn
			m.join("p3", withE2EE, withoutVideo)
			m.waitForMedia()
			owner := m.waitUntilProtected()
			if must.Get(cluster.SumMetric(must.Context(t), "sotto_cluster_proxy_open_sockets"))(t) == 0 {
				t.Fatal("no WebSocket is proxied")
			}
			chatDuring(t, m, func() { // it returns only when every client can signal again
				must.Succeed(t, cluster.Partition(cluster.Others(owner)[0]), cluster.Partition(owner))
				for range 40 { // twice as long as an owner waits for a decision
					<-time.After(250 * time.Millisecond)
					for _, n := range cluster.Nodes {
						if status, body, err := n.Request(must.Context(t), http.MethodGet, "/readyz", nil); status != http.StatusOK {
							t.Fatalf("%s is not ready: %s, %v", n, body, err)
						}
					}
				}
			})
			must.WaitFor(t, "the status to name the missing links", func() bool {
				return strings.Contains(ctl(t, owner, "cluster", "status"), "running, but are not connected")
			})
			owners := 0
			for _, n := range cluster.Nodes {
				if readMetric(t, n, "sotto_cluster_owned_meetings") > 0 {
					owners++
					continue
				}
				wantFailure(t, dialNode(t, cluster, n).ask(&wire.Join{Version: wire.Version, Token: m.requestToken(n), Name: "raw"}), wire.Unavailable)
			}
			if owners != 1 {
				t.Errorf("%d nodes own a meeting", owners)
			}
			must.Succeed(t, cluster.Heal(), cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
			m.waitUntilProtected()
			m.waitForMedia()
		})
	}
}

// The owner keeps its clients but loses the standby and the database, so both nodes send.
func TestNoIndexIsUsedTwiceWithADatabaseWitness(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	it := startIndexTest(t, lab.Config{Nodes: 2})
	must.Succeed(t, it.cluster.Database.BlackholeFor(it.owner), it.cluster.Partition(it.owner))
	_, since := it.waitForTakeover()
	it.exceedLease()
	if it.capture.count(it.owner, false, since) == 0 {
		t.Error("the two nodes did not send at the same time")
	}
	it.capture.checkComplete(t)
	if reused := findReusedIndices(it.capture.list()); len(reused) > 0 {
		t.Errorf("%d packets reuse an index; the first: %s", len(reused), reused[0])
	}
}

func TestClusterFormsAgainAtNewAddresses(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Kill(), n.Configure(fmt.Sprintf(`cluster = {listen = "%s:0", advertise = ""}`, n.Addr)))
	}
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Start(must.Context(t)))
	}
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	startMeeting(t, cluster, 2, withoutVideo).waitUntilProtected()
}

func TestStarvedNodeIsNotReportedAsFailed(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	starved := cluster.Nodes[2]
	for range 3 {
		must.Succeed(t, starved.Suspend())
		<-time.After(2500 * time.Millisecond)
		must.Succeed(t, starved.Resume())
		<-time.After(time.Second)
	}
	for _, n := range cluster.Nodes {
		if strings.Contains(n.Log(), "cluster node failed") {
			t.Errorf("%s reported a failure", n)
		}
	}
	must.Succeed(t, starved.Suspend())
	waitForStates(t, "n1=alive n2=alive n3=failed", cluster.Others(starved)...)
}
