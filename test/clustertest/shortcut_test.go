//go:build linux

package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The branch has one node, so the standby of its meeting is at the center, and takes over at each cut.
func TestShortCutsLeaveAMeetingWithItsParticipants(t *testing.T) {
	if !suite.Selected(suite.Timing) {
		suite.Require(t, suite.Cluster)
	}
	cluster, _ := startSites(t, lab.Config{Nodes: 3}, "")
	center, branch := cluster.Nodes[0], cluster.Nodes[2:]
	m := startMeeting(t, cluster, 2, through(branch[0]), withE2EE, withRejoin, withoutVideo)
	// An owner that cannot reach its witness gives up after five seconds, which costs one rejoin.
	for _, cut := range []struct {
		length  time.Duration
		rejoins int
	}{{2 * time.Second, 0}, {10 * time.Second, 1}, {10 * time.Second, 2}} {
		if owner := m.waitUntilProtected(); owner != branch[0] {
			t.Fatalf("the meeting is on %s", owner)
		}
		countTakeovers := func() float64 {
			return readMetric(t, center, "sotto_cluster_takeovers_total") + readMetric(t, cluster.Nodes[1], "sotto_cluster_takeovers_total")
		}
		takeovers, cutAt := countTakeovers(), time.Now()
		for _, n := range cluster.Others(branch...) { // the participants are behind the link too
			must.Succeed(t, n.Filter(fmt.Sprintf("-A OUTPUT -d %s -p udp -j DROP", netns.Address)), n.CutFromClients())
		}
		must.Succeed(t, cluster.CutSite(branch...))
		<-time.After(cut.length)
		must.Succeed(t, cluster.Heal())
		if countTakeovers() == takeovers {
			t.Fatal("the center has not taken the meeting over")
		}
		must.WaitFor(t, "the meeting to be at the branch alone", func() bool {
			return readMetric(t, center, "sotto_cluster_owned_meetings")+readMetric(t, cluster.Nodes[1], "sotto_cluster_owned_meetings") == 0 &&
				readMetric(t, branch[0], "sotto_cluster_protected_meetings") == 1
		})
		m.waitForMedia()
		for _, p := range m.participants {
			pause := findLongestPause(p, cutAt)
			if t.Logf("a cut of %v: the longest pause is %v", cut.length, pause); suite.Selected(suite.Timing) && pause > 3*time.Second {
				t.Error("the target is 3 s")
			}
			if got := p.Stats().Rejoins; int(got) != cut.rejoins {
				t.Fatalf("after a cut of %v: %d rejoins in all, want %d", cut.length, got, cut.rejoins)
			}
		}
	}
}
