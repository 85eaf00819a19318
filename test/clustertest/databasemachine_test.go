//go:build linux

package clustertest

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/patronitest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const meetingsOnly = "N+1 does not hold; running meetings would survive the loss of a node; "

func TestLoneDatabaseOnAMemberWithdrawsTheVerdict(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 3})
	n := cluster.Nodes[2]
	awaitStatus(t, n, meetingsOnly+"no new meeting would start without the machine of node n1: the database runs there, and has no synchronous standby")
	if readMetric(t, n, "sotto_cluster_redundant") != 1 {
		t.Error("the metric no longer says that running meetings would survive")
	}
	cluster.Database.Stop()
	awaitStatus(t, n, meetingsOnly+"the database does not answer node n1")
}

// killPatroni ends Patroni on a machine, and leaves its PostgreSQL running.
func killPatroni(t *testing.T, m *lab.Machine) {
	for _, pid := range must.Get(m.ListProcesses())(t) {
		if line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); bytes.Contains(line, []byte("bin/patroni\x00")) {
			must.Succeed(t, syscall.Kill(pid, syscall.SIGKILL))
		}
	}
}

// An operator's own Patroni runs on two of the three nodes.
func TestVerdictFollowsADatabaseOnTheNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{Nodes: 3, Manual: true})
	machines := []*lab.Machine{&cluster.Nodes[0].Machine, &cluster.Nodes[1].Machine, &cluster.Nodes[2].Machine}
	database := patronitest.Start(t, patronitest.Config{
		Servers: machines[:2], Etcd: machines, Settings: "{ttl: 20, loop_wait: 2, retry_timeout: 9, synchronous_mode: true}",
	})
	url := database.CreateDatabase("sotto")
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("store.database = %q\ncluster = {name = %q, advertise = '%s:%d'}", url, n.Name, n.Addr, n.Ports.Cluster)))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))
	first, second := database.AwaitStandby()
	primary, standby, third := cluster.Nodes[slices.Index(machines, first)], cluster.Nodes[slices.Index(machines, second)], cluster.Nodes[2]
	without := func(n *lab.Node) string {
		return "no new meeting would start without the machine of node " + n.Name + ": "
	}
	awaitStatus(t, third, "N+1 holds")

	restartThird := func(url string) {
		must.Succeed(t, third.Stop(), third.Configure(fmt.Sprintf("store.database = %q", url)), third.Start(must.Context(t)))
	}
	restartThird(fmt.Sprintf("postgres://sotto@%s/sotto?sslmode=disable", primary.Addr))
	wantText(t, awaitStatus(t, standby, meetingsOnly+without(primary)+"store.database leads to no standby"), "list the address of every PostgreSQL server")
	restartThird(url)
	awaitStatus(t, standby, "N+1 holds")

	// The verdict was true.
	m := openMeeting(t, cluster)
	join := &wire.Join{Version: wire.Version, Token: m.requestToken(third), Name: "raw"}
	must.Succeed(t, primary.PowerOff())
	must.WaitFor(t, "a new meeting", func() bool {
		socket := dialNode(t, cluster, third)
		defer socket.conn.CloseNow()
		reply := socket.ask(join)
		if failure, failed := reply.(*wire.Failure); failed && failure.Error.Code != wire.Unavailable {
			t.Fatalf("a client would not try again after %v", &failure.Error)
		}
		_, joined := reply.(*wire.JoinOK)
		return joined
	})
	if status := ctl(t, third, "cluster", "status"); strings.Contains(status, "N+1 holds") {
		t.Errorf("with one database server left:\n%s", status)
	}

	must.Succeed(t, primary.Heal())
	database.Boot(&primary.Machine)
	must.Succeed(t, primary.Start(must.Context(t)))
	database.AwaitStandby()
	primary, standby = standby, primary
	awaitStatus(t, third, "N+1 holds")
	killPatroni(t, &standby.Machine)
	killPatroni(t, &primary.Machine)
	wantText(t, awaitStatus(t, third, without(primary)+"the database runs there, and no Patroni would promote its standby"),
		meetingsOnly, without(standby)+"every commit would wait for the synchronous standby")
}

// Two nodes are running, and the one that loses power also has the synchronous standby of their witness.
func TestMeetingsOutliveANodeWithTheSynchronousStandby(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{Nodes: 3, Manual: true})
	machines := []*lab.Machine{&cluster.Nodes[0].Machine, &cluster.Nodes[1].Machine, &cluster.Nodes[2].Machine}
	database := patronitest.Start(t, patronitest.Config{
		Servers: machines[:2], Etcd: machines,
		Settings: "{ttl: 20, loop_wait: 2, retry_timeout: 9, synchronous_mode: true, postgresql: {parameters: {wal_sender_timeout: 10s}}}",
	})
	url := database.CreateDatabase("sotto")
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("store.database = %q\ncluster = {name = %q, advertise = '%s:%d', placement = 'entry'}", url, n.Name, n.Addr, n.Ports.Cluster)))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))
	first, second := database.AwaitStandby()
	lost, survivor := cluster.Nodes[slices.Index(machines, second)], cluster.Nodes[2]
	must.Succeed(t, cluster.Nodes[slices.Index(machines, first)].Stop())
	kept, moved := startMeeting(t, cluster, 2, through(survivor), withoutVideo), startMeeting(t, cluster, 1, through(lost), withoutVideo)
	moved.join("p2", withoutVideo)
	moved.join("p3", withoutVideo)
	moved.leave(moved.participants[0]) // it has placed the meeting, and could not resume elsewhere
	moved.waitForMedia()
	for _, n := range []*lab.Node{lost, survivor} {
		waitForDatabaseTerms(t, n, 1)
		must.Succeed(t, n.WaitUntilProtected(must.Context(t), 1))
	}
	chatDuring(t, kept, func() {
		must.Succeed(t, lost.PowerOff())
		must.WaitFor(t, "the eviction and the takeover", func() bool {
			log := survivor.Log()
			if strings.Contains(log, "meeting given up") || strings.Contains(log, "meeting not taken over") {
				t.Fatal("a meeting was lost")
			}
			return strings.Contains(log, "standby evicted") && strings.Contains(log, "meeting taken over")
		})
	})
	kept.waitForMedia()
	moved.waitForMedia()
}
