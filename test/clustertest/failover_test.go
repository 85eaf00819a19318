//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// chatDuring sends numbered chat messages while faults runs. Afterwards every participant must have
// each message once and in order, still be in its first session, and receive media.
func chatDuring(t *testing.T, m *meeting, faults func()) {
	t.Helper()
	var sent []string
	var sender sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer func() { stop(); sender.Wait() }()
	sender.Go(func() {
		for tick := time.Tick(250 * time.Millisecond); ctx.Err() == nil; <-tick {
			text := strconv.Itoa(len(sent))
			if _, err := m.participants[len(sent)%len(m.participants)].Chat(must.Context(t), text); err != nil {
				t.Errorf("chat message %s: %v", text, err)
				return
			}
			sent = append(sent, text)
		}
	})
	faults()
	stop()
	sender.Wait()
	for _, p := range m.participants {
		must.Eventually(t, func() error {
			var got []string
			for _, line := range probe.EventsOf[*wire.ChatLine](p) {
				got = append(got, line.Text)
			}
			if !slices.Equal(got, sent) {
				return fmt.Errorf("received the chat messages %v of %d", got, len(sent))
			}
			return nil
		})
		if left := probe.EventsOf[*wire.Left](p); len(left) > 0 {
			t.Errorf("a participant left: %+v", *left[0])
		}
	}
	m.waitForMedia()
}

func restartNode(t *testing.T, cluster *lab.Lab, n *lab.Node) {
	t.Helper()
	must.Succeed(t, n.Start(must.Context(t)))
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
}

// A10, C15: each node is drained and restarted while it owns the meeting.
func TestRollingUpgradeDropsNoMeeting(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 2, withE2EE)
	drained := map[string]bool{}
	chatDuring(t, m, func() {
		for range cluster.Nodes {
			owner := m.waitUntilProtected()
			out := ctl(t, cluster.Others(owner)[0], "node", "drain", owner.Name)
			if !strings.HasSuffix(out, owner.Name+" is empty and can be stopped") {
				t.Errorf("drain printed:\n%s", out)
			}
			if n := readMetric(t, owner, "sotto_cluster_moves_total"); n != 1 {
				t.Errorf("%s moved %v meetings, want 1", owner, n)
			}
			drained[owner.Name] = true
			must.Succeed(t, owner.Stop())
			m.waitForMedia()
			restartNode(t, cluster, owner)
		}
	})
	if len(drained) != len(cluster.Nodes) {
		t.Errorf("only %v have owned the meeting", drained)
	}
}

func TestDrainIsRefusedOrCancelled(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: "turn.enabled = true"})
	m := startMeeting(t, cluster, 2)
	first := m.findOwner()
	second := cluster.Others(first)[0]
	chatDuring(t, m, func() { ctl(t, first, "node", "drain") }) // two nodes need no witness for this
	if readMetric(t, first, "sotto_turn_draining") != 1 || readMetric(t, second, "sotto_turn_draining") != 0 {
		t.Error("the drain of a node must drain its relay, and no other")
	}
	for name, want := range map[string]string{second.Name: "no other node can take its meetings", "absent": "not_found"} {
		if _, err := first.Ctl(must.Context(t), "node", "drain", name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("drain %s: %v, want %q", name, err, want)
		}
	}
	if out := ctl(t, second, "node", "drain", "--cancel", first.Name); out != first.Name+" takes meetings" {
		t.Errorf("cancel printed %q", out)
	}
	if readMetric(t, first, "sotto_turn_draining") != 0 {
		t.Error("the relay keeps draining")
	}
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	must.Succeed(t, second.Stop()) // moves the meeting back by itself
	m.waitForMedia()
	if owner := m.findOwner(); owner != first {
		t.Errorf("%s owns the meeting, want %s", owner, first)
	}
}

// AV1: with a fourth node, a new hot standby is chosen at once, so failures can follow each other.
func TestSecondFailure(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 4})
	disableDatabaseWitness(t, cluster) // otherwise the last two nodes restart ICE for a third takeover
	m := startMeeting(t, cluster, 3, withE2EE)
	m.waitUntilProtected()
	offers := m.countOffers()
	chatDuring(t, m, func() {
		killProtectedOwner(t, m)
		m.waitForMedia()
		killProtectedOwner(t, m)
	})
	if n := m.countOffers() - offers; n != 0 {
		t.Errorf("%d offers were sent", n)
	}
}

// A delta that does not apply is followed by a whole checkpoint, so only the counters show the failure.
func TestDeltasOfAMeetingApply(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 3, withoutVideo)
	owner := m.waitUntilProtected()
	chat := func(count, size int) {
		for i := range count {
			must.Eventually(t, func() error { // the rate of chat messages is limited
				_, err := m.participants[i%len(m.participants)].Chat(must.Context(t), strings.Repeat("x", size))
				return err
			})
		}
	}
	chat(12, 2000) // a small checkpoint is always sent whole
	read := func(name string) float64 { return readMetric(t, owner, "sotto_cluster_checkpoint"+name+"_total") }
	deltas, bytes := read("_deltas"), read("_bytes")
	chat(6, 1)
	if deltas, bytes = read("_deltas")-deltas, read("_bytes")-bytes; deltas < 6 || bytes/deltas > 4000 {
		t.Errorf("six messages took %v deltas and %v bytes", deltas, bytes)
	}
	if gaps := must.Get(cluster.SumMetric(t.Context(), "sotto_cluster_checkpoint_gaps_total"))(t); gaps > 0 {
		t.Errorf("%v deltas did not apply", gaps)
	}
	killProtectedOwner(t, m)
	m.waitForMedia()
}

func TestTwoNodesAndAWitness(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Node: map[int]lab.NodeConfig{2: {TOML: "[cluster]\nwitness_only = true"}}})
	m := startMeeting(t, cluster, 2)
	chatDuring(t, m, func() {
		if successor := killProtectedOwner(t, m); successor == cluster.Nodes[2] {
			t.Error("the witness owns the meeting")
		}
	})
}

func TestTheOwnerOutlivesAnyOtherNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 2)
	owner := m.waitUntilProtected()
	chatDuring(t, m, func() {
		for _, n := range cluster.Others(owner) {
			must.Succeed(t, n.Kill())
			m.waitForMedia()
			restartNode(t, cluster, n)
			m.waitUntilProtected()
		}
	})
	if now := m.findOwner(); now != owner {
		t.Errorf("the meeting moved from %s to %s", owner, now)
	}
}

// AV8: the meeting goes on in the majority, and the cut-off node returns without an operator.
func TestPartitionHealsWithTheMeetingIntact(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	type fault struct{ inject, undo func(*lab.Node) error }
	for name, f := range map[string]func(*lab.Lab) fault{
		"cut":  func(*lab.Lab) fault { return fault{(*lab.Node).Cut, (*lab.Node).Heal} },
		"stop": func(*lab.Lab) fault { return fault{(*lab.Node).Suspend, (*lab.Node).Resume} },
		"split brain": func(cluster *lab.Lab) fault {
			return fault{func(n *lab.Node) error { return cluster.Partition(n) }, func(*lab.Node) error { return cluster.Heal() }}
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := startCluster(t, lab.Config{})
			m, f := startMeeting(t, cluster, 3, withE2EE), f(cluster)
			old := m.waitUntilProtected()
			others := cluster.Others(old)
			chatDuring(t, m, func() {
				must.Succeed(t, f.inject(old))
				must.Eventually(t, func() error {
					if readMetric(t, others[0], "sotto_cluster_takeovers_total")+readMetric(t, others[1], "sotto_cluster_takeovers_total") != 1 {
						return fmt.Errorf("no takeover from %s", old)
					}
					return nil
				})
				m.waitForMedia()
				must.Succeed(t, f.undo(old))
				must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
				must.Eventually(t, func() error {
					if n := readMetric(t, old, "sotto_cluster_owned_meetings"); n != 0 {
						return fmt.Errorf("%s still owns %v meetings", old, n)
					}
					return nil
				})
				if m.waitUntilProtected() == old {
					t.Error("the meeting went back to the old owner")
				}
			})
			m.join("late", withE2EE, through(old), withoutVideo)
		})
	}
}

// Nobody can confirm anything when two of three nodes fail together, so the clients rejoin.
func TestClientsRejoinWhenOnlyOneNodeIsLeft(t *testing.T) {
	suite.Require(t, suite.Cluster)
	for name, ownerSurvives := range map[string]bool{"the owner": true, "another": false} {
		t.Run(name, func(t *testing.T) {
			cluster := startCluster(t, lab.Config{})
			m := startMeeting(t, cluster, 2, withE2EE, func(_ *meeting, cfg *probe.Config) { cfg.Client.Rejoin = true })
			survivor := m.waitUntilProtected()
			if !ownerSurvives {
				survivor = cluster.Others(survivor)[0]
			}
			for _, n := range cluster.Others(survivor) {
				must.Succeed(t, n.Suspend())
			}
			for _, n := range cluster.Others(survivor) {
				must.Succeed(t, n.Kill())
			}
			for _, p := range m.participants {
				must.Eventually(t, func() error {
					if p.Stats().Rejoins == 0 {
						return fmt.Errorf("no rejoin: %+v", p.Stats())
					}
					return nil
				})
			}
			m.waitForMedia()
		})
	}
}
