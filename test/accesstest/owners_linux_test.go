package accesstest

import (
	"database/sql"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// ownedRoom is a room with its signed-in creator.
type ownedRoom struct {
	account          *identity.Client
	owner, guest     roomVisitor
	email, hostToken string
}

func createOwnedRoom(t *testing.T, a *appliancelab.Appliance, name string) ownedRoom {
	email := name + "@mail.example"
	code := strings.Fields(a.ExpectCtl(t, 0, "", "users", "invite", email))[1]
	user := must.Get(a.Site().SignUp(must.Context(t), identitywire.SignUp{Email: email, Name: name, Password: appliancelab.Password, Code: code}))(t)
	t.Cleanup(func() { user.Close() })
	signedIn := &http.Client{Transport: user.Account.Appliance(a.HTTP.Transport)}
	m := must.Get(appliancelab.Site{URL: a.URL, HTTP: signedIn}.CreateMeeting(must.Context(t)))(t)
	return ownedRoom{user.Account, roomVisitor{appliancelab.Client{HTTP: signedIn}, t, a.URL, m.Room}, roomVisitor{a.Client, t, a.URL, m.Room}, email, m.HostToken}
}

// N12: neither a new sign-in nor the end of the own host link disconnects an owner, but a sign-out does.
func TestOwnerStaysInTheMeeting(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	r, other := createOwnedRoom(t, a, "ann"), createOwnedRoom(t, a, "bob")
	other.owner.room = r.owner.room
	session := r.guest.joinWith(`"role":"host"`, r.owner.call(200, "token", r.hostToken).Token, "")
	cohost := r.guest.joinWith(`"role":"host"`, other.owner.call(200, "token", r.hostToken).Token, "")

	rows := strings.Split(a.ExpectCtl(t, 0, "", "grants", "--user", r.email, "--kind", "host-token"), "\n")
	a.ExpectCtl(t, 0, "", "grants", "revoke", strings.Fields(rows[1])[0])
	cohost.expect("removed", "revoked")
	session.request(2, "history", "")

	for range 2 {
		must.Get(r.account.SignIn(must.Context(t), identitywire.SignIn{Email: r.email, Password: appliancelab.Password}))(t)
	}
	// The removal after a later sign-out shows that the meeting has learned of the sign-ins.
	colleague := r.guest.joinWith("join.ok", other.owner.call(200, "token", "").Token, "")
	must.Succeed(t, other.account.SignOut(must.Context(t)))
	colleague.expect("removed", "signed-out")
	session.request(3, "history", "")

	must.Succeed(t, r.account.SignOut(must.Context(t)))
	session.expect("removed", "signed-out")
}

func TestEndingAMeetingKeepsItsSeries(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	l := ownerLab{t, a.URL, a.Node, []appliancelab.Client{a.Client}}
	ann := l.addUser("ann")
	series := ann.api.create("/schedule", "%s", formatWeeklyMeeting(`,"repeat":"weekly"`))
	a.ExpectCtl(t, 1, "not_found", "conferences", "end", series.Room)
	session := ann.join(asHost, series.Room, "", "")
	l.runCtl("conferences", "end", series.Room)
	session.expect("removed", `"reason":"ended"`)
	ann.expect("GET /schedule", "", 200, series.Code)
	l.newGuest().expect("POST /codes", `{"code":"`+series.Code+`"}`, 200, series.Room)

	l.runCtl("conferences", "close", series.Room)
	ann.expect("POST /meetings/"+series.Room+"/token", "", 410, "closed")
}

// Releases up to 764faad8 record a room's creator only in the activity log.
func TestCreatorOwnsARoomWithoutAStoredOwner(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	kept, reset := createOwnedRoom(t, a, "ann"), createOwnedRoom(t, a, "bob")
	must.WaitFor(t, "the log entries", func() bool { return strings.Count(a.ExpectCtl(t, 0, "", "activity"), "meeting.opened") == 2 })
	db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(a.DataDir, "core.db")+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	must.Get(db.ExecContext(t.Context(), `DELETE FROM room_access`))(t)
	expectRole := func(v roomVisitor, hostToken string, want wire.Role) {
		t.Helper()
		if got := v.call(200, "token", hostToken).Role; got != want {
			t.Errorf("role %s, want %s", got, want)
		}
	}

	cohost := reset.owner
	cohost.room = kept.owner.room
	expectRole(cohost, kept.hostToken, wire.RoleHost)
	expectRole(cohost, "", wire.RoleParticipant)
	expectRole(kept.owner, "", wire.RoleHost)

	current := reset.guest.call(200, "reset-links", reset.hostToken).HostToken
	expectRole(reset.owner, "", wire.RoleParticipant)
	expectRole(reset.owner, current, wire.RoleHost)

	must.Get(db.ExecContext(t.Context(), `DELETE FROM activity`))(t)
	expectRole(kept.owner, "", wire.RoleHost)
	expectRole(reset.owner, "", wire.RoleHost)
}
