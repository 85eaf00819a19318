package accesstest

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/identity"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// attendee uses the meeting API as a guest or with an account.
type attendee struct {
	appliancelab.Client
	t       *testing.T
	lab     *messaginglab.Lab
	account string
}

func newGuestAttendee(t *testing.T, l *messaginglab.Lab) attendee {
	return attendee{Client: appliancelab.Client{HTTP: &http.Client{Transport: l.Transport}}, t: t, lab: l}
}

func signUpAttendee(t *testing.T, l *messaginglab.Lab, name string) attendee {
	a, account := newGuestAttendee(t, l), must.Get(l.SignUp(must.Context(t), name))(t).Identity()
	a.HTTP.Transport, a.account = account.Appliance(l.Transport), must.Get(account.Session(t.Context()))(t).User.ID
	return a
}

// signUpOutsideAttendee creates another organization and its first account.
func signUpOutsideAttendee(t *testing.T, l *messaginglab.Lab) attendee {
	a := newGuestAttendee(t, l)
	site := appliancelab.Site{URL: l.URL, HTTP: &http.Client{Transport: l.Transport}}
	domain, roots, err := site.DiscoverIdentity(t.Context())
	must.Succeed(t, err)
	channel := &identity.Sealed{Domain: domain, Roots: roots, Dial: site.NewDialer("identity", domain)}
	t.Cleanup(func() { _ = channel.Close() })
	_, key, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	account := must.Get(identity.New(identity.Config{Domain: domain, Key: key, HTTP: channel}))(t)
	code := appliancelab.ClaimCode.FindString(must.Get(l.Ctl(t.Context(), "organisations", "create", "partner.example"))(t))
	session := must.Get(account.SignUp(t.Context(), identitywire.SignUp{Email: "ben@partner.example", Name: "Ben", Password: messaginglab.Password, Code: code}))(t)
	a.HTTP.Transport, a.account = account.Appliance(l.Transport), session.User.ID
	return a
}

// post sends a request, and ends the test unless the response contains a text.
func (a attendee) post(path, body, want string) (reply struct{ Room, HostToken, Token string }) {
	a.t.Helper()
	status, text := a.Send(a.t, http.MethodPost, a.lab.URL+"/api/v1/"+path, body)
	if !strings.Contains(text, want) {
		a.t.Fatalf("POST %s: %d %s, want %s", path, status, text, want)
	}
	must.Succeed(a.t, json.Unmarshal([]byte(text), &reply))
	return reply
}

func (a attendee) schedule(fields, want string) (room, hostToken string) {
	a.t.Helper()
	start := time.Now().UTC().Add(time.Hour)
	reply := a.post("schedule", fmt.Sprintf(`{"title":"Weekly","start":%q,"timeZone":"UTC","minutes":30,"repeat":"weekly","repeatUntil":%q%s}`,
		start.Format("2006-01-02T15:04"), start.AddDate(0, 2, 0).Format(time.DateOnly), fields), want)
	return reply.Room, reply.HostToken
}

// enter sends join or knock under the name Ben, and ends the test unless the reply contains a text.
func (a attendee) enter(kind, room, want string) (conn *websocket.Conn, participant string) {
	a.t.Helper()
	token := a.post("meetings/"+room+"/token", "{}", `"token"`).Token
	conn, reply := newGuestAttendee(a.t, a.lab).OpenSocket(a.t, a.lab.URL, fmt.Sprintf(`{"id":1,"type":%q,"version":1,"token":%q,"name":"Ben"}`, kind, token))
	var joined struct{ Participant string }
	if json.Unmarshal([]byte(reply), &joined) != nil || !strings.Contains(reply, want) {
		a.t.Fatalf("%s: %s, want %s", kind, reply, want)
	}
	return conn, joined.Participant
}

func TestLobbyIdentifiesAndAdmitsColleagues(t *testing.T) {
	t.Parallel()
	l := messaginglab.Start(t, "[encryption]\nguard = true\n")
	ann, ben, outsider, guest := signUpAttendee(t, l, "Ann"), signUpAttendee(t, l, "Ben"), signUpOutsideAttendee(t, l), newGuestAttendee(t, l)
	const waits, joins = `"code":"lobby"`, "join.ok"
	room, _ := ann.schedule(`,"guarded":false`, "hostToken")
	host, _ := ann.enter("join", room, `"role":"host"`)
	requests := 1
	ask := func(kind, fields string) {
		t.Helper()
		requests++
		must.Succeed(t, host.Write(t.Context(), websocket.MessageText, fmt.Appendf(nil, `{"id":%d,"type":%q,%s}`, requests, kind, fields)))
		appliancelab.AwaitEvent(t, host, kind+".ok")
	}
	knock := func(a attendee) (*websocket.Conn, wire.Knocker) {
		t.Helper()
		conn, _ := a.enter("knock", room, "knock.ok")
		appliancelab.AwaitEvent(t, conn, "lobby")
		var event wire.Knocked
		must.Succeed(t, json.Unmarshal([]byte(appliancelab.AwaitEvent(t, host, "knocked")), &event))
		return conn, event.Knocker
	}
	if _, k := knock(guest); k.Colleague || k.Domain != "" {
		t.Errorf("guest: %+v", k)
	}
	if _, k := knock(outsider); k.Colleague || k.Domain != "partner.example" {
		t.Errorf("account of another organization: %+v", k)
	}
	waiting, k := knock(ben)
	if !k.Colleague || k.Domain == "" {
		t.Errorf("colleague: %+v", k)
	}

	ask("door", `"door":{"lobby":true,"locked":false,"colleagues":"admit"}`)
	if event := appliancelab.AwaitEvent(t, waiting, "lobby"); !strings.Contains(event, "admitted") {
		t.Errorf("waiting colleague: %s", event)
	}
	guest.enter("join", room, waits)
	outsider.enter("join", room, waits)

	ask("door", `"door":{"lobby":true,"locked":true}`) // as a released client sends it
	ben.enter("join", room, "room_locked")
	ask("door", `"door":{"lobby":true,"locked":false}`)
	_, participant := ben.enter("join", room, joins)

	ask("moderate", fmt.Sprintf(`"action":"remove","participant":%q`, participant))
	ben.enter("join", room, waits)
	_, k = knock(ben)
	ask("admit", fmt.Sprintf(`"knocks":[%q]`, k.Knock))
	ben.enter("join", room, joins)
	ask("door", `"door":{"lobby":true,"locked":false,"colleagues":"wait"}`)
	ben.enter("join", room, waits)

	// No meeting runs in these rooms, so the setting comes from the database.
	open, _ := ann.schedule(`,"admitColleagues":true,"guarded":false`, "hostToken")
	ben.enter("join", open, `"role":"participant"`)
	guarded, _ := ann.schedule(`,"admitColleagues":true`, "hostToken")
	ben.enter("join", guarded, "end-to-end encrypted and the client is not")
}

func TestAccountRoomLimits(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := messaginglab.Start(t, "[media]\nmax_rooms_per_account = 2\n")
	ann, ben := signUpAttendee(t, l, "Ann"), signUpAttendee(t, l, "Ben")
	scheduled, _ := ann.schedule("", "hostToken")
	room := ann.post("meetings", "{}", "hostToken").Room
	ann.post("meetings", "{}", "at most 2 rooms in 24 hours")
	ann.schedule("", "too_many")
	ann.post("meetings", `{"personal":true}`, "hostToken")
	ben.post("meetings", "{}", "hostToken")
	expectQuotaRefusals(t, l.Node, 2)

	must.Succeed(t, l.Stop(), l.Configure("[media]\nmax_rooms_per_account = 1\n"), l.Restart(must.Context(t)))
	guest := newGuestAttendee(t, l)
	guest.post("meetings/"+room+"/code", "{}", "can have a meeting code")
	guest.post("meetings/"+scheduled+"/code", "{}", "expiresAt")
	expectQuotaRefusals(t, l.Node, 1)
}

func expectQuotaRefusals(t *testing.T, n *lab.Node, want float64) {
	t.Helper()
	if got := must.Get(n.Metrics(t.Context()))(t).Sum("sotto_signaling_quota_refusals_total"); got != want {
		t.Errorf("%v refusals were counted, want %v", got, want)
	}
}

func TestScheduledMeetingTransfer(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := messaginglab.Start(t, "")
	ann, ben, cem, outsider := signUpAttendee(t, l, "Ann"), signUpAttendee(t, l, "Ben"), signUpAttendee(t, l, "Cem"), signUpOutsideAttendee(t, l)
	room, hostToken := ann.schedule("", "hostToken")
	transfer := func(by attendee, to, want string) {
		t.Helper()
		by.post("meetings/"+room+"/schedule/transfer", fmt.Sprintf(`{"to":%q}`, to), want)
	}
	transfer(ben, ben.account, "not_found")
	for _, to := range []string{"", "u_invented", l.Email("Ben"), ann.account, outsider.account} {
		transfer(ann, to, "bad_request")
	}
	transfer(ann, ben.account, "{}")
	ann.enter("join", room, `"code":"lobby"`)
	ann.post("meetings/"+room+"/token", fmt.Sprintf(`{"hostToken":%q}`, hostToken), `"error"`)
	ben.enter("join", room, `"role":"host"`)

	if _, err := l.Ctl(t.Context(), "users", "transfer", ben.account, cem.account); err == nil || !strings.Contains(err.Error(), "the account is active") {
		t.Errorf("transfer from an active account: %v", err)
	}
	must.Get(l.Ctl(t.Context(), "users", "remove", ben.account))(t)
	if out := must.Get(l.Ctl(t.Context(), "users", "transfer", ben.account, l.Email("Cem")))(t); !strings.Contains(out, "meetings transferred: 1") {
		t.Errorf("transfer from a deleted account: %s", out)
	}
	cem.enter("join", room, `"role":"host"`)
}
