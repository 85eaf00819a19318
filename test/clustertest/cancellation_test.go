//go:build linux

package clustertest

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitSignalingEvent reads a socket until an event of a type matches.
func awaitSignalingEvent[E wire.Event](s *rawSocket, matches func(E) bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(must.Context(s.t), 20*time.Second) // a node that is not told reads the room within a minute
	defer cancel()
	for {
		_, text, err := s.conn.Read(ctx)
		must.Succeed(s.t, err)
		if e, ok := must.Get(wire.DecodeServer(text))(s.t).Event.(E); ok && matches(e) {
			return
		}
	}
}

func TestCancellationReachesTheMeetingOnAnotherNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, TOML: "cluster.placement = 'entry'"})
	owner, other := cluster.Nodes[0], cluster.Nodes[1]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	account := newDevice(t, cluster, fetchIdentityRoots(t, cluster, other), other).signUp().account
	organizer := &callDevice{t: t, url: cluster.URL + "/api/v1", api: account.Appliance(newNodeTransport(cluster, other))}
	var scheduled wire.ScheduledMeeting
	request := wire.ScheduleRequest{Title: "Budget", Start: time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04"), TimeZone: "UTC", Minutes: 30, Unguarded: true}
	organizer.sendRequest(http.MethodPost, "/schedule", request, &scheduled)
	path := "/meetings/" + scheduled.Room
	checkProgress := func(want bool) {
		t.Helper()
		var got wire.MeetingProgress
		if organizer.sendRequest(http.MethodPost, path+"/schedule/progress", wire.CancelRequest{}, &got); got.InProgress != want {
			t.Errorf("inProgress is %v", got.InProgress)
		}
	}
	checkProgress(false)

	var hostToken wire.TokenReply
	organizer.sendRequest(http.MethodPost, path+"/token", wire.TokenRequest{Name: "Ada"}, &hostToken)
	host, guest := dialNode(t, cluster, owner), dialNode(t, cluster, other)
	host.join(hostToken.Token)
	if reply, ok := host.ask(&wire.SetDoor{Door: wire.Door{Lobby: true}}).(*wire.Failure); ok {
		t.Fatalf("door: %+v", reply)
	}
	guestToken := newMeeting(t, cluster, wire.Meeting{Room: scheduled.Room}).requestToken(other)
	if reply, ok := guest.ask(&wire.Knock{Version: wire.Version, Token: guestToken, Name: "Bo"}).(*wire.Failure); ok {
		t.Fatalf("knock: %+v", reply)
	}
	waitForDirectory(t, cluster.Nodes...)
	checkProgress(true)

	organizer.sendRequest(http.MethodDelete, path+"/schedule", struct{}{}, new(any))
	awaitSignalingEvent(host, func(*wire.Canceled) bool { return true })
	awaitSignalingEvent(host, func(e *wire.KnockOver) bool { return e.State == wire.LobbyClosed })
	awaitSignalingEvent(guest, func(e *wire.Lobby) bool { return e.State == wire.LobbyClosed })
	if reply, ok := host.ask(&wire.Ping{}).(*wire.Failure); ok {
		t.Errorf("the meeting has not continued: %+v", reply)
	}
	for _, n := range cluster.Nodes {
		refusal := wantFailure(t, dialNode(t, cluster, n).ask(&wire.Join{Version: wire.Version, Token: guestToken, Name: "Bo"}), wire.RoomClosed)
		if refusal.Cause != causes.RoomCanceled {
			t.Errorf("%s refuses with %+v", n, refusal)
		}
	}
}
