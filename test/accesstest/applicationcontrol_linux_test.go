package accesstest

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/backend"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// appReceiver is an application's receiver of webhooks.
type appReceiver struct {
	t        *testing.T
	url      string
	settings string // let the appliance reach it

	mu     sync.Mutex
	secret webhook.Secret
	events []string // room, type, subject and reason
	isGone bool
}

func startAppReceiver(t *testing.T) *appReceiver {
	r := &appReceiver{t: t}
	server := httptest.NewTLSServer(r)
	t.Cleanup(server.Close)
	roots := lab.WriteFile(t, "receiver.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	r.url, r.settings = server.URL, fmt.Sprintf("[messaging]\negress_networks = ['127.0.0.1']\negress_roots_file = %q\n", roots)
	return r
}

func (r *appReceiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var e struct {
		Type string
		Data struct {
			Room, Reason string
			Participant  struct{ Subject string }
		}
	}
	body, err := io.ReadAll(request.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isGone {
		w.WriteHeader(http.StatusGone)
	} else if errors.Join(err, r.secret.Verify(request.Header, body), json.Unmarshal(body, &e)) == nil {
		r.events = append(r.events, strings.Join(strings.Fields(fmt.Sprintln(e.Data.Room, e.Type, e.Data.Participant.Subject, e.Data.Reason)), " "))
	}
}

func (r *appReceiver) register(app backend.Application) wire.Webhook {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := must.Get(app.SetWebhook(must.Context(r.t), r.url))(r.t)
	r.secret, r.isGone = must.Get(webhook.ParseSecret(w.Secret))(r.t), false
	return w
}

func (r *appReceiver) hasEvent(prefix string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.events, func(e string) bool { return strings.HasPrefix(e, prefix) })
}

func (r *appReceiver) awaitEvent(prefix string) {
	r.t.Helper()
	must.WaitFor(r.t, prefix, func() bool { return r.hasEvent(prefix) })
}

func expectErrorCode(t *testing.T, code wire.Code, err error) {
	t.Helper()
	if !errors.Is(err, &wire.Error{Code: code}) {
		t.Errorf("got %v, want %s", err, code)
	}
}

func dropResult(_ any, err error) error { return err }

func (b appBackEnd) signSubject(subject string) client.Config {
	return client.Config{Token: must.Get(b.connect(b.node).SignToken(b.Room, wire.TokenRequest{Subject: subject}))(b.t)}
}

func (b appBackEnd) awaitRemoval(participants ...*probe.Participant) {
	b.t.Helper()
	for _, p := range participants {
		must.WaitFor(b.t, "the removal", func() bool { return errors.Is(p.Err(), client.ErrRemoved) })
	}
}

// checkModeration runs a meeting. afterRemoval may replace the node that b and the calls use.
func (b *appBackEnd) checkModeration(afterJoin, afterRemoval func()) {
	t, ctx := b.t, b.t.Context()
	app := func() backend.Application { return b.connect(b.node) }
	remove := func(q wire.RemoveRequest) int { return len(must.Get(app().RemoveParticipant(ctx, b.Room, q))(t)) }
	list := func() []wire.Participant { return must.Get(app().ListParticipants(ctx, b.Room))(t) }
	absent, unused, undated := b.signSubject("absent"), b.signSubject("mio"), client.Config{Token: b.sign(jwt.MapClaims{"sub": "mio"})}
	if remove(wire.RemoveRequest{Subject: "absent"})+len(list()) != 0 {
		t.Error("the empty room has participants")
	}
	b.expectRefusal(wire.Unauthorized, absent)

	laptop := b.join(b.signSubject("mio"), true)
	afterJoin()
	host := b.join(client.Config{Token: b.sign(jwt.MapClaims{"role": "host"})}, true)
	phone := b.join(b.signSubject("mio"), true)
	must.Get(app().MuteParticipant(ctx, b.Room, wire.MuteRequest{Subject: "mio"}))(t)
	if got := list(); len(got) != 3 || !got[0].Tracks[0].Muted || got[1].Tracks[0].Muted || !got[2].Tracks[0].Muted {
		t.Errorf("after the mute: %+v", got)
	}
	if n := remove(wire.RemoveRequest{Participant: phone.Participant()}); n != 2 {
		t.Errorf("%d sessions of the subject were removed", n)
	}
	later := b.signSubject("mio")
	b.awaitRemoval(laptop, phone)

	b.offer(http.StatusCreated, "whep", b.signSubject("viewer").Token)
	afterRemoval()
	remove(wire.RemoveRequest{Subject: "viewer"})
	if got := list(); len(got) != 1 {
		t.Errorf("after the removal of the viewer: %+v", got)
	}
	b.expectRefusal(wire.Unauthorized, unused)
	b.expectRefusal(wire.Unauthorized, undated)
	b.offer(http.StatusUnauthorized, "whip", unused.Token)
	b.offer(http.StatusUnauthorized, "whep", unused.Token)
	returned := b.join(later, false)

	ahead := time.Now().Add(50 * time.Second)
	remove(wire.RemoveRequest{Subject: "early", Now: ahead.UnixMilli()})
	b.expectRefusal(wire.Unauthorized, client.Config{Token: b.sign(jwt.MapClaims{"sub": "early", "iat": ahead.Unix()})})

	must.Succeed(t, host.SetDoor(ctx, wire.Door{Lobby: true}))
	waiting, outcome := b.configure(b.signSubject("waiting")), make(chan error, 1)
	waiting.Knock = true
	go func() { outcome <- dropResult(client.Join(must.Context(t), waiting)) }()
	must.WaitFor(t, "the knock", func() bool { return len(probe.EventsOf[*wire.Knocked](host)) > 0 })
	if remove(wire.RemoveRequest{Subject: "waiting"}); !errors.Is(<-outcome, client.ErrTurnedAway) {
		t.Error("the removed subject stayed in the lobby")
	}

	must.Succeed(t, host.SetDoor(ctx, wire.Door{}), app().EndMeeting(ctx, b.Room), app().EndMeeting(ctx, b.Room))
	b.awaitRemoval(host, returned)
	b.expectRefusal(wire.Unauthorized, unused)
}

func TestApplicationModeratesItsMeeting(t *testing.T) {
	b := newAppBackEnd(t, lab.Start(t, lab.Config{}).Nodes[0], "clinic")
	b.checkModeration(func() {}, func() {})

	app, ctx, earlier := b.connect(b.node), must.Context(t), b.signSubject("ann")
	b.Room = must.Get(app.ReplaceLink(ctx, b.Room))(t).Room
	b.expectRefusal(wire.RoomClosed, earlier)
	ann := b.join(b.signSubject("ann"), false)
	must.Succeed(t, app.CloseRoom(ctx, b.Room))
	b.awaitRemoval(ann)
	expectErrorCode(t, wire.RoomClosed, app.EndMeeting(ctx, b.Room))
}

// The calls go to a node that does not have the meeting, and removals outlast a failover.
func TestApplicationModeratesInACluster(t *testing.T) {
	suite.Require(t, suite.Access)
	receiver := startAppReceiver(t)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true, TOML: receiver.settings + "[cluster]\ncascade_threshold = 2\n"})
	b := newAppBackEnd(t, cluster.Nodes[0], "clinic")
	receiver.register(b.connect(b.node))
	var owner *lab.Node
	b.checkModeration(func() {
		owner = must.Get(cluster.FindOwner(must.Context(t), b.Room))(t)
		b.node = cluster.Others(owner)[0]
	}, func() {
		receiver.awaitEvent(b.Room + " participant.left mio removed")
		must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1), owner.Kill())
		must.WaitFor(t, "the host's resume", func() bool {
			list, _ := b.connect(b.node).ListParticipants(must.Context(t), b.Room)
			return len(list) == 2 && list[0].Connected
		})
	})
	receiver.awaitEvent(b.Room + " meeting.started")
	receiver.awaitEvent(b.Room + " meeting.ended")

	b.join(b.signSubject("last"), false)
	receiver.awaitEvent(b.Room + " participant.joined last")
	survivors := cluster.Others(owner)
	must.Succeed(t, survivors[0].Kill(), survivors[1].Kill(), survivors[0].Start(must.Context(t)), survivors[1].Start(must.Context(t)))
	receiver.awaitEvent(b.Room + " meeting.ended lost")
	if receiver.hasEvent("node.") {
		t.Error("the application got an event of the operator")
	}
}

func TestApplicationSeesNoOtherRoom(t *testing.T) {
	node := lab.Start(t, lab.Config{}).Nodes[0]
	b, other, closed := newAppBackEnd(t, node, "clinic"), newAppBackEnd(t, node, "shop"), newAppBackEnd(t, node, "school")
	app, ctx := b.connect(node), must.Context(t)
	other.join(other.signSubject("17"), false)
	must.Succeed(t, closed.connect(node).CloseRoom(ctx, closed.Room))
	var ordinary wire.Meeting
	b.post(http.StatusCreated, "", "", "{}", &ordinary)
	callAll := func(room string) (answers string) {
		for _, call := range []string{"mute", "remove", "end", "token", "reset-links"} {
			body := `{"subject":"17"}`
			if call == "end" || call == "reset-links" {
				body = "{}"
			}
			answers += b.send(http.StatusNotFound, "/api/v1/meetings/"+room+"/"+call, b.formatBearer(), "application/json", body)
		}
		return fmt.Sprintln(answers, dropResult(app.ListParticipants(ctx, room)), dropResult(app.ReplaceLink(ctx, room)), app.CloseRoom(ctx, room))
	}
	want := callAll("aaaaa-aaaaa-aaaaa-aaaaa-aaaaaa")
	for _, room := range []string{other.Room, closed.Room, ordinary.Room} {
		if got := callAll(room); got != want {
			t.Errorf("another owner's room:\n%s\nan unknown room:\n%s", got, want)
		}
	}
	if len(must.Get(other.connect(node).ListParticipants(ctx, other.Room))(t)) != 1 {
		t.Error("the other application lost its participant")
	}
	for _, bearer := range []string{"", b.HostToken, b.sign(nil), b.id + "." + other.secret} {
		b.post(http.StatusUnauthorized, "/"+b.Room+"/end", bearer, "", nil)
	}
	for _, body := range []string{"", `{"sub":"17"}`, `{"subject":17}`, `{"subject":"17","participant":"p_1"}`, `{"subject":"17","source":"video","now":""}`} {
		b.post(http.StatusBadRequest, "/"+b.Room+"/mute", b.formatBearer(), body, nil)
		b.post(http.StatusBadRequest, "/"+b.Room+"/remove", b.formatBearer(), body, nil)
	}
	expectErrorCode(t, wire.BadRequest, dropResult(app.SetWebhook(ctx, node.URL))) // not in egress_networks
	expectErrorCode(t, wire.BadRequest, dropResult(app.SetWebhook(ctx, "")))
}

func TestApplicationWebhook(t *testing.T) {
	receiver, ctx := startAppReceiver(t), t.Context()
	node := lab.Start(t, lab.Config{TOML: receiver.settings + "[recording]\nenabled = true\n"}).Nodes[0]
	b, other := newAppBackEnd(t, node, "clinic"), newAppBackEnd(t, node, "shop")
	if first := receiver.register(b.connect(node)); receiver.register(b.connect(node)).Secret != first.Secret {
		t.Error("a repeated registration changed the secret")
	}
	other.join(other.signSubject("stranger"), false)
	b.join(b.signSubject("ann"), false)
	if receiver.awaitEvent(b.Room + " participant.joined ann"); receiver.hasEvent(other.Room) {
		t.Error("the application got an event of another one")
	}
	expectErrorCode(t, wire.NotFound, dropResult(other.connect(node).GetWebhook(ctx)))
	must.Succeed(t, node.Admin(ctx, http.MethodPut, "/conferences/"+b.Room+"/recording", nil, nil), b.connect(node).EndMeeting(ctx, b.Room))
	receiver.awaitEvent(b.Room + " recording.ended")

	second := b.withKey("rotate", b.id)
	b.runCtl("revoke", "--keep-host-tokens", b.id)
	must.Succeed(t, node.Kill(), node.Start(must.Context(t)))
	receiver.awaitEvent("server.started")

	receiver.mu.Lock()
	receiver.isGone = true
	receiver.mu.Unlock()
	second.join(second.signSubject("ben"), false)
	must.WaitFor(t, "the disabled webhook", func() bool { return must.Get(second.connect(node).GetWebhook(ctx))(t).Disabled })
	receiver.register(second.connect(node))
	second.join(second.signSubject("cleo"), false)
	receiver.awaitEvent(b.Room + " participant.joined cleo")

	third := b.withKey("rotate", second.id).connect(node)
	b.runCtl("revoke", second.id)
	expectErrorCode(t, wire.NotFound, dropResult(third.GetWebhook(ctx)))
	receiver.register(third)
	must.Succeed(t, third.DeleteWebhook(ctx), third.DeleteWebhook(ctx))
	expectErrorCode(t, wire.NotFound, dropResult(third.GetWebhook(ctx)))
}

func TestApplicationKeyRequiresEncryption(t *testing.T) {
	lenient := newAppBackEnd(t, lab.Start(t, lab.Config{}).Nodes[0], "clinic")
	b := lenient.withKey("rotate", lenient.withKey("create", "clinic", "--require-encryption").id)
	app, ctx := b.connect(b.node), must.Context(t)
	expectErrorCode(t, wire.Forbidden, dropResult(app.CreateRoom(ctx, wire.MeetingRequest{Encryption: wire.EncryptionPreferred})))
	created := must.Get(app.CreateRoom(ctx, wire.MeetingRequest{RoomName: "visit"}))(t)
	must.Get(lenient.connect(b.node).CreateRoom(ctx, wire.MeetingRequest{RoomName: "earlier"}))(t)
	earlier := must.Get(app.CreateRoom(ctx, wire.MeetingRequest{RoomName: "earlier"}))(t)
	for _, link := range []string{created.URL, earlier.URL, must.Get(app.ReplaceLink(ctx, earlier.Room))(t).URL} {
		if !strings.HasSuffix(link, "#e2ee=required") {
			t.Errorf("link %s", link)
		}
	}

	lenient.offer(http.StatusCreated, "whep", lenient.sign(nil))
	b.expectRefusal(wire.Conflict, b.signSubject("ann"))
	must.Succeed(t, app.EndMeeting(ctx, b.Room))
	for _, b.Room = range []string{lenient.Room, created.Room} {
		ann := b.join(b.signSubject("ann"), false)
		b.offer(http.StatusForbidden, "whep", b.sign(jwt.MapClaims{"permissions": map[string]bool{"subscribe": true}}))
		plain := b.configure(client.Config{Token: lenient.sign(jwt.MapClaims{"room": b.Room, "permissions": map[string]bool{"readChat": true}})})
		plain.E2EE = ""
		expectErrorCode(t, wire.Forbidden, dropResult(client.Join(ctx, plain)))
		if status := client.EncryptionOf(ann.Client).Status(); status.Mode == client.EncryptionFallback {
			t.Errorf("status %+v", status)
		}
	}
}

func issueApplicationWebhook(s grantScenario) issuedCredential {
	key := s.near.admin.withAccount(s.user).create("/application-keys", `{"application":"w-%s"}`, s.name)
	app := backend.Application{URL: s.near.URL, Key: key.ID + "." + key.Secret, TLS: appliancelab.InsecureTLS()}
	hook := must.Get(app.SetWebhook(must.Context(s.t), fmt.Sprintf("https://%s/hook", s.near.HTTPS())))(s.t)
	observer := appBackEnd{t: s.t, node: s.far.Node}.withKey("create", "w-"+s.name).connect(s.far.Node)
	return issuedCredential{secret: hook.Secret, present: func() (bool, error) {
		_, err := observer.GetWebhook(must.Context(s.t))
		if errors.Is(err, &wire.Error{Code: wire.NotFound}) {
			return false, nil
		}
		return err == nil, err
	}}
}

func TestApplicationSeesWhoWaits(t *testing.T) {
	receiver, ctx := startAppReceiver(t), must.Context(t)
	node := lab.Start(t, lab.Config{TOML: receiver.settings}).Nodes[0]
	b := newAppBackEnd(t, node, "clinic")
	app := b.connect(node)
	receiver.register(app)
	b.Meeting = must.Get(app.CreateRoom(ctx, wire.MeetingRequest{Lobby: true}))(t)
	cfg := b.configure(client.Config{Token: must.Get(app.SignToken(b.Room, wire.TokenRequest{Subject: "42", Metadata: "10:30"}))(t), Knock: true})
	var waiting sync.WaitGroup
	defer waiting.Wait()
	waiting.Go(func() { _, _ = client.Join(ctx, cfg) })
	receiver.awaitEvent(b.Room + " participant.waiting 42")
	for range 2 {
		if got := must.Get(app.ListWaiting(ctx, b.Room))(t); len(got) != 1 || got[0].Subject != "42" || got[0].Metadata != "10:30" {
			t.Errorf("waiting: %+v", got)
		}
		must.Get(node.Ctl(ctx, "node", "upgrade"))(t)
	}
	must.Succeed(t, app.EndMeeting(ctx, b.Room))
}

func TestSubjectWithASingleSession(t *testing.T) {
	node := lab.Start(t, lab.Config{}).Nodes[0]
	b := newAppBackEnd(t, node, "clinic")
	b.expectRefusal(wire.Unauthorized, client.Config{Token: b.sign(jwt.MapClaims{"singleSession": true})})
	other, first := b.join(b.signSubject("ken"), false), b.join(b.signSubject("mio"), false)
	second := b.join(client.Config{Token: b.sign(jwt.MapClaims{"sub": "mio", "singleSession": true})}, false)
	must.WaitFor(t, "the end of the first session", func() bool { return first.Err() != nil })
	if list := must.Get(b.connect(node).ListParticipants(t.Context(), b.Room))(t); len(list) != 2 || other.Err() != nil || second.Err() != nil {
		t.Errorf("participants: %+v", list)
	}
}
