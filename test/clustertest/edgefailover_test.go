//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// joinOnEdge joins through a node, and resumes through the load balancer.
func (m *meeting) joinOnEdge(name string, n *lab.Node, options ...joinOption) {
	var joined atomic.Bool
	defer joined.Store(true)
	m.join(name, append(options, func(_ *meeting, cfg *probe.Config) {
		cfg.Client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if !joined.Load() {
				address = n.HTTPS().String()
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	})...)
}

// waitForProtectedEdge returns the node of a participant on an edge once that has a hot standby.
func (m *meeting) waitForProtectedEdge(name string) *lab.Node {
	edge := m.cluster.Node(m.findMediaNodes(m.waitUntilProtected())[name])
	must.Eventually(m.t, func() error {
		if readMetric(m.t, edge, "sotto_cluster_protected_edges") == 0 {
			return fmt.Errorf("the edge %s is not protected", edge)
		}
		return nil
	})
	return edge
}

// logGapsSince logs each participant's longest interval between two frames of a track.
func (m *meeting) logGapsSince(since time.Time) {
	m.t.Helper()
	for _, p := range m.participants {
		gaps := map[wire.Source]time.Duration{}
		for track, times := range p.Arrivals() {
			for i, at := range times[1:] {
				if at.After(since) {
					gaps[track.Source] = max(gaps[track.Source], at.Sub(times[i]).Round(time.Millisecond))
				}
			}
		}
		m.t.Logf("longest media gaps of %s: %v", p.Name, gaps)
	}
}

// C15: the standby of an edge continues its sessions, whose WebSockets fail with it.
func TestCascadeSurvivesLossOfEdge(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	for name, inject := range map[string]func(*lab.Lab, *lab.Node) error{
		"kill":             func(_ *lab.Lab, n *lab.Node) error { return n.Kill() },
		"power loss":       func(_ *lab.Lab, n *lab.Node) error { return n.PowerOff() },
		"shutdown":         func(_ *lab.Lab, n *lab.Node) error { return n.Stop() },
		"split brain":      func(l *lab.Lab, n *lab.Node) error { return l.Partition(n) },
		"cut from clients": func(_ *lab.Lab, n *lab.Node) error { return n.CutFromClients() },
		"drain": func(_ *lab.Lab, n *lab.Node) error {
			_, err := n.Ctl(must.Context(t), "node", "drain")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := startRegions(t, 3)
			capture, m, owner := startCapture(t, cluster), openMeeting(t, cluster), cluster.Nodes[0]
			withGCM := func(_ *meeting, cfg *probe.Config) {
				cfg.Client.Profiles = []dtls.SRTPProtectionProfile{dtls.SRTP_AEAD_AES_128_GCM}
			}
			near := m.join("near", through(owner), withE2EE, withGCM)
			m.joinOnEdge("far1", cluster.Nodes[1], withE2EE, withGCM)
			m.joinOnEdge("far2", cluster.Nodes[1], withE2EE, withGCM)
			m.waitForMedia()
			edge := m.waitForProtectedEdge("far1")
			code, since := client.EncryptionOf(near.Client).Status().SecurityCode, time.Now()
			chatDuring(t, m, func() {
				must.Succeed(t, inject(cluster, edge))
				m.waitForMedia()
			})
			m.logGapsSince(since)
			if nodes := m.findMediaNodes(owner); nodes["far1"] == edge.Name || readMetric(t, owner, "sotto_cascade_edge_moves_total") != 1 {
				t.Errorf("the edge has not moved once from %s: %v", edge, nodes)
			}
			for _, p := range m.participants {
				if got := client.EncryptionOf(p.Client).Status().SecurityCode; got != code || p.PlaintextFrames() > 0 {
					t.Errorf("%s has the security code %q, want %q, and %d plaintext frames", p.Name, got, code, p.PlaintextFrames())
				}
			}
			m.join("late", through(owner), withE2EE, withGCM) // the new edge takes commands
			m.waitForMedia()
			capture.checkComplete(t)
			if reused := findReusedIndices(capture.list()); len(reused) > 0 {
				t.Errorf("%d packets reuse an index; the first: %s", len(reused), reused[0])
			}
		})
	}
}

// A node that has taken over is both the owner and an edge. The two then move at the same time.
func TestOwnerAndEdgeFailTogether(t *testing.T) {
	m, first, _ := startThreshold(t)
	must.Succeed(t, first.Kill())
	m.waitForMedia()
	restartNode(t, m.cluster, first)
	m.waitForProtectedEdge("p2")
	m.waitForProtectedEdge("p3")
	second, since := m.waitUntilProtected(), time.Now()
	if readMetric(t, second, "sotto_cluster_edges") != 1 {
		t.Fatalf("the owner %s is no edge", second)
	}
	chatDuring(t, m, func() {
		must.Succeed(t, second.Kill())
		m.waitForMedia()
	})
	m.logGapsSince(since)
	checkNoRejoin(t, m.participants...)
}
