//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startRegions starts a cluster in which each node is a region of its own.
func startRegions(t *testing.T, nodes int) *lab.Lab {
	cfg := lab.Config{Nodes: nodes, Node: map[int]lab.NodeConfig{}}
	for i := range nodes {
		cfg.Node[i] = lab.NodeConfig{TOML: fmt.Sprintf("[cluster]\nregion = \"region%d\"", i)}
	}
	return startCluster(t, cfg)
}

func withRejoin(_ *meeting, cfg *probe.Config) { cfg.Client.Rejoin = true }

// findMediaNodes returns the node of each participant's endpoint, by participant name.
func (m *meeting) findMediaNodes(asked *lab.Node) map[string]string {
	m.t.Helper()
	var conference admin.Conference
	must.Eventually(m.t, func() error {
		return asked.Admin(m.t.Context(), http.MethodGet, "/conferences/"+m.Room, nil, &conference)
	})
	nodes := map[string]string{}
	for _, p := range conference.Participants {
		nodes[p.Name] = p.Media.Node
	}
	return nodes
}

// checkNoRejoin fails the test if one of the participants has had to join again.
func checkNoRejoin(t *testing.T, participants ...*probe.Participant) {
	t.Helper()
	for _, p := range participants {
		if st := p.Stats(); st.Rejoins != 0 {
			t.Errorf("%s has rejoined: %+v", p.Name, st)
		}
	}
}

// A meeting cascaded over two nodes delivers every track, and survives the loss and return of the
// trunk.
// C15: one meeting on the nodes of two regions.
func TestCascadeSurvivesTrunkOutage(t *testing.T) {
	t.Parallel()
	cluster := startRegions(t, 2)
	owner, edge := cluster.Nodes[0], cluster.Nodes[1]
	m := openMeeting(t, cluster)
	near := m.join("near", through(owner), withE2EE)
	far1, far2 := m.join("far1", through(edge), withE2EE), m.join("far2", through(edge), withE2EE)
	m.waitForMedia()
	if nodes := m.findMediaNodes(edge); nodes["near"] != owner.Name || nodes["far1"] != edge.Name || nodes["far2"] != edge.Name {
		t.Fatalf("media nodes: %v", nodes)
	}
	if n := readMetric(t, edge, "sotto_cascade_trunk_incoming_tracks"); n != 2 {
		t.Errorf("the edge pulls %v tracks for its two subscribers, want 2", n)
	}
	needNamespaces(t)

	offers := m.countOffers()
	for _, n := range cluster.Nodes { // the first payload byte of a trunk datagram is 8
		must.Succeed(t, n.Filter(`-A INPUT -p udp -m u32 --u32 0>>22&0x3C@8>>24=8 -j DROP`))
	}
	must.Eventually(t, func() error {
		if readMetric(t, owner, "sotto_cascade_trunk_outages_total") == 0 || readMetric(t, edge, "sotto_cascade_trunk_outages_total") == 0 {
			return fmt.Errorf("the outage was not reported")
		}
		return nil
	})
	since := time.Now()
	must.Eventually(t, func() error { return far1.CheckMedia(2, since) }) // from far2, on the same node
	if near.CheckMedia(1, since) == nil {
		t.Fatal("media crosses although the trunk is down")
	}
	must.Succeed(t, cluster.Heal())
	m.waitForMedia()
	checkNoRejoin(t, near, far1, far2)
	if n := m.countOffers() - offers; n != 0 || near.PlaintextFrames()+far1.PlaintextFrames() != 0 {
		t.Errorf("%d offers after the outage, %d frames without end-to-end encryption", n, near.PlaintextFrames()+far1.PlaintextFrames())
	}
}

func TestCascadeSurvivesPartition(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startRegions(t, 3)
	m := openMeeting(t, cluster)
	m.join("near", through(cluster.Nodes[0]))
	owner := m.waitUntilProtected()
	edge := cluster.Others(owner, m.findHotStandby(owner))[0]
	m.join("far", through(edge))
	m.waitForMedia()

	must.Succeed(t, cluster.Separate(owner, edge))
	<-time.After(4 * time.Second) // longer than the control connection's timeout
	must.Succeed(t, cluster.Heal())
	m.waitForMedia()
	m.join("late", through(owner))
	m.waitForMedia()
	if readMetric(t, owner, "sotto_cascade_reconnects_total") == 0 || readMetric(t, owner, "sotto_cascade_evictions_total") != 0 {
		t.Error("the control connection did not resume")
	}
}

func (m *meeting) findHotStandby(owner *lab.Node) *lab.Node {
	m.t.Helper()
	var conference struct{ Standby string }
	must.Succeed(m.t, owner.Admin(must.Context(m.t), http.MethodGet, "/conferences/"+m.Room, nil, &conference))
	return m.cluster.Node(conference.Standby)
}

// startThreshold starts a meeting with one participant on each of three nodes, all of whom connect
// through the load balancer.
func startThreshold(t *testing.T) (m *meeting, owner *lab.Node, nodes map[string]string) {
	suite.Require(t, suite.Cluster)
	m = startMeeting(t, startCluster(t, lab.Config{TOML: "[cluster]\ncascade_threshold = 1"}), 3, withRejoin)
	owner = m.waitUntilProtected()
	nodes = m.findMediaNodes(owner)
	if nodes["p1"] != owner.Name || nodes["p2"] == nodes["p1"] || nodes["p3"] == nodes["p1"] || nodes["p2"] == nodes["p3"] {
		t.Fatalf("media nodes: %v", nodes)
	}
	return m, owner, nodes
}

func TestCascadeSurvivesLossOfOwner(t *testing.T) {
	for _, fault := range []string{"kill", "drain", "upgrade"} {
		t.Run(fault, func(t *testing.T) {
			m, owner, before := startThreshold(t) // so the standby is also an edge
			switch fault {
			case "kill":
				must.Succeed(t, owner.Kill())
			default:
				ctl(t, owner, "node", fault)
			}
			m.waitForMedia()
			checkNoRejoin(t, m.participants...)
			after := m.findMediaNodes(m.cluster.Others(owner)[0])
			if after["p2"] != before["p2"] || after["p3"] != before["p3"] {
				t.Errorf("media nodes changed from %v to %v", before, after)
			}
			m.join("late") // the edges take commands from the new owner
			m.waitForMedia()
		})
	}
}

func TestCascadeSurvivesLossOfOwnerWithoutEndpoints(t *testing.T) {
	m, owner, _ := startThreshold(t)
	m.leave(m.participants[0])
	must.Succeed(t, m.waitUntilProtected().Kill())
	m.findOwner(m.cluster.Others(owner)...)
	m.join("late")
	m.waitForMedia()
	checkNoRejoin(t, m.participants...)
}

func TestCascadeSurvivesUpgradeOfEdges(t *testing.T) {
	m, _, nodes := startThreshold(t)
	offers := m.countOffers()
	for _, name := range []string{"p2", "p3"} {
		ctl(t, m.cluster.Node(nodes[name]), "node", "upgrade")
		m.waitForMedia()
	}
	for _, p := range m.participants {
		gaps := map[wire.Source]time.Duration{}
		for track, times := range p.Arrivals() {
			for i := range times[1:] {
				gaps[track.Source] = max(gaps[track.Source], times[i+1].Sub(times[i]))
			}
		}
		t.Logf("longest media gaps of %s: %v", p.Name, gaps)
	}
	if n := m.countOffers() - offers; n != 0 {
		t.Errorf("%d offers", n)
	}
	m.join("late") // the edges still take commands
	m.waitForMedia()
	checkNoRejoin(t, m.participants...)
}

// WHIP and WHEP endpoints are on the owner, and exchange tracks with participants on an edge.
func TestCascadeWithWHIPAndWHEP(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startRegions(t, 2)
	m := openMeeting(t, cluster)
	first := m.join("first", through(cluster.Nodes[0]))
	far := m.join("far", through(cluster.Nodes[1]))
	m.leave(first)
	if nodes := m.findMediaNodes(cluster.Nodes[0]); nodes["far"] != cluster.Nodes[1].Name {
		t.Fatalf("media nodes: %v", nodes)
	}
	_, waitForStream := watchOverWHEP(t, m)
	waitForStream()
	since := time.Now()
	publishOverWHIP(t, m)
	must.Eventually(t, func() error { return far.CheckMedia(2, since) })
}

// With TURN on the media port, the eBPF packet filter drops datagrams from unknown sources.
func TestCascadePassesThePacketFilter(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: `cluster.cascade_threshold = 1
turn = {enabled = true, shared_ports = true, guard = true, engine = "auto"}`})
	if readMetric(t, cluster.Nodes[0], "sotto_turn_guard_interfaces") == 0 {
		suite.Missing(t, "eBPF", "run the tests as root")
	}
	m := startMeeting(t, cluster, 2)
	if nodes := m.findMediaNodes(cluster.Nodes[0]); nodes["p1"] == nodes["p2"] {
		t.Errorf("media nodes: %v", nodes)
	}
}
