//go:build linux

package clustertest

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// siteRTT is the round-trip time between the center, which has the database, and the branch.
const siteRTT = 100 * time.Millisecond

// startCenterAndBranch starts two nodes at the center, and a branch with further settings.
func startCenterAndBranch(t *testing.T, branchNodes int, settings string) (cluster *lab.Lab, center *lab.Node, branch []*lab.Node) {
	suite.Require(t, suite.Cluster)
	cluster, _ = startSites(t, lab.Config{Nodes: 2 + branchNodes}, settings)
	return cluster, cluster.Nodes[0], cluster.Nodes[2:]
}

// startSites puts all but the first two nodes at the branch, and returns once those forward their requests.
func startSites(t *testing.T, cfg lab.Config, settings string) (*lab.Lab, *lab.WAN) {
	needNamespaces(t)
	cfg.TOML, cfg.Node = "media.loudest = 5\ncluster.max_rtt_ms = 150", map[int]lab.NodeConfig{}
	for i := range cfg.Nodes {
		if cfg.Node[i] = (lab.NodeConfig{TOML: "[cluster]\nregion = 'center'"}); i >= 2 {
			cfg.Node[i] = lab.NodeConfig{TOML: "[cluster]\nregion = 'branch'\n" + settings}
		}
	}
	cluster := startCluster(t, cfg)
	link := cluster.DelaySite(t, siteRTT, cluster.Nodes[2:]...)
	<-time.After(12 * time.Second) // until the nodes have forgotten the latency without the link
	for _, n := range cluster.Nodes[2:] {
		must.WaitFor(t, "a near node for "+n.Name, func() bool {
			log := n.Log()
			return strings.LastIndex(log, "forwarding requests to a node") > strings.LastIndex(log, "no longer forwarding")
		})
	}
	waitForDirectory(t, cluster.Nodes...)
	return cluster, link
}

// waitForCopy waits until the nodes have read all rooms again.
func waitForCopy(t *testing.T, nodes ...*lab.Node) {
	t.Helper()
	since := time.Now()
	for _, n := range nodes {
		must.Eventually(t, func() error {
			info, err := os.Stat(n.DataDir + "/local-copy/rooms")
			if err == nil && info.ModTime().Sub(since) < 2*time.Second {
				err = os.ErrNotExist
			}
			return err
		})
	}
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
			must.WaitFor(t, "the end of the branch's meeting in the activity log", func() bool {
				return strings.Contains(ctl(t, center, "--json", "activity"), `"merged"`)
			})
		})
	}
}

func TestCutOffSiteStartsMeetings(t *testing.T) {
	cluster, center, branch := startCenterAndBranch(t, 2, "autonomy_hours = 72")
	owner := http.Header{"Authorization": {"Bearer " + must.Get(cluster.OwnerToken())(t)}}
	create := func(n *lab.Node) *meeting {
		var opened wire.Meeting
		must.Eventually(t, func() error {
			if status, _ := callNode(t, cluster, n, "/api/v1/meetings", owner, wire.MeetingRequest{Lobby: true}, &opened); opened.Room == "" {
				return fmt.Errorf("%s answered %d", n, status)
			}
			return nil
		})
		return newMeeting(t, cluster, opened)
	}
	tokens := map[*meeting]string{}
	expectRefusal := func(m *meeting, n *lab.Node, code wire.Code) {
		t.Helper()
		must.Eventually(t, func() error {
			socket := dialNode(t, cluster, n)
			defer socket.conn.CloseNow()
			if failure := socket.ask(&wire.Join{Version: wire.Version, Token: tokens[m], Name: "raw"}).(*wire.Failure); failure.Error.Code != code {
				return &failure.Error
			}
			return nil
		})
	}
	known := create(center)
	waitForCopy(t, branch...)
	must.Succeed(t, cluster.CutSite(branch...))
	for _, n := range branch {
		waitForReadiness(t, n, http.StatusOK, "database")
	}
	for _, command := range []string{"doctor --config %s", "ctl --config %s cluster status"} {
		must.Eventually(t, func() error {
			text := fmt.Sprint(branch[0].Run(t.Context(), strings.Fields(fmt.Sprintf(command, branch[0].ConfigFile))...))
			if !strings.Contains(text, "is autonomous until 2") || strings.Contains(text, "promote") {
				return errors.New(text)
			}
			return nil
		})
	}
	own, unknown := create(branch[0]), create(center)
	tokens[known], tokens[unknown], tokens[own] = known.requestToken(center), unknown.requestToken(center), own.requestToken(branch[0])
	expectRefusal(own, branch[1], wire.InLobby)
	expectRefusal(own, center, wire.RoomClosed)

	must.Succeed(t, errors.Join(branch[0].Kill(), branch[1].Kill(), os.Truncate(branch[0].DataDir+"/local-copy/rooms", 100)))
	must.Succeed(t, branch[0].Start(must.Context(t)))
	waitForReadiness(t, branch[0], http.StatusOK, "damaged")
	expectRefusal(known, branch[0], wire.Unavailable)
	must.Succeed(t, branch[1].Start(must.Context(t)))
	for _, m := range []*meeting{known, own} {
		for _, n := range slices.Backward(branch) {
			expectRefusal(m, n, wire.InLobby)
			m.join("host", through(n), asHost, withoutVideo)
		}
		m.waitForMedia()
	}
	expectRefusal(unknown, branch[1], wire.Unavailable)

	ctl(t, center, "conferences", "close", known.Room)
	must.Succeed(t, cluster.Heal())
	must.Eventually(t, func() error {
		if !strings.Contains(branch[1].Log(), "ending a meeting whose room is closed") {
			return errors.New("the meeting in the closed room goes on")
		}
		return nil
	})
	for _, n := range branch {
		waitForReadiness(t, n, http.StatusOK, "")
	}
	expectRefusal(own, center, wire.InLobby)
	own.join("far", through(center), asHost, withoutVideo)
	own.waitForMedia()
	for _, p := range slices.Clone(own.participants) {
		own.leave(p)
	}
	expectRefusal(own, center, wire.InLobby)
}

// The nodes reach each other before the branch reaches the database, and so its revocations.
func TestRevocationsPrecedeJoinsAfterACut(t *testing.T) {
	cluster, center, branch := startCenterAndBranch(t, 2, "")
	var opener struct{ Token string }
	var page grant.GrantPage
	var opened wire.Meeting
	must.Succeed(t, center.Admin(t.Context(), http.MethodPost, "/opener-tokens", struct{}{}, &opener))
	must.Succeed(t, center.Admin(t.Context(), http.MethodGet, "/grants?kind=opener-token", nil, &page))
	callNode(t, cluster, center, "/api/v1/meetings", http.Header{"Authorization": {"Bearer " + opener.Token}}, struct{}{}, &opened)

	// The standby is at the center until the branch's second node appears.
	must.Succeed(t, branch[1].Stop())
	m := newMeeting(t, cluster, opened)
	m.join("revoked", through(branch[0]), asHost, withoutVideo)
	m.join("guest", through(branch[0]), withoutVideo)
	owner := m.waitUntilProtected()
	must.Succeed(t, branch[1].Start(must.Context(t)))
	must.WaitFor(t, "a standby at the branch", func() bool {
		var status struct{ Standby string }
		return owner.Admin(t.Context(), http.MethodGet, "/conferences/"+m.Room, nil, &status) == nil && status.Standby == branch[1].Name
	})
	m.waitUntilProtected()
	join := &wire.Join{Version: wire.Version, Token: m.requestToken(center), Name: "far"}

	must.Succeed(t, cluster.CutSite(branch...))
	must.WaitFor(t, "the cut", func() bool { return strings.Contains(owner.Log(), "this site is cut off from") })
	must.Succeed(t, center.Admin(t.Context(), http.MethodDelete, "/grants/"+page.Grants[0].ID, nil, nil))
	cluster.Database.Stop()
	must.Succeed(t, cluster.Heal(), cluster.Database.BlackholeFor(branch...), cluster.Database.Start())
	waitForDirectory(t, cluster.Nodes...)
	wantFailure(t, dialNode(t, cluster, center).ask(join), wire.Unavailable)

	must.Succeed(t, cluster.Heal())
	var joined *wire.JoinOK
	must.WaitFor(t, "the join", func() (ok bool) {
		joined, ok = dialNode(t, cluster, center).ask(join).(*wire.JoinOK)
		return ok
	})
	if roster := fmt.Sprint(joined.Roster); strings.Contains(roster, "revoked") || !strings.Contains(roster, "guest") {
		t.Errorf("the roster is %s", roster)
	}
}
