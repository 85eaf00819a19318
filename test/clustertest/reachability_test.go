//go:build linux

package clustertest

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startEntryCluster starts a cluster that prefers the node at which a meeting's first client arrives.
func startEntryCluster(t *testing.T, nodes int) *lab.Lab {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	return startCluster(t, lab.Config{Nodes: nodes, TOML: `cluster.placement = "entry"`})
}

func withOwnAddress(m *meeting, cfg *probe.Config) {
	cfg.Client.Conn = must.Get(lab.ListenAsClient())(m.t)
}

// waitForUnreachable waits until every node lists exactly the given ones as unreachable for clients.
func waitForUnreachable(t *testing.T, cluster *lab.Lab, want ...*lab.Node) {
	t.Helper()
	for _, asked := range cluster.Nodes {
		must.Eventually(t, func() error {
			var status admin.ClusterStatus
			err := asked.Admin(t.Context(), http.MethodGet, "/cluster", nil, &status)
			for _, n := range status.Nodes {
				if (n.StrandedClients > 0) != slices.Contains(want, cluster.Node(n.Name)) {
					return fmt.Errorf("%s reports %d stranded clients of %s", asked, n.StrandedClients, n.Name)
				}
			}
			return err
		})
	}
}

// C15: nodes are selected by whether clients reach them.
func TestUnreachableOwnerHandsOverAndReturns(t *testing.T) {
	for name, inject := range map[string]func(*lab.Node) error{
		"inbound": (*lab.Node).CutFromClients,
		"outbound": func(n *lab.Node) error {
			return n.Filter(fmt.Sprintf("-A OUTPUT -d %s,%s -p udp -j DROP", netns.Address, lab.ClientSubnet))
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := startEntryCluster(t, 3)
			m := startMeeting(t, cluster, 2, withE2EE, withOwnAddress)
			cut, since := m.waitUntilProtected(), time.Now()
			chatDuring(t, m, func() {
				must.Succeed(t, inject(cut))
				m.waitForMedia()
			})
			m.logGapsSince(since)
			waitForUnreachable(t, cluster, cut)
			t.Logf("out of service after %v", time.Since(since))
			doctor, err := cut.Run(must.Context(t), "doctor", "--config", cut.ConfigFile)
			for _, out := range []string{ctl(t, cluster.Others(cut)[0], "cluster", "status"), fmt.Sprint(doctor, err)} {
				if !strings.Contains(out, "clients cannot reach node "+cut.Name) {
					t.Errorf("no explanation in:\n%s", out)
				}
			}
			if n := readMetric(t, cut, "sotto_cluster_stranded_clients"); n != 2 {
				t.Errorf("%v stranded clients, want 2", n)
			}
			next := startMeeting(t, cluster, 2, through(cut), withoutVideo)
			if owner := next.waitUntilProtected(); owner == cut || next.findHotStandby(owner) == cut {
				t.Error("the unreachable node has a role in a new meeting")
			}

			since = time.Now()
			must.Succeed(t, cut.Heal())
			waitForUnreachable(t, cluster)
			t.Logf("back in service after %v", time.Since(since))
			if startMeeting(t, cluster, 2, through(cut), withoutVideo).findOwner() != cut || m.findOwner() == cut {
				t.Error("the repaired node should get the new meeting, and only that")
			}
		})
	}
}

func TestICETCPClientIsEvidence(t *testing.T) {
	for _, role := range []string{"owner", "standby"} {
		t.Run(role, func(t *testing.T) {
			cluster := startEntryCluster(t, 3)
			m := startMeeting(t, cluster, 1, withoutVideo, withOwnAddress)
			m.join("tcp", withoutVideo, func(_ *meeting, cfg *probe.Config) { cfg.Client.TCP = true })
			m.waitForMedia()
			cut := m.waitUntilProtected()
			if role == "standby" {
				cut = m.findHotStandby(cut)
			}
			must.Succeed(t, cut.CutFromClients())
			waitForUnreachable(t, cluster, cut)
			m.waitForMedia()
			must.Succeed(t, cut.Heal())
			waitForUnreachable(t, cluster)
		})
	}
}

func TestNewMeetingLeavesIdleUnreachableNode(t *testing.T) {
	cluster := startEntryCluster(t, 2)
	cut, other, since := cluster.Nodes[0], cluster.Nodes[1], time.Now()
	must.Succeed(t, cut.CutFromClients())
	m := startMeeting(t, cluster, 2, through(cut), withRejoin, withE2EE, withOwnAddress)
	t.Logf("media after %v", time.Since(since))
	if readMetric(t, cut, "sotto_cluster_unreachable_moves_total") != 1 || m.findOwner() != other {
		t.Error("the meeting has not moved")
	}
	waitForUnreachable(t, cluster, cut)
	if readMetric(t, other, "sotto_cluster_redundant") != 0 {
		t.Error("N+1 is claimed with one usable node")
	}

	// The last node takes meetings whatever is known of it.
	for _, p := range slices.Clone(m.participants) {
		m.leave(p)
	}
	must.Succeed(t, other.Stop())
	must.Succeed(t, cut.Heal())
	startMeeting(t, cluster, 2, through(cut))
}

func TestUnreachableStandbyIsReplaced(t *testing.T) {
	cluster := startEntryCluster(t, 3)
	m := startMeeting(t, cluster, 2, withOwnAddress)
	owner := m.waitUntilProtected()
	cut := m.findHotStandby(owner)
	must.Succeed(t, cut.CutFromClients())
	waitForUnreachable(t, cluster, cut)
	must.Eventually(t, func() error {
		if standby := m.findHotStandby(owner); standby == nil || standby == cut {
			return fmt.Errorf("the hot standby is %v", standby)
		}
		return nil
	})
	chatDuring(t, m, func() { killProtectedOwner(t, m) })
}

// Clients behind one address lose their hot standby, and then their owner. Their meeting finds the
// third node, and the others stay in service.
func TestOneAddressTakesNoNodeOutOfService(t *testing.T) {
	cluster := startEntryCluster(t, 3)
	m := startMeeting(t, cluster, 2, withoutVideo)
	owner := m.waitUntilProtected()
	standby := m.findHotStandby(owner)
	third := cluster.Others(owner, standby)[0]
	must.Succeed(t, standby.CutFromClients())
	must.WaitFor(t, "another hot standby", func() bool { return m.findHotStandby(owner) == third })
	m.waitUntilProtected()
	chatDuring(t, m, func() {
		must.Succeed(t, owner.CutFromClients())
		m.waitForMedia()
	})
	if got := m.findOwner(); got != third {
		t.Errorf("the meeting is on %s, want %s", got, third)
	}
	for _, n := range cluster.Nodes {
		if strings.Contains(n.Log(), "clients cannot reach") {
			t.Errorf("%s went out of service", n)
		}
	}
}

func TestFaultsOfClientsMoveNothing(t *testing.T) {
	cluster := startEntryCluster(t, 3)
	owner := cluster.Nodes[0]
	rules := map[*lab.Node][]string{}
	blockedAt := func(nodes ...*lab.Node) joinOption {
		return func(_ *meeting, cfg *probe.Config) {
			conn := must.Get(net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(netns.Address, 0))))(t)
			cfg.Client.Conn, cfg.Client.URL, cfg.NoVideo = conn, owner.URL, true
			for _, n := range nodes {
				rules[n] = append(rules[n], fmt.Sprintf("-A INPUT -p udp --sport %d -j DROP", conn.LocalAddr().(*net.UDPAddr).Port))
			}
		}
	}
	laptops, mixed := startMeeting(t, cluster, 2, blockedAt(cluster.Nodes...)), startMeeting(t, cluster, 3, blockedAt(owner))
	mixed.join("host", blockedAt())
	mixed.waitForMedia()
	for n, list := range rules {
		must.Succeed(t, n.Filter(list...))
	}
	<-time.After(15 * time.Second) // longer than a verdict takes
	must.Succeed(t, cluster.Heal())
	laptops.waitForMedia()
	mixed.waitForMedia()
	for _, n := range cluster.Nodes {
		if readMetric(t, n, "sotto_cluster_moves_total") > 0 || strings.Contains(n.Log(), "clients cannot reach") {
			t.Errorf("%s took the clients' faults for its own", n)
		}
	}
}
