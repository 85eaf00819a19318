//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/probe"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// startCenterAndBranch starts two nodes at the center, and a branch with further settings.
func startCenterAndBranch(t *testing.T, branchNodes int, settings string) (cluster *lab.Lab, center *lab.Node, branch []*lab.Node) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cfg := lab.Config{Nodes: 2 + branchNodes, TOML: "media.loudest = 5", Node: map[int]lab.NodeConfig{}}
	for i := range cfg.Nodes {
		if cfg.Node[i] = (lab.NodeConfig{TOML: "[cluster]\nregion = 'center'"}); i >= 2 {
			cfg.Node[i] = lab.NodeConfig{TOML: "[cluster]\nregion = 'branch'\n" + settings}
		}
	}
	cluster = startCluster(t, cfg)
	waitForDirectory(t, cluster.Nodes...)
	return cluster, cluster.Nodes[0], cluster.Nodes[2:]
}

// waitForHalf waits until two participants exchange audio in a meeting on one of the nodes.
func (m *meeting) waitForHalf(nodes []*lab.Node, participants ...*probe.Participant) {
	m.t.Helper()
	must.Eventually(m.t, func() error {
		owner, err := m.cluster.FindOwner(m.t.Context(), m.Room, nodes...)
		if err == nil && !slices.Contains(nodes, owner) {
			err = fmt.Errorf("the owner is %s", owner)
		}
		return err
	})
	since := time.Now()
	for _, p := range participants {
		must.Eventually(m.t, func() error { return p.CheckMedia(1, since) })
	}
}

func findLongestPause(p *probe.Participant, since time.Time) (longest time.Duration) {
	all := []time.Time{since}
	for _, times := range p.Arrivals() {
		all = append(all, slices.DeleteFunc(times, since.After)...)
	}
	slices.SortFunc(all, time.Time.Compare)
	for i, at := range all[1:] {
		longest = max(longest, at.Sub(all[i]))
	}
	return longest
}

func TestCutOffSiteKeepsItsMeetings(t *testing.T) {
	for _, c := range []struct {
		nodes          int
		startsAtBranch bool
	}{{1, true}, {1, false}, {2, true}, {2, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			cluster, center, branch := startCenterAndBranch(t, c.nodes, "")
			m, unused := openMeeting(t, cluster), openMeeting(t, cluster)
			var near, far []*probe.Participant
			for _, atBranch := range []bool{c.startsAtBranch, !c.startsAtBranch} {
				side, entries := &far, cluster.Others(branch...)
				if atBranch {
					side, entries = &near, branch
				}
				*side = append(*side, m.join("host", through(entries[0]), asHost, withE2EE, withRejoin, withoutVideo),
					m.join("guest", through(entries[len(entries)-1]), withE2EE, withRejoin, withoutVideo))
			}
			must.Succeed(t, far[0].SetDoor(must.Context(t), wire.Door{Locked: true}))
			m.waitForMedia()
			owner := m.waitUntilProtected()
			isLocal := slices.Contains(branch, owner) && slices.Contains(branch, m.findHotStandby(owner))
			<-time.After(4 * time.Second) // for the branch to read the lock

			cutAt := time.Now()
			must.Succeed(t, cluster.CutSite(branch...))
			<-time.After(7 * time.Second) // until an owner without a decision has given up
			m.waitForHalf(branch, near...)
			m.waitForHalf(cluster.Others(branch...), far...)
			t.Logf("longest pause: %v at the branch, %v at the center", findLongestPause(near[1], cutAt), findLongestPause(far[1], cutAt))
			if keptKeys := near[1].Stats().Rejoins == 0; isLocal && !keptKeys || c.nodes == 1 && keptKeys {
				t.Errorf("at the branch: %+v", near[1].Stats())
			}
			for _, n := range branch {
				waitForReadiness(t, n, http.StatusOK, "database")
			}
			join := &wire.Join{Version: wire.Version, Token: unused.requestToken(center), Name: "raw", E2EE: wire.E2EEVersion}
			wantFailure(t, dialNode(t, cluster, branch[0]).ask(join), wire.Unavailable)
			join.Token = m.requestToken(branch[0])
			wantFailure(t, dialNode(t, cluster, branch[0]).ask(join), wire.RoomLocked)
			must.Succeed(t, near[0].SetDoor(must.Context(t), wire.Door{}))
			join.Pass = dialNode(t, cluster, branch[0]).ask(join).(*wire.JoinOK).Pass

			rejoins := far[1].Stats().Rejoins
			must.Succeed(t, cluster.Heal())
			m.waitForMedia()
			if owner := m.findOwner(branch...); slices.Contains(branch, owner) || far[1].Stats().Rejoins != rejoins {
				t.Errorf("the meeting at the center did not survive: owner %s, %+v", owner, far[1].Stats())
			}
			if n := far[1].PlaintextFrames() + near[1].PlaintextFrames(); n > 0 {
				t.Errorf("%d frames were not encrypted", n)
			}
			wantFailure(t, dialNode(t, cluster, branch[0]).ask(join), wire.RoomLocked) // admitted by the branch alone
		})
	}
}
