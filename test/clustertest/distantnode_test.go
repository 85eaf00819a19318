//go:build linux

package clustertest

import (
	"math"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// measureRoundTrips returns the least number of round trips over the link that fit into any of several runs
// of a step. Time on a busy CPU counts too, so it is an upper bound.
func measureRoundTrips(prepare func() (step func())) int {
	least := math.MaxInt
	for range 4 {
		step := prepare()
		began := time.Now()
		step()
		least = min(least, int(time.Since(began)/siteRTT))
	}
	return least
}

// A user at the branch works through its node, and directly through the center over the same link.
func TestDistantNodeForwardsWholeRequests(t *testing.T) {
	if !suite.Selected(suite.Timing) {
		suite.Require(t, suite.Cluster)
	}
	cluster, link := startSites(t, lab.Config{Nodes: 3, Services: true}, "")
	center, branch := cluster.Nodes[0], cluster.Nodes[2]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, center), center).signUp()
	center.DelayClients(t, siteRTT)
	expectStatements := func(what, text string, most int, step func()) {
		t.Helper()
		count := link.CountPackets(text, step)
		if t.Logf("%s: %d statements", what, count); count > most {
			t.Errorf("%s: want at most %d", what, most)
		}
	}

	var alice *messaging.Client
	var space *messaging.Space
	send := func(s *messaging.Space) { must.Get(s.Send(must.Context(t), messaging.Draft{Text: "hello"}))(t) }
	expectStatements("signing in", accountEmail, 0, func() { alice = connectFirstAccount(t, cluster, branch) })
	direct := must.Get(connectFirstAccount(t, cluster, cluster.Nodes[1]).CreateGroup(must.Context(t), messaging.Group{}))(t)
	expectStatements("opening a space and sending", direct.ID(), 0, func() {
		space = must.Get(alice.Space(must.Context(t), direct.ID()))(t)
		send(space)
	})
	direct = must.Get(connectFirstAccount(t, cluster, center).Space(must.Context(t), direct.ID()))(t)

	// The meeting runs at the branch, which reads its room twice for each join. The other statements
	// are in the background: the room's owner, the meeting's record and the poll of the rules.
	m := openMeeting(t, cluster)
	join := func(m *meeting, n *lab.Node) { dialNode(t, cluster, n).join(m.requestToken(n)) }
	expectStatements("a token", m.Room, 0, func() { m.requestToken(branch) })
	expectStatements("the first join", m.Room, 8, func() { join(m, branch) })
	if owner := m.findOwner(branch); owner != branch || link.CountPackets(m.Room, func() { join(m, branch) }) == 0 {
		t.Errorf("the meeting is on %s, or the link counts nothing", owner)
	}

	for name, prepare := range map[string]func(*lab.Node) func(){
		"the first join": func(n *lab.Node) func() {
			m := openMeeting(t, cluster)
			return func() { join(m, n) }
		},
		"a later join": func(n *lab.Node) func() {
			m := openMeeting(t, cluster)
			join(m, n)
			return func() { join(m, n) }
		},
		"a message": func(n *lab.Node) func() {
			return func() { send(map[*lab.Node]*messaging.Space{center: direct, branch: space}[n]) }
		},
	} {
		directly := measureRoundTrips(func() func() { return prepare(center) })
		throughBranch := measureRoundTrips(func() func() { return prepare(branch) })
		t.Logf("%s: %d round trips directly, and %d through the branch", name, directly, throughBranch)
		if suite.Selected(suite.Timing) && throughBranch > directly+3 {
			t.Errorf("%s: the target is at most three more", name)
		}
	}

	// Without any node to forward to, the branch uses the database itself.
	must.Succeed(t, center.Kill(), cluster.Nodes[1].Kill())
	if link.CountPackets(space.ID(), func() { send(space) }) == 0 {
		t.Error("the message has not come from the branch")
	}
}

// The link is short enough for a send that the branch serves itself to stay within the client's timeout.
func TestSendSocketMovesToNearNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, Node: map[int]lab.NodeConfig{
		0: {TOML: "[cluster]\nregion = 'center'"}, 1: {TOML: "[cluster]\nregion = 'branch'"},
	}})
	center, branch := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), center), lab.WaitForServices(must.Context(t), branch))
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, center), center).signUp()
	space := must.Get(connectFirstAccount(t, cluster, branch).CreateGroup(must.Context(t), messaging.Group{}))(t)
	send := func() { must.Get(space.Send(must.Context(t), messaging.Draft{Text: "hello"}))(t) }
	for range 60 { // a busy client opens the socket
		send()
	}
	link := cluster.DelaySite(t, 30*time.Millisecond, branch)
	must.WaitFor(t, "a send without statements from the branch", func() bool { return link.CountPackets(space.ID(), send) == 0 })
}
