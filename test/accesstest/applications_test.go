//go:build linux

package accesstest

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// appBackEnd is an application with one key and one room. It signs with another library than the
// appliance verifies with.
type appBackEnd struct {
	wire.Meeting
	t          *testing.T
	node       *lab.Node
	id, secret string
}

func newAppBackEnd(t *testing.T, node *lab.Node, name string) appBackEnd {
	b := appBackEnd{t: t, node: node}.withKey("create", name)
	b.post(http.StatusCreated, "", b.formatBearer(), "{}", &b.Meeting)
	return b
}

func (b appBackEnd) withKey(args ...string) appBackEnd {
	b.id, b.secret, _ = strings.Cut(strings.TrimSpace(b.runCtl(args...)), ".")
	return b
}

func (b appBackEnd) runCtl(args ...string) string {
	return must.Get(b.node.Ctl(must.Context(b.t), append([]string{"application-keys"}, args...)...))(b.t)
}

func (b appBackEnd) formatBearer() string { return b.id + "." + b.secret }

func (b appBackEnd) send(want int, path, bearer, kind, body string) string {
	b.t.Helper()
	header := []string{"Content-Type", kind}
	if bearer != "" {
		header = append(header, "Authorization", "Bearer "+bearer)
	}
	status, text := appliancelab.NewClient(nil).Send(b.t, http.MethodPost, b.node.URL+path, body, header...)
	if status != want {
		b.t.Fatalf("POST %s: %d %s, want %d", path, status, text, want)
	}
	return text
}

func (b appBackEnd) post(want int, path, bearer, body string, reply any) {
	b.t.Helper()
	if text := b.send(want, "/api/v1/meetings"+path, bearer, "application/json", body); reply != nil {
		must.Succeed(b.t, json.Unmarshal([]byte(text), reply))
	}
}

func (b appBackEnd) offer(want int, protocol, bearer string) {
	b.t.Helper()
	file := map[string]string{"whip": "own-credentials.sdp", "whep": "whep-vp8-only.sdp"}[protocol]
	b.send(want, "/"+protocol+"/"+b.Room, bearer, "application/sdp", string(must.Get(os.ReadFile("../../signaling/whip/testdata/"+file))(b.t)))
}

func (b appBackEnd) sign(more jwt.MapClaims) string {
	claims := jwt.MapClaims{"iss": b.id, "room": b.Room, "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, more)
	return must.Get(jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(b.secret)))(b.t)
}

func (b appBackEnd) configure(cfg client.Config) client.Config {
	cfg.URL, cfg.TLS, cfg.Name, cfg.E2EE = b.node.URL, appliancelab.InsecureTLS(), "Unnamed", client.E2EEPreferred
	cfg.Plaintext = true
	return cfg
}

func (b appBackEnd) join(cfg client.Config, audio bool) *probe.Participant {
	b.t.Helper()
	p := must.Get(probe.Join(must.Context(b.t), probe.Config{Client: b.configure(cfg), NoAudio: !audio, NoVideo: true}))(b.t)
	b.t.Cleanup(func() { _ = p.Close() })
	return p
}

func (b appBackEnd) expectRefusal(code wire.Code, cfg client.Config) {
	b.t.Helper()
	c, err := client.Join(must.Context(b.t), b.configure(cfg))
	if err == nil {
		_ = c.Close()
	}
	if !errors.Is(err, &wire.Error{Code: code}) {
		b.t.Errorf("join: %v, want %s", err, code)
	}
}

// expectNoPermissions tries what a token with at most the microphone does not allow.
func (b appBackEnd) expectNoPermissions(p *probe.Participant) {
	b.t.Helper()
	ctx := must.Context(b.t)
	second := func(_ any, err error) error { return err }
	for request, err := range map[string]error{
		"publish":   second(p.Publish(ctx, client.Publication{Source: wire.Camera})),
		"subscribe": second(p.Subscribe(ctx, p.Roster()[0].Tracks[0].ID)),
		"chat":      second(p.Chat(ctx, "hello")),
		"history":   second(p.History(ctx)),
		"react":     p.React(ctx, "👍"),
		"captions":  p.Captions(ctx, "en"),
	} {
		if !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			b.t.Errorf("%s: %v, want forbidden", request, err)
		}
	}
	if p.Limits().DataBytes != 0 || p.Permissions().Subscribe || len(p.Arrivals()) > 0 || len(probe.EventsOf[*wire.ChatLine](p)) > 0 {
		b.t.Error("the participant has data channels, media or chat messages")
	}
}

var appMicrophoneOnly = jwt.MapClaims{"sub": "17", "name": "Mio", "metadata": "m", "permissions": map[string]any{"publish": []string{"microphone"}}}

// Row N12.
func TestApplicationControlsItsRoom(t *testing.T) {
	node := lab.Start(t, lab.Config{}).Nodes[0]
	app, other := newAppBackEnd(t, node, "clinic"), newAppBackEnd(t, node, "shop")
	path := "/" + app.Room
	var online wire.TokenReply
	app.post(http.StatusOK, path+"/token", app.formatBearer(), `{"role":"host","name":"Ann"}`, &online)
	host := app.join(client.Config{Token: online.Token}, true)
	limited := app.sign(appMicrophoneOnly)
	mio := app.join(client.Config{Token: limited}, true)
	must.Eventually(t, func() error { return host.CheckMedia(1, time.Time{}) })
	if got := host.Roster()[1]; got.Name != "Mio" || got.Subject != "17" || got.Metadata != "m" || host.PlaintextFrames() > 0 {
		t.Errorf("roster entry %+v, %d plaintext frames", got, host.PlaintextFrames())
	}
	must.Get(host.Chat(must.Context(t), "private"))(t)
	must.Succeed(t, host.Moderate(must.Context(t), wire.ActionMakeHost, mio.Participant()))
	app.expectNoPermissions(mio)
	if mio = app.join(client.Config{Token: limited, Pass: mio.Pass()}, true); mio.Role() != wire.RoleParticipant {
		t.Errorf("the rejoin token overrides the application's role with %s", mio.Role())
	}
	must.WaitFor(t, "media after the rejoin", func() bool { return len(host.Arrivals()) == 2 })
	app.expectNoPermissions(mio)
	app.expectRefusal(wire.Forbidden, client.Config{Token: limited, Publish: []client.Publication{{Source: wire.Screen}}})

	// No other credential admits.
	hostToken := `{"hostToken":"` + app.HostToken + `"}`
	app.post(http.StatusForbidden, path+"/token", "", "{}", nil)
	app.post(http.StatusForbidden, path+"/token", "", hostToken, nil)
	app.post(http.StatusForbidden, path+"/watch-token", "", hostToken, nil)
	app.post(http.StatusForbidden, path+"/code", "", "{}", nil)
	app.post(http.StatusNotFound, path+"/token", other.formatBearer(), "{}", nil)
	app.post(http.StatusUnauthorized, path+"/token", app.id+"."+other.secret, "{}", nil)
	app.post(http.StatusBadRequest, path+"/token", app.formatBearer(), `{"lifetimeSeconds":86401}`, nil)
	foreign := other.sign(jwt.MapClaims{"room": app.Room})
	app.expectRefusal(wire.Forbidden, client.Config{Token: foreign, Pass: host.Pass()})
	if _, reply := appliancelab.NewClient(nil).OpenSocket(t, node.URL, `{"id":1,"type":"knock","version":1,"name":"Eve","token":"`+foreign+`"}`); !strings.Contains(reply, "forbidden") {
		t.Errorf("knock: %s", reply)
	}
	app.expectRefusal(wire.TokenExpired, client.Config{Token: app.sign(jwt.MapClaims{"exp": 1})})
	if _, err := client.EncryptionOf(host.Client).ViewerLink(must.Context(t)); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
		t.Errorf("viewer link: %v", err)
	}
	for _, route := range []string{"/tokens", "/stream-tokens"} {
		if status, text, _ := node.Request(must.Context(t), http.MethodPost, "/admin/v1/conferences"+path+route, struct{}{}); status != http.StatusConflict {
			t.Errorf("%s of the admin API: %d %s", route, status, text)
		}
	}
	for _, protocol := range []string{"whip", "whep"} {
		for _, bearer := range []string{"", app.HostToken, foreign, limited} {
			app.offer(http.StatusForbidden, protocol, bearer)
		}
		other.offer(http.StatusCreated, protocol, other.sign(nil))
	}

	// A key has no power over other rooms, and no one else can ask for permissions.
	var ordinary wire.Meeting
	app.post(http.StatusCreated, "", "", "{}", &ordinary)
	app.expectRefusal(wire.Forbidden, client.Config{Token: app.sign(jwt.MapClaims{"room": ordinary.Room, "role": "host"})})
	app.post(http.StatusUnauthorized, "/"+ordinary.Room+"/token", "", `{"permissions":{}}`, nil)

	must.Succeed(t, host.Moderate(must.Context(t), wire.ActionRemove, mio.Participant()))
	app.expectRefusal(wire.Unauthorized, client.Config{Token: limited})

	rotated := app.withKey("rotate", app.id)
	stays := rotated.join(client.Config{Token: rotated.sign(nil)}, false)
	app.runCtl("revoke", app.id)
	other.runCtl("revoke", other.id)
	must.WaitFor(t, "the end of the revoked keys' sessions", func() bool {
		status, _, _ := node.Request(must.Context(t), http.MethodGet, "/admin/v1/conferences/"+other.Room, nil)
		return host.Err() != nil && status == http.StatusNotFound
	})
	app.expectRefusal(wire.Unauthorized, client.Config{Token: online.Token})
	app.post(http.StatusUnauthorized, "", app.formatBearer(), "{}", nil)
	if list := app.runCtl(); stays.Err() != nil || strings.Contains(list, app.id) || !strings.Contains(list, rotated.id) || strings.Contains(list+node.Log(), rotated.secret) {
		t.Errorf("the new key's session: %v; keys:\n%s", stays.Err(), list)
	}
}

// Row N12.
func TestApplicationPermissionsHoldInACluster(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true, TOML: "[cluster]\ncascade_threshold = 2\n"})
	app, other := newAppBackEnd(t, cluster.Nodes[0], "clinic"), newAppBackEnd(t, cluster.Nodes[1], "shop")
	host := app.join(client.Config{Token: app.sign(jwt.MapClaims{"role": "host"})}, true)
	owner := must.Get(cluster.FindOwner(must.Context(t), app.Room))(t)
	survivors := cluster.Others(owner)
	app.node = survivors[0]
	local := app.join(client.Config{Token: app.sign(appMicrophoneOnly)}, true)
	edge := app.join(client.Config{Token: app.sign(appMicrophoneOnly)}, true)
	must.Eventually(t, func() error { return host.CheckMedia(2, time.Time{}) })
	var meeting admin.Conference
	must.Succeed(t, owner.Admin(must.Context(t), http.MethodGet, "/conferences/"+app.Room, nil, &meeting))
	if meeting.Participants[2].Media.Node == owner.Name {
		t.Fatal("the third participant is not on an edge")
	}
	app.expectNoPermissions(edge)

	must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1), owner.Kill())
	must.WaitFor(t, "the resume", func() bool { return local.Stats().Resumes > 0 })
	app.expectNoPermissions(local)
	app.expectRefusal(wire.Forbidden, client.Config{Token: other.sign(jwt.MapClaims{"room": app.Room})})
	late := app.join(client.Config{Token: app.sign(nil)}, false)
	app.node = cluster.Others(owner, must.Get(cluster.FindOwner(must.Context(t), app.Room, survivors...))(t))[0]
	app.runCtl("revoke", app.id)
	revoked := time.Now()
	must.WaitFor(t, "the end of the sessions", func() bool {
		return errors.Is(local.Err(), client.ErrRemoved) && errors.Is(late.Err(), client.ErrRemoved) && edge.Err() != nil
	})
	t.Logf("the sessions ended after %v", time.Since(revoked))
}

func TestApplicationRoomRefusesTelephones(t *testing.T) {
	suite.Require(t, suite.Access)
	a := siptest.StartAppliance(t, "")
	app := newAppBackEnd(t, a.Node, "clinic")
	a.CallAdmin(t, http.MethodPut, "sip/trunks/pbx", map[string]any{"networks": []string{"127.0.0.1/32"}}, nil)
	err := a.Node.Admin(t.Context(), http.MethodPut, "/sip/routes/main", map[string]string{"direction": "inbound", "number": "100", "meeting": app.Room}, nil)
	if err == nil || !strings.Contains(err.Error(), "the room belongs to an application") {
		t.Errorf("a route to the room: %v", err)
	}
	// A gateway asks for this ticket if it has such a route from an earlier release.
	_, err = newTestGateway(t, a.Node).Resolve(t.Context(), phonelink.ResolveRequest{Room: app.Room})
	if phonelink.ReasonOf(err) != phonelink.Denied {
		t.Errorf("a ticket for the room: %v", err)
	}
}

func TestApplicationSurvivesARestore(t *testing.T) {
	suite.Require(t, suite.Access)
	site := lab.Start(t, lab.Config{})
	app := newAppBackEnd(t, site.Nodes[0], "clinic")
	_, keyFile := appliancelab.NewBackupKey(t)
	file := filepath.Join(t.TempDir(), "backup.age")
	must.Get(app.node.Run(must.Context(t), "backup", "--config", app.node.ConfigFile, "--key-file", keyFile, "--output", file))(t)
	later := app.withKey("rotate", app.id)
	var lost wire.Meeting
	app.post(http.StatusCreated, "", app.formatBearer(), "{}", &lost)
	app.node = must.Get(site.AddNode(lab.NodeConfig{}))(t)
	must.Get(app.node.Run(must.Context(t), "restore", "--config", app.node.ConfigFile, "--key-file", keyFile, "--from", file))(t)
	must.Succeed(t, app.node.Start(must.Context(t)))
	app.join(client.Config{Token: app.sign(nil)}, false)
	app.expectRefusal(wire.Forbidden, client.Config{Room: app.Room})
	app.expectRefusal(wire.Unauthorized, client.Config{Token: later.sign(nil)}) // it could be neither listed nor revoked

	app.Meeting = lost
	app.expectRefusal(wire.RoomClosed, client.Config{Room: lost.Room})
	app.expectRefusal(wire.RoomClosed, client.Config{Token: app.sign(nil)})
	app.post(http.StatusGone, "/"+lost.Room+"/code", "", "{}", nil)
	app.offer(http.StatusGone, "whip", "")
}

// N12: host tokens outlast a planned rotation, but not the revocation of a leaked key.
func TestHostTokensFollowAKeyRotation(t *testing.T) {
	suite.Require(t, suite.Access)
	node := lab.Start(t, lab.Config{}).Nodes[0]
	first, other := newAppBackEnd(t, node, "clinic"), newAppBackEnd(t, node, "shop")
	present := func(want int, hostToken string) {
		t.Helper()
		first.send(want, "/api/v1/stream/stop", "", "application/json", `{"hostToken":"`+hostToken+`"}`)
	}
	if _, err := node.Ctl(must.Context(t), "application-keys", "revoke", "--keep-host-tokens", first.id); err == nil || !strings.Contains(err.Error(), "no other key") {
		t.Errorf("without a successor: %v", err)
	}
	present(http.StatusOK, first.HostToken)
	second := first.withKey("rotate", first.id)
	first.runCtl("revoke", "--keep-host-tokens", first.id)
	present(http.StatusOK, first.HostToken)
	first.expectRefusal(wire.Unauthorized, client.Config{Token: first.sign(nil)})

	third := first.withKey("rotate", second.id)
	first.runCtl("revoke", second.id)
	first.runCtl("revoke", "--keep-host-tokens", second.id)
	present(http.StatusUnauthorized, first.HostToken)

	var renewed, ordinary wire.Meeting
	reset := "/" + first.Room + "/reset-links"
	first.post(http.StatusCreated, "", "", "{}", &ordinary)
	first.post(http.StatusNotFound, "/"+ordinary.Room+"/reset-links", third.formatBearer(), "{}", nil)
	first.post(http.StatusNotFound, reset, other.formatBearer(), "{}", nil)
	first.post(http.StatusUnauthorized, reset, second.formatBearer(), "{}", nil)
	first.post(http.StatusOK, reset, third.formatBearer(), "{}", &renewed)
	present(http.StatusOK, renewed.HostToken)
	first.runCtl("revoke", third.id)
	present(http.StatusUnauthorized, renewed.HostToken)
}
