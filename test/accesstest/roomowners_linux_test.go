package accesstest

import (
	"crypto/tls"
	"database/sql"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	_ "modernc.org/sqlite" // for the tests that edit core.db

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	mustKnock = `"code":"lobby"`
	asHost    = `"role":"host"`
)

func TestRoomOwners(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startOwnerCluster(t)
	for name, check := range map[string]func(*testing.T, ownerLab){
		"members": checkSpaceAdmission, "keys": checkKeysAfterRemoval, "organizer": checkRemovedOrganizer,
		"links": checkNewLinks, "application": checkApplicationLinks, "leaver": checkLeaversRooms, "deletion": checkDeletedSpace,
		"substitute": checkSubstituteHost,
	} {
		t.Run(name, func(t *testing.T) {
			l.t = t
			check(t, l)
		})
	}
}

func checkSpaceAdmission(t *testing.T, l ownerLab) {
	ann, bob, eve, guest := l.addUser("ann"), l.addUser("bob"), l.addUser("eve"), l.newGuest()
	space := ann.createSpace(bob)
	eve.expect("POST /meetings", fmt.Sprintf(`{"space":%q}`, space.ID()), 404, "not a member")
	eve.expect("POST /meetings", `{"space":"x"}`, 404, "not a member")
	m := ann.scheduleInSpace(space.ID())
	host, member := ann.join(asHost, m.Room, "", ""), bob.join(space.ID(), m.Room, "", "")
	host.request(2, "door", `,"door":{"lobby":false,"locked":false,"colleagues":"admit"}`)
	for _, outsider := range []*roomUser{eve, guest} {
		outsider.join(mustKnock, m.Room, m.HostToken, member.Pass)
	}
	invited := eve.knockAndEnter(m.Room, host, 3)
	member.expect("joined", `"nonMember":true`)
	invited = eve.join("join.ok", m.Room, "", invited.Pass)
	host.request(4, "moderate", fmt.Sprintf(`,"action":"make-host","participant":%q`, invited.Participant))

	earlier := bob.requestToken(m.Room, m.HostToken)
	must.Succeed(t, space.Members().Remove(must.Context(t), bob.Account()))
	member.expect("removed", "membership-ended")
	host.expect("left", `"reason":"removed"`) // on which the web client advises revoking the viewer link
	l.visitRoom(m.Room).joinWith(mustKnock, earlier, member.Pass)
	guest.join(mustKnock, m.Room, "", member.Pass)
	invited.request(2, "history", "")

	t.Log("a waiting user enters on becoming a member, and an admitted one goes with a later membership")
	waiting := l.visitRoom(m.Room).open("knock.ok", fmt.Sprintf(`"type":"knock","name":"Bob","token":%q`, earlier))
	waiting.expect("lobby", "waiting")
	must.Succeed(t, space.Members().Add(must.Context(t), bob.Account(), eve.Account()))
	waiting.expect("lobby", "admitted")
	must.Succeed(t, space.Members().Remove(must.Context(t), eve.Account()))
	invited.expect("removed", "membership-ended")
}

func checkSubstituteHost(t *testing.T, l ownerLab) {
	moderator, organizer := l.addUser("meg"), l.addUser("ned")
	space := moderator.createSpace(organizer)
	room := organizer.api.create("/meetings", `{"space":%q}`, space.ID()).Room
	removed, present := organizer.join(asHost, room, "", ""), moderator.join("join.ok", room, "", "")
	must.Succeed(t, space.Members().Remove(must.Context(t), organizer.Account()))
	removed.expect("removed", "membership-ended")
	present.expect("role", asHost)
	l.newGuest().knockAndEnter(room, present, 2)
}

func checkDeletedSpace(_ *testing.T, l ownerLab) {
	member, guest := l.addUser("dot"), l.newGuest()
	space := member.createSpace(l.addUser("dan")).ID()
	room := member.api.create("/meetings", `{"space":%q}`, space).Room
	admitted := guest.knockAndEnter(room, member.join(asHost, room, "", ""), 2)
	l.runCtl("messaging", "spaces", "delete", "--yes", space)
	admitted.expect("removed", "room_closed")
	guest.join("room_closed", room, "", admitted.Pass)
}

func checkKeysAfterRemoval(t *testing.T, l ownerLab) {
	kim, lee := l.addUser("kim"), l.addUser("lee")
	space := kim.createSpace(lee)
	room := kim.api.create("/meetings", `{"space":%q}`, space.ID()).Room
	join := func(u *roomUser) *client.Encryption {
		cfg := client.Config{URL: l.url, Token: u.requestToken(room, ""), Name: u.name, E2EE: client.E2EEPreferred, TLS: &tls.Config{InsecureSkipVerify: true}}
		c := must.Get(client.Join(must.Context(t), cfg))(t)
		t.Cleanup(func() { _ = c.Close() })
		return client.EncryptionOf(c)
	}
	staying, leaving := join(kim), join(lee)
	must.WaitFor(t, "a shared key", func() bool { return len(leaving.Status().Members) == 2 })
	shared := leaving.Status().Epoch
	must.Succeed(t, must.Get(lee.Space(must.Context(t), space.ID()))(t).Members().Remove(must.Context(t), lee.Account()))
	must.WaitFor(t, "a new key", func() bool { return staying.Status().Epoch > shared && len(staying.Status().KeyHolders) == 1 })
}

func TestSpaceRulesMoveWithTheMeeting(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startOwnerCluster(t)
	uma, vic, wes := l.addUser("uma"), l.addUser("vic"), l.addUser("wes")
	space := uma.createSpace(vic)
	room := uma.api.create("/meetings", `{"space":%q}`, space.ID()).Room
	member, invited := vic.join("join.ok", room, "", ""), wes.knockAndEnter(room, uma.join(asHost, room, "", ""), 2)
	l.runCtl("node", "drain", "n2")
	awaitSignalingMetric(t, l.first, "sessions", 3)
	l.nodes = l.nodes[:1]
	resume := func(s roomSocket) roomSocket {
		return l.visitRoom(room).open("resume.ok", fmt.Sprintf(`"type":"resume","session":%q,"resumeToken":%q,"lastSeq":0`, s.Session, s.ResumeToken))
	}
	member, invited = resume(member), resume(invited)
	must.Succeed(t, space.Members().Remove(must.Context(t), vic.Account()))
	member.expect("removed", "membership-ended")
	invited.request(2, "history", "")
}

func checkRemovedOrganizer(t *testing.T, l ownerLab) {
	moderator, organizer, member, guest := l.addUser("mia"), l.addUser("oli"), l.addUser("pat"), l.newGuest()
	space := moderator.createSpace(organizer, member)
	m := organizer.scheduleInSpace(space.ID())
	organizer.announceMeeting(organizer.createSpace(member).ID(), m.Room, http.StatusForbidden)
	session, withHostToken := organizer.join(asHost, m.Room, "", ""), fmt.Sprintf(`{"hostToken":%q}`, m.HostToken)
	member.join("join.ok", m.Room, "", "").watchRemoval() // or the viewer token would end with the meeting
	viewer := organizer.api.create("/meetings/"+m.Room+"/watch-token", "%s", withHostToken).Token
	must.Succeed(t, space.Members().Remove(must.Context(t), organizer.Account()))
	session.expect("removed", "membership-ended")
	organizer.join(mustKnock, m.Room, "", session.Pass)
	organizer.expect("GET /schedule", "", 200, `"meetings":[]`)
	organizer.expect("DELETE /meetings/"+m.Room+"/schedule", "", 404, "")
	member.expect("DELETE /meetings/"+m.Room+"/schedule", "", 403, "only the organizer")
	for _, route := range []string{"token", "watch-token", "reset-links"} {
		guest.expect("POST /meetings/"+m.Room+"/"+route, withHostToken, 401, "not a member")
	}
	for _, u := range []*roomUser{organizer, member} {
		u.expect("DELETE /rooms/"+m.Room, "", 404, "")
	}
	moderator.join(asHost, m.Room, "", "")
	l.visitRoom(m.Room).offer(401, "whep", viewer)
	l.visitRoom(m.Room).offer(401, "whip", m.HostToken)

	replaced := moderator.api.create("/rooms/"+m.Room+"/replace-link", "")
	member.expect("GET /messaging/calendar", "", 200, replaced.Room)
	moderator.announceMeeting(space.ID(), replaced.Room, http.StatusNoContent)
	member.join("join.ok", replaced.Room, "", "")
	organizer.join(mustKnock, replaced.Room, "", "")
}

func checkNewLinks(t *testing.T, l ownerLab) {
	owner, invitee, uninvited, guest := l.addUser("gus"), l.addUser("hal"), l.addUser("ida"), l.newGuest()
	m := owner.api.create("/schedule", "%s", formatWeeklyMeeting(""))
	for _, invitees := range []string{invitee.id + `","` + uninvited.id, invitee.id} {
		owner.expect("PUT /meetings/"+m.Room+"/schedule/settings", fmt.Sprintf(`{"meeting":%s,"invitees":["%s"]}`, formatWeeklyMeeting(""), invitees), 200, "")
	}
	for _, request := range []string{"GET /rooms/%s", "DELETE /rooms/%s", "POST /rooms/%s/replace-link"} {
		invitee.expect(fmt.Sprintf(request, m.Room), "", 404, invitee.expect(fmt.Sprintf(request, "unknown"), "", 404, ""))
		guest.expect(fmt.Sprintf(request, m.Room), "", 401, "")
	}
	owner.expect("GET /rooms?offset=-1", "", 400, "offset")

	session, earlier := owner.join(asHost, m.Room, "", ""), guest.requestToken(m.Room, m.HostToken)
	replaced := owner.api.create("/rooms/"+m.Room+"/replace-link", "")
	session.expect("removed", "link-replaced")
	l.visitRoom(m.Room).joinWith("link was replaced", earlier, session.Pass)
	owner.expect("POST /rooms/"+m.Room+"/replace-link", "", 410, "link was replaced")
	guest.expect("POST /codes", fmt.Sprintf(`{"code":%q}`, m.Code), 410, "link was replaced")
	guest.expect("POST /codes", fmt.Sprintf(`{"code":%q}`, replaced.Code), 200, replaced.Room)
	guest.join(mustKnock, replaced.Room, "", session.Pass)
	owner.expect("GET /schedule", "", 200, replaced.Code)
	invitee.expect("GET /schedule/invitations", "", 200, replaced.Room)
	if strings.Contains(uninvited.expect("GET /schedule/invitations", "", 200, "cancelled"), replaced.Room) {
		t.Error("a removed invitee has learned the new link")
	}
	session = guest.join(asHost, replaced.Room, replaced.HostToken, "")
	for range 2 {
		owner.expect("DELETE /rooms/"+replaced.Room, "", 200, "")
	}
	session.expect("removed", "room_closed")
	invitee.expect("GET /schedule/invitations", "", 200, "cancelled")

	personal := owner.api.create("/meetings", `{"personal":true,"encryption":"required"}`).Room
	personal = owner.api.create("/rooms/"+personal+"/replace-link", "").Room
	owner.expect("POST /meetings", `{"personal":true}`, 201, personal+"#e2ee=required")
	l.runCtl("conferences", "close", personal)
	next := owner.api.create("/meetings", `{"personal":true}`).Room
	guest.expect("POST /meetings/"+personal+"/token", "", 410, "closed")
	owner.expect("POST /meetings/"+next+"/token", "", 200, asHost)
	if list := owner.expect("GET /rooms", "", 200, next); strings.Count(list, `"room":`) != 1 {
		t.Errorf("closed rooms are listed: %s", list)
	}
}

func checkApplicationLinks(t *testing.T, l ownerLab) {
	createApplication := func(name string) *roomUser {
		var key grantReply
		must.Succeed(t, l.first.Admin(must.Context(t), http.MethodPost, "/application-keys", map[string]string{"application": name}, &key))
		u := l.newGuest()
		u.api = u.api.withBearer(key.ID + "." + key.Secret)
		return u
	}
	owner, other := createApplication("clinic"), createApplication("school")
	room := owner.api.create("/meetings", `{"roomName":"visit"}`).Room
	owner.expect("GET /rooms/"+room, "", 200, room)
	other.expect("DELETE /rooms/"+room, "", 404, other.expect("DELETE /rooms/unknown", "", 404, ""))
	session := owner.join("join.ok", room, "", "")
	room = owner.api.create("/rooms/"+room+"/replace-link", "").Room
	session.expect("removed", "link-replaced")
	owner.expect("POST /meetings", `{"roomName":"visit"}`, 201, room)
	l.newGuest().expect("POST /meetings/"+room+"/token", "", 403, "its application")
	session = owner.join("join.ok", room, "", "")
	owner.expect("DELETE /rooms/"+room, "", 200, "")
	session.expect("removed", "room_closed")
}

func checkLeaversRooms(_ *testing.T, l ownerLab) {
	leaver, heir, guest := l.addUser("rex"), l.addUser("sam"), l.newGuest()
	personal, instant := leaver.api.create("/meetings", `{"personal":true}`).Room, leaver.api.create("/meetings", "").Room
	scheduled, ofSpace := leaver.api.create("/schedule", "%s", formatWeeklyMeeting("")), leaver.scheduleInSpace(heir.createSpace(leaver).ID())
	session, earlier := guest.join("join.ok", instant, "", ""), guest.requestToken(personal, "")
	l.runCtl("users", "disable", leaver.id)
	session.expect("removed", "account-ended")
	l.visitRoom(personal).joinWith("suspended", earlier, "")
	for _, room := range []string{personal, instant, scheduled.Room} {
		guest.awaitTokenStatus(room, 410)
		guest.expect("POST /meetings/"+room+"/code", "", 410, "suspended")
	}
	guest.expect("POST /codes", fmt.Sprintf(`{"code":%q}`, scheduled.Code), 410, "suspended")
	heir.join("join.ok", ofSpace.Room, "", "")

	l.runCtl("users", "enable", leaver.id)
	guest.awaitTokenStatus(personal, 200)
	l.runCtl("users", "remove", leaver.id)
	guest.awaitTokenStatus(personal, 410)
	l.runCtl("users", "transfer", leaver.id, heir.id, "--only", "meetings")
	for _, room := range []string{instant, scheduled.Room} {
		heir.expect("GET /rooms", "", 200, room)
		heir.join(asHost, room, "", "")
	}
	guest.expect("POST /meetings/"+personal+"/token", "", 410, "suspended")
}

// Without a stored owner, a room's ID, the activity log or a space's calendar can still name one.
func TestRoomsFindTheirOwners(t *testing.T) {
	suite.Require(t, suite.Access)
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	l := ownerLab{t, a.URL, a.Node, []appliancelab.Client{a.Client}}
	ann, bob, eve, guest := l.addUser("ann"), l.addUser("bob"), l.addUser("eve"), l.newGuest()
	personal, instant := eve.api.create("/meetings", `{"personal":true}`), eve.api.create("/meetings", "")
	ofSpace := ann.scheduleInSpace(ann.createSpace(bob).ID())
	ownerless, hostToken := newRoomVisitor(t, a.Node)
	must.WaitFor(t, "the log entries", func() bool { return strings.Contains(l.runCtl("activity"), ofSpace.Room) })
	db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(a.DataDir, "core.db")+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	must.Get(db.ExecContext(t.Context(), `DELETE FROM room_access; DELETE FROM personal_room`))(t)

	bob.join(asHost, ofSpace.Room, ofSpace.HostToken, "")
	eve.join(mustKnock, ofSpace.Room, "", "")
	guest.join(asHost, instant.Room, instant.HostToken, "")
	session := guest.join("join.ok", personal.Room, personal.HostToken, "")
	l.runCtl("users", "disable", eve.id)
	session.expect("removed", "account-ended")
	guest.awaitTokenStatus(instant.Room, 410)
	ownerless.join(asHost, hostToken, "")

	t.Log("a room of which the database has no record, as after a restore, admits nobody")
	created := ann.api.create("/meetings", "")
	replaced := ann.api.create("/rooms/"+created.Room+"/replace-link", "")
	call := ann.api.create("/meetings", `{"space":%q}`, ann.createSpace(bob).ID())
	personal = bob.api.create("/meetings", `{"personal":true}`)
	must.Get(db.ExecContext(t.Context(), `DELETE FROM personal_room; DELETE FROM room_access; DELETE FROM room_origin; DELETE FROM closed_room`))(t)
	for _, room := range []string{created.Room, replaced.Room, call.Room, personal.Room} {
		guest.expect("POST /meetings/"+room+"/token", "", 410, "no record of its owner")
	}
	bob.join(asHost, bob.api.create("/meetings", `{"personal":true}`).Room, "", "")
}

// The caller's appliance holds the room, and learns the members from the space's home.
func TestCallInAForeignSpace(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	home, away := leaverLab{messaginglab.StartOrganization(t, "a.example"), t}, leaverLab{messaginglab.StartOrganization(t, "b.example"), t}
	must.Succeed(t, messaginglab.Federate(must.Context(t), home.Lab, away.Lab))
	for _, site := range []leaverLab{home, away} {
		site.runCtl("messaging", "settings", "set", "contacts", "external=*")
	}
	l := ownerLab{t, away.URL, away.Node, []appliancelab.Client{appliancelab.NewClient(nil)}}
	caller, member, lee := l.newGuest(), l.newGuest(), away.addUser("Lee")
	caller.api, member.api = caller.api.withAccount(away.Admin.Identity()), member.api.withAccount(lee.Identity())
	space := home.createGroup(home.Admin, away.Admin, lee)
	caller.api.awaitStatus(200, http.MethodGet, "/messaging/spaces/"+space, "")
	room := caller.api.create("/meetings", `{"space":%q}`, space).Room
	host, session := caller.join(asHost, room, "", ""), member.join("join.ok", room, "", "")
	must.Succeed(t, home.openSpace(home.Admin, space).Members().Remove(must.Context(t), lee.Account()))
	session.expect("removed", "membership-ended")
	member.join(mustKnock, room, "", session.Pass)
	host.request(2, "history", "")
}
