//go:build linux

package clustertest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket/wsjson"

	"github.com/sotto-edge/sotto/client/messaging"
	messagingwire "github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// checkInvitationAcrossNodes changes meetings on one node, and expects an event on another (row C10).
func checkInvitationAcrossNodes(t *testing.T, cluster *lab.Lab, alice, bob *messaging.Client, hers, his *lab.Node) {
	organizer, invitee := connectCallDevice(t, cluster, alice, hers), connectCallDevice(t, cluster, bob, his)
	organizer.url, invitee.url = cluster.URL+"/api/v1", cluster.URL+"/api/v1"
	id, _, _ := strings.Cut(bob.Account(), "@")
	for _, byAdmin := range []bool{false, true} {
		var meeting wire.ScheduledMeeting
		request := wire.ScheduleRequest{Title: "Budget", Start: time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04"), TimeZone: "UTC", Minutes: 30}
		organizer.sendRequest(http.MethodPost, "/schedule", request, &meeting)
		path := "/meetings/" + meeting.Room + "/schedule"
		expectNotice := func(notice string) {
			t.Helper()
			var event messagingwire.Event
			for event.Type != messagingwire.TypeInvitations {
				must.Succeed(t, wsjson.Read(must.Context(t), invitee.events, &event))
			}
			var got wire.Invitations
			if invitee.sendRequest(http.MethodGet, "/schedule/invitations", nil, &got); len(got.Invitations) != 1 || got.Invitations[0].Notice != notice {
				t.Fatalf("%+v, want the notice %q", got, notice)
			}
			invitee.sendRequest(http.MethodPost, path+"/reply", wire.InvitationReply{Revision: got.Invitations[0].Revision, Remove: notice == "cancelled"}, new(any))
		}
		for _, notice := range []string{"invited", "changed"} {
			request.Minutes++
			organizer.sendRequest(http.MethodPut, path+"/settings", wire.ScheduleSettings{Meeting: request, Invitees: []string{id}}, new(any))
			expectNotice(notice)
		}
		if byAdmin {
			must.Get(hers.Ctl(must.Context(t), "conferences", "close", meeting.Room))(t)
		} else {
			organizer.sendRequest(http.MethodDelete, path, struct{}{}, new(any))
		}
		expectNotice("cancelled")
	}
}
