//go:build linux

package clustertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// waitUntilJoinable waits for the time after a cut in which a site reads the revocations and merges its rooms.
func (m *meeting) waitUntilJoinable(n *lab.Node) {
	m.t.Helper()
	defer func(began time.Time) { m.t.Logf("joinable after %v", time.Since(began)) }(time.Now())
	must.Eventually(m.t, func() error {
		p, err := probe.Join(must.Context(m.t), m.configure("probe", through(n), withoutVideo))
		if err == nil {
			defer p.Close()
			return p.Leave(must.Context(m.t))
		} else if !errors.Is(err, &wire.Error{Code: wire.Unavailable}) {
			m.t.Fatal(err)
		}
		return err
	})
}

// The rooms have no settings and have never been used.
func TestAutonomousSiteOutlastsTheDatabase(t *testing.T) {
	cluster, center, branch := startCenterAndBranch(t, 1, "autonomy_hours = 72")
	var opened wire.Meeting
	must.Succeed(t, json.Unmarshal([]byte(ctl(t, center, "--json", "conferences", "open")), &opened))
	byOperator, byAPI, closed, idle := newMeeting(t, cluster, opened), openMeeting(t, cluster), openMeeting(t, cluster), openMeeting(t, cluster)
	ctl(t, center, "conferences", "close", closed.Room)
	running := startMeeting(t, cluster, 1, through(center), withoutVideo)
	waitForCopy(t, branch...)

	cluster.Database.Stop()
	wantText(t, awaitStatus(t, branch[0], "is autonomous until"), "promote the standby")
	near := byAPI.join("near", through(branch[0]), withoutVideo)
	byAPI.join("other", through(branch[0]), withoutVideo)
	byAPI.waitForMedia()
	<-time.After(2 * time.Second) // for a checkpoint after the DTLS handshakes
	must.WaitFor(t, "a hot standby", func() bool { return readMetric(t, branch[0], "sotto_cluster_protected_meetings") == 1 })
	must.Succeed(t, cluster.Partition(branch...)) // the center takes over, with rules that the database lacks
	<-time.After(time.Second)
	must.Succeed(t, cluster.Heal())
	must.WaitFor(t, "a resume", func() bool { return near.Stats().Resumes > 0 })
	must.Get(near.Chat(must.Context(t), "still here"))(t)

	byOperator.join("near", through(branch[0]), withoutVideo)
	byOperator.join("far", through(center), withoutVideo)
	byOperator.waitForMedia()
	if status, _ := callNode(t, cluster, branch[0], "/api/v1/meetings/"+running.Room+"/code", nil, wire.CodeRequest{}, nil); status != http.StatusOK {
		t.Errorf("a code from the branch: status %d", status)
	}
	running.join("near", through(branch[0]), withoutVideo)
	running.waitForMedia()
	expectRefusal := func(m *meeting, n *lab.Node, want wire.Code) {
		t.Helper()
		var refusal wire.HTTPError
		if callNode(t, cluster, n, "/api/v1/meetings/"+m.Room+"/token", nil, struct{}{}, &refusal); refusal.Error.Code != want {
			t.Errorf("%s answers %+v, want %s", n, refusal, want)
		}
	}
	expectRefusal(closed, branch[0], wire.RoomClosed)
	expectRefusal(idle, center, wire.Unavailable)

	must.Succeed(t, cluster.Database.Start())
	awaitSubstring(t, "no longer cut off", branch[0].Log)
	for _, m := range []*meeting{byOperator, byAPI, running} {
		m.waitUntilJoinable(center)
		m.join("late", through(center), withoutVideo)
		m.waitForMedia()
	}
}

func TestAutonomousSiteTreatsALossyLinkAsCut(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster, link := startSites(t, lab.Config{Nodes: 3}, "autonomy_hours = 72")
	center, branch := cluster.Nodes[0], cluster.Nodes[2]
	var meetings []*meeting
	for range 5 {
		meetings = append(meetings, openMeeting(t, cluster))
	}
	atCenter := openMeeting(t, cluster)
	waitForCopy(t, branch)

	link.SetLoss(0.3)
	began := time.Now()
	awaitSubstring(t, "suspending the link", branch.Log)
	t.Logf("suspended after %v", time.Since(began))
	wantText(t, awaitStatus(t, branch, "loses too many packets"), "is autonomous until")
	for _, m := range meetings {
		for i := range 2 {
			m.join(fmt.Sprint("p", i), through(branch), withoutVideo)
		}
		m.waitForMedia()
	}
	atCenter.join("far", through(center), withoutVideo)
	if strings.Contains(branch.Log(), "resuming the link") {
		t.Error("the branch has returned to the lossy link")
	}

	link.SetLoss(0)
	began = time.Now()
	awaitSubstring(t, "resuming the link", branch.Log)
	t.Logf("resumed after %v", time.Since(began))
	waitForReadiness(t, branch, http.StatusOK, "")
	waitForDirectory(t, cluster.Nodes...)
	meetings[0].waitUntilJoinable(center)
	meetings[0].join("far", through(center), withoutVideo)
	meetings[0].waitForMedia()
}
