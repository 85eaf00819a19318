package accesstest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// I10: a change through one node reaches the meetings and tokens on the other.
func TestAccessChangesReachAnotherNode(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := startGrantCluster(t)
	for name, check := range map[string]func(grantScenario){
		"streams": checkStreamsEnd, "personal": checkPersonalRoomReset, "series": checkSeriesReset, "organizer": checkOrganizerChange,
		"approval": checkApprovalRevocation, "transfer": checkBulkTransfer,
	} {
		t.Run(name, func(t *testing.T) { check(cluster.beginScenario(t, name)) })
	}
}

func (s grantScenario) awaitAcceptance(want bool, credentials ...issuedCredential) {
	s.t.Helper()
	for i, c := range credentials {
		must.WaitFor(s.t, fmt.Sprintf("credential %d accepted: %t", i, want), func() bool { return must.Get(c.present())(s.t) == want })
	}
}

func checkStreamsEnd(s grantScenario) {
	s.awaitAcceptance(true, issueStreamToken("publish", "whip")(s), issueStreamToken("watch", "whep")(s))
	before := must.Get(s.far.Metrics(must.Context(s.t)))(s.t)["sotto_signaling_credentials_ended_total"]
	s.runCtl("admin-tokens", "revoke", s.name)
	awaitSignalingMetric(s.t, s.far.Node, "credentials_ended_total", before+2)
	for _, m := range s.meetings {
		m.host.expect("left", "")
	}
}

func (s grantScenario) scheduleSeries() grantReply {
	return s.near.public.withAccount(s.user).create("/api/v1/schedule", `{"title":"Weekly","start":%q,"timeZone":"UTC","minutes":30,"repeat":"weekly","repeatUntil":%q}`,
		time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04"), time.Now().AddDate(0, 2, 0).Format(time.DateOnly))
}

// checkOwnerReset resets a room's links. reopen returns the host token that the owner gets next.
func checkOwnerReset(s grantScenario, created grantReply, reopen func() string) {
	earlier := presentHostToken(s, created)
	s.awaitAcceptance(true, earlier)
	s.near.public.withAccount(s.user).create("/api/v1/meetings/"+created.Room+"/reset-links", "{}")
	s.visitRoom(created.Room).join("join.ok", reopen(), "").lock()
	s.awaitAcceptance(false, earlier)
}

func checkPersonalRoomReset(s grantScenario) {
	open := func() grantReply {
		return s.near.public.withAccount(s.user).create("/api/v1/meetings", `{"personal":true}`)
	}
	checkOwnerReset(s, open(), func() string { return open().HostToken })
}

func checkSeriesReset(s grantScenario) {
	series := s.scheduleSeries()
	checkOwnerReset(s, series, func() string {
		var described struct{ Meetings []grantReply }
		body := s.near.public.withAccount(s.user).awaitStatus(200, http.MethodGet, "/api/v1/meetings/"+series.Room+"/schedule", "")
		must.Succeed(s.t, json.Unmarshal([]byte(body), &described))
		return described.Meetings[0].HostToken
	})
	renewed := s.near.public.withAccount(s.user).create("/api/v1/meetings/"+series.Room+"/token", "{}")
	s.visitRoom(series.Room).call(200, "watch-token", renewed.HostToken)
}

// A transfer is not routed to the meeting's node, which must still apply its reset.
func checkOrganizerChange(s grantScenario) {
	series := s.scheduleSeries()
	m := s.startMeeting(series.Room, true)
	s.near.public.withAccount(s.user).create("/api/v1/meetings/"+m.room+"/schedule/transfer", `{"to":%q}`, s.colleague.ID)
	pass := m.host.acceptToken()
	m.offer(401, "whep", series.HostToken)
	m.join("room_locked", "", m.host.Pass)
	m.join("join.ok", "", pass)
}

func checkApprovalRevocation(s grantScenario) {
	delegated, own := issueIntegrationsHostToken(s), issueOwnHostToken(s)
	session := delegated.connect()
	rows := strings.Split(s.runCtl("grants", "--user", s.account, "--kind", "oauth-grant"), "\n")
	s.runCtl("grants", "revoke", strings.Fields(rows[1])[0])
	session.expect("removed", "revoked")
	s.awaitAcceptance(false, delegated)
	s.awaitAcceptance(true, own)
}

func checkBulkTransfer(s grantScenario) {
	durable := []issuedCredential{issueAdminToken(s), issueOpenerToken(s), issueApplicationKey(s), issueInvitation(s), issueSCIMToken(s)}
	personal := issueOwnHostToken(s)
	heir := s.beginScenario(s.t, "heir").account
	s.runCtl("users", "transfer", s.account, heir, "--only", "grants")
	s.runCtl("users", "disable", s.account)
	s.awaitAcceptance(false, personal)
	s.awaitAcceptance(true, durable...)
	s.runCtl("users", "disable", heir)
	s.awaitAcceptance(false, durable...)
}

// I10: a participant's endpoint on the edge of a cascade ends with the credential.
func TestEdgeSessionEndsWithItsCredential(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := lab.Start(t, lab.Config{Nodes: 2, Cluster: true, TOML: "cluster.cascade_threshold = 1"})
	app := newAppBackEnd(t, cluster.Nodes[0], "clinic")
	second := app.withKey("rotate", app.id)
	stays, leaves := app.join(client.Config{Token: app.sign(nil)}, true), app.join(client.Config{Token: second.sign(nil)}, true)
	must.Eventually(t, func() error { return leaves.CheckMedia(1, time.Time{}) })
	owner := must.Get(cluster.FindOwner(must.Context(t), app.Room))(t)
	var meeting admin.Conference
	must.Succeed(t, owner.Admin(must.Context(t), http.MethodGet, "/conferences/"+app.Room, nil, &meeting))
	edge := cluster.Others(owner)[0]
	if node := meeting.Participants[1].Media.Node; node != edge.Name {
		t.Fatalf("the second participant is on %q, not on the edge", node)
	}
	app.runCtl("revoke", second.id)
	must.WaitFor(t, "the end of the session and its endpoint", func() bool {
		endpoints, known := must.Get(edge.Metrics(must.Context(t)))(t)["sotto_sfu_endpoints"]
		return errors.Is(leaves.Err(), client.ErrRemoved) && known && endpoints == 0
	})
	must.Succeed(t, stays.Err())
}

// I10: without the database, every node tells a valid host token from one that a reset has ended.
func TestHostControlsStreamWithoutDatabase(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := lab.Start(t, lab.Config{Nodes: 2, Cluster: true, TOML: "cluster.placement = 'entry'"})
	v, ended := newRoomVisitor(t, cluster.Nodes[0])
	v.join("join.ok", ended, "")
	valid := v.call(200, "reset-links", ended).HostToken
	cluster.Database.Stop()
	for _, n := range cluster.Nodes {
		host := grantCaller{t: t, transport: v.HTTP.Transport, base: n.URL}
		for hostToken, status := range map[string]int{valid: 200, ended: 401} {
			host.awaitStatus(status, http.MethodPost, "/api/v1/stream/stop", fmt.Sprintf(`{"hostToken":%q}`, hostToken))
		}
	}
}
