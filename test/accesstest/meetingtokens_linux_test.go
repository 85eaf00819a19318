package accesstest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// roomVisitor uses one room through one node, as a guest or with an account.
type roomVisitor struct {
	appliancelab.Client
	t          *testing.T
	site, room string
}

func newRoomVisitor(t *testing.T, n *lab.Node) (v roomVisitor, hostToken string) {
	var m admin.Meeting
	must.Succeed(t, n.Admin(must.Context(t), http.MethodPost, "/conferences?encryption=off", nil, &m))
	return roomVisitor{appliancelab.NewClient(nil), t, n.URL, m.Room}, m.HostToken
}

// call posts a host token to one of the room's routes.
func (v roomVisitor) call(want int, route, hostToken string) (reply wire.TokenReply) {
	v.t.Helper()
	status, body := v.Send(v.t, http.MethodPost, v.site+"/api/v1/meetings/"+v.room+"/"+route, fmt.Sprintf(`{"hostToken":%q}`, hostToken))
	if err := json.Unmarshal([]byte(body), &reply); status != want || err != nil {
		v.t.Fatalf("%s: %d %s, want %d", route, status, body, want)
	}
	return reply
}

// roomSocket is a connection with the reply to its first request.
type roomSocket struct {
	wire.JoinOK
	t    *testing.T
	conn *websocket.Conn
}

func (v roomVisitor) open(want, request string) roomSocket {
	v.t.Helper()
	conn, reply := v.OpenSocket(v.t, v.site, `{"id":1,"version":1,`+request+`}`)
	s := roomSocket{t: v.t, conn: conn}
	if err := json.Unmarshal([]byte(reply), &s.JoinOK); err != nil || !strings.Contains(reply, want) {
		v.t.Fatalf("reply %s, want %s", reply, want)
	}
	return s
}

func (v roomVisitor) joinWith(want, joinToken, pass string) roomSocket {
	v.t.Helper()
	return v.open(want, fmt.Sprintf(`"type":"join","name":"Ann","token":%q,"pass":%q`, joinToken, pass))
}

func (v roomVisitor) join(want, hostToken, pass string) roomSocket {
	v.t.Helper()
	return v.joinWith(want, v.call(200, "token", hostToken).Token, pass)
}

func (v roomVisitor) offer(want int, protocol, bearer string) {
	v.t.Helper()
	file := map[string]string{"whip": "own-credentials.sdp", "whep": "whep-vp8-only.sdp"}[protocol]
	sdp := must.Get(os.ReadFile("../../signaling/whip/testdata/" + file))(v.t)
	status, body := v.Send(v.t, http.MethodPost, v.site+"/"+protocol+"/"+v.room, string(sdp), "Content-Type", "application/sdp", "Authorization", "Bearer "+bearer)
	if status != want {
		v.t.Fatalf("%s: %d %s, want %d", protocol, status, body, want)
	}
}

func (s roomSocket) request(id int, kind, fields string) {
	s.t.Helper()
	must.Succeed(s.t, s.conn.Write(s.t.Context(), websocket.MessageText, fmt.Appendf(nil, `{"id":%d,"type":%q%s}`, id, kind, fields)))
	appliancelab.AwaitEvent(s.t, s.conn, kind+".ok")
}

func (s roomSocket) lock() { s.request(2, "door", `,"door":{"lobby":true,"locked":true}`) }

// acceptToken returns the next rejoin token, and acknowledges it. Until then, the earlier one works.
func (s roomSocket) acceptToken() string {
	s.t.Helper()
	var e struct {
		Pass string
		Seq  int64
	}
	must.Succeed(s.t, json.Unmarshal([]byte(appliancelab.AwaitEvent(s.t, s.conn, "role")), &e))
	must.Succeed(s.t, s.conn.Write(s.t.Context(), websocket.MessageText, fmt.Appendf(nil, `{"id":100,"type":"ping","lastSeq":%d}`, e.Seq)))
	appliancelab.AwaitEvent(s.t, s.conn, "ping.ok")
	return e.Pass
}

func (s roomSocket) expect(event, part string) (pass string) {
	s.t.Helper()
	var e struct{ Pass string }
	if text := appliancelab.AwaitEvent(s.t, s.conn, event); !strings.Contains(text, part) || json.Unmarshal([]byte(text), &e) != nil {
		s.t.Fatalf("event %s, want %s", text, part)
	}
	return e.Pass
}

func awaitSignalingMetric(t *testing.T, n *lab.Node, name string, want float64) {
	t.Helper()
	must.WaitFor(t, fmt.Sprint(name, " = ", want), func() bool {
		metrics, err := n.Metrics(t.Context())
		return err == nil && metrics["sotto_signaling_"+name] == want
	})
}

// I10: the tokens of one meeting do not open the next, and a rejoin token holds one session.
func TestTokensEndWithTheirMeeting(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{})
	for _, lastRequest := range []string{"end", "leave"} {
		v, hostToken := newRoomVisitor(t, a.Node)
		host, guest := v.join("join.ok", hostToken, ""), v.join("join.ok", "", "")
		viewer := v.call(200, "watch-token", hostToken).Token
		guest.request(2, "leave", "")
		host.expect("left", guest.Participant)
		host.request(2, lastRequest, "")
		awaitSignalingMetric(t, a.Node, "rooms", 0)

		host = v.join("join.ok", hostToken, "")
		v.offer(410, "whep", viewer)
		viewer, first := v.call(200, "watch-token", hostToken).Token, v.join("join.ok", "", "")
		host.lock()
		v.join("room_locked", "", guest.Pass)
		v.offer(403, "whep", viewer)

		// Each use of a rejoin token replaces the session before it, as after a lost reply.
		v.join("join.ok", "", first.Pass)
		last := v.join("join.ok", "", first.Pass)
		if len(last.Roster) != 2 {
			t.Fatalf("one rejoin token has several sessions: %+v", last.Roster)
		}
		host.request(3, "moderate", fmt.Sprintf(`,"action":"remove","participant":%q,"audience":"keep"`, last.Participant))
		v.join("room_locked", "", first.Pass)
		v.join("room_locked", "", last.Pass)

		v.offer(201, "whep", v.call(200, "watch-token", hostToken).Token)
		host.request(4, "door", `,"door":{"lobby":true,"locked":false}`)
		v.offer(201, "whep", viewer)
		host.request(5, "end", "")
	}
}

func TestMeetingTokensSurviveReloadAndRestart(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{})
	v, hostToken := newRoomVisitor(t, a.Node)
	host, guest := v.join("join.ok", hostToken, ""), v.join("join.ok", "", "")
	host.lock()
	viewer := v.call(200, "watch-token", hostToken).Token
	guest.request(2, "leave", "")
	host.request(3, "leave", "")
	awaitSignalingMetric(t, a.Node, "rooms", 0)
	v.join("join.ok", hostToken, host.Pass)
	for _, stop := range []func() error{a.Stop, a.Kill} {
		must.Succeed(t, stop())
		must.Succeed(t, a.Start(must.Context(t)))
		host = v.join("join.ok", hostToken, "")
		v.join("join.ok", "", guest.Pass)
		v.offer(201, "whep", viewer)
	}
	host.request(2, "end", "")
	host.expect("removed", "ended")
	must.Succeed(t, a.Kill())
	must.Succeed(t, a.Start(must.Context(t)))
	v.offer(410, "whep", viewer)
}

// I10: a reset ends all earlier tokens, also those in the format of earlier releases.
func TestResetLinksAcrossNodesAndFailover(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true, TOML: "cluster.placement = 'entry'"})
	owner, other := cluster.Nodes[0], cluster.Nodes[1]
	v, hostToken := newRoomVisitor(t, owner)
	signer := token.NewSigner(must.Get(token.LoadSeed(datadir.Seed(owner.DataDir)))(t).Derive("tokens"))
	signAsReleased := func(a token.Audience) string {
		return must.Get(signer.Sign(token.Claims{Audience: a, Room: v.room, Role: "participant", Subject: "h_1", ID: "v_1", Expires: time.Now().Add(time.Hour)}))(t)
	}
	host := v.join("join.ok", signAsReleased(token.Host), "")
	v.site = other.URL
	joinToken := v.call(200, "token", hostToken).Token
	v.offer(201, "whep", signAsReleased(token.View))
	v.offer(201, "whip", signAsReleased(token.Ingest))
	admitted := v.join("join.ok", "", "")
	host.lock()
	guest := v.join("join.ok", "", admitted.Pass)

	v.call(401, "reset-links", "")
	renewed := must.Get(client.ResetLinks(must.Context(t), v.site, appliancelab.InsecureTLS(), v.room, hostToken))(t)
	pass := guest.acceptToken()
	awaitSignalingMetric(t, owner, "credentials_ended_total", 2)
	host.request(3, "history", "")

	must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1))
	must.Succeed(t, owner.Kill())
	must.WaitFor(t, "the takeover", func() bool {
		n, err := cluster.FindOwner(t.Context(), v.room, other)
		return err == nil && n != owner
	})
	for _, ended := range []string{hostToken, signAsReleased(token.Host)} {
		for _, route := range []string{"token", "watch-token", "reset-links"} {
			v.call(401, route, ended)
		}
		v.offer(401, "whip", ended)
	}
	v.offer(401, "whep", signAsReleased(token.View))
	v.offer(401, "whip", signAsReleased(token.Ingest))
	v.joinWith("links were reset", joinToken, "")
	v.join("room_locked", "", guest.Pass)
	v.join("room_locked", "", signAsReleased(token.Pass))
	if s := v.joinWith("join.ok", joinToken, pass); s.Role != wire.RoleParticipant {
		t.Errorf("an earlier join token still grants the role %s", s.Role)
	}
	v.join("join.ok", renewed, "")

	output := strings.Fields(must.Get(other.Ctl(must.Context(t), "conferences", "reset-links", v.room))(t))
	v.call(401, "token", renewed)
	v.join("join.ok", output[len(output)-1], "")
	var ingest admin.IssuedStream
	must.Succeed(t, other.Admin(must.Context(t), http.MethodPost, "/conferences/"+v.room+"/stream-tokens", struct{}{}, &ingest))
	v.offer(201, "whip", ingest.Token)

	// One of these nodes forwards the request to the owner of the meeting.
	transport := &http.Transport{TLSClientConfig: appliancelab.InsecureTLS(), DisableKeepAlives: true}
	for _, n := range cluster.Nodes[1:] {
		name := "ci-" + n.Name
		secret := must.Get(n.Ctl(must.Context(t), "admin-tokens", "create", name, "--role", "operator"))(t)
		issued := grantCaller{t, transport, n.AdminURL + "/admin/v1", secret}.create("/conferences/"+v.room+"/reset-links", "")
		v.join("join.ok", issued.HostToken, "")
		must.Get(n.Ctl(must.Context(t), "admin-tokens", "revoke", name))(t)
		visitor := grantCaller{t: t, transport: transport, base: v.site + "/api/v1"}
		visitor.awaitStatus(401, "POST", "/meetings/"+v.room+"/token", `{"hostToken":"`+issued.HostToken+`"}`)
	}
}

// I10, DV2: tokens and live sessions end with the account or device from which they derive.
func TestMeetingTokensEndWithAccountAndDevice(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	for cause, command := range map[string][]string{"account-ended": {"users", "disable"}, "device-wiped": {"devices", "wipe"}, "signed-out": nil} {
		t.Run(cause, func(t *testing.T) {
			email := cause + "@mail.example"
			code := strings.Fields(a.ExpectCtl(t, 0, "", "users", "invite", email))[1]
			user := must.Get(a.Site().SignUp(must.Context(t), identitywire.SignUp{Email: email, Name: "Bob", Password: appliancelab.Password, Code: code}))(t)
			defer user.Close()
			signedIn := &http.Client{Transport: user.Account.Appliance(a.HTTP.Transport)}
			m := must.Get(appliancelab.Site{URL: a.URL, HTTP: signedIn}.CreateMeeting(must.Context(t)))(t)
			member, guest := roomVisitor{appliancelab.Client{HTTP: signedIn}, t, a.URL, m.Room}, roomVisitor{a.Client, t, a.URL, m.Room}

			// The owner is a host without a token, and stays through resets.
			issued := member.call(200, "token", "")
			session := guest.joinWith(`"role":"host"`, issued.Token, "")
			session.lock()
			hostToken := guest.call(200, "reset-links", member.call(200, "reset-links", "").HostToken).HostToken
			guest.call(401, "token", issued.HostToken)
			session.expect("role", "host")
			// A guest's join token does not shed the lineage of the rejoin token.
			session = guest.join("join.ok", "", session.expect("role", "host"))
			joinToken, viewer := member.call(200, "token", "").Token, member.call(200, "watch-token", hostToken).Token
			cohost := guest.join("join.ok", hostToken, "")
			guest.offer(201, "whep", viewer)

			elsewhere, operator := newRoomVisitor(t, a.Node)
			elsewhere.join("join.ok", operator, "").request(2, "door", `,"door":{"lobby":true,"locked":false}`)
			member.room = elsewhere.room
			waiting := elsewhere.open("knock.ok", fmt.Sprintf(`"type":"knock","name":"Bob","token":%q`, member.call(200, "token", "").Token))
			waiting.expect("lobby", "waiting")

			if command == nil {
				must.Succeed(t, user.Account.SignOut(must.Context(t)))
			} else {
				a.ExpectCtl(t, 0, "", append(command, email)...)
			}
			started := time.Now()
			session.expect("removed", cause)
			t.Log("disconnected after", time.Since(started))
			waiting.expect("lobby", "refused")
			awaitSignalingMetric(t, a.Node, "viewers", 0)
			guest.open("resume.ok", fmt.Sprintf(`"type":"resume","session":%q,"resumeToken":%q,"lastSeq":0`, session.Session, session.ResumeToken)).expect("removed", `"reason"`)
			guest.joinWith("unauthorized", joinToken, "")
			if cause == "account-ended" { // the room is suspended
				guest.call(410, "token", "")
			} else {
				guest.join("room_locked", "", session.Pass)
			}
			guest.offer(401, "whep", viewer)
			guest.offer(401, "whip", joinToken)
			if command == nil { // a host link that was sent to others outlasts a sign-out
				cohost.request(2, "history", "")
				return
			}
			cohost.expect("removed", cause)
			for _, route := range []string{"token", "watch-token", "reset-links"} {
				guest.call(401, route, hostToken)
			}
			guest.offer(401, "whip", hostToken)
			for _, path := range []string{"/api/v1/stream/stop", "/api/v1/recordings/r/video"} {
				if status, body := a.Send(t, http.MethodPost, a.URL+path, fmt.Sprintf(`{"hostToken":%q}`, hostToken)); status != 401 {
					t.Errorf("%s: %d %s", path, status, body)
				}
			}
		})
	}

	v, hostToken := newRoomVisitor(t, a.Node)
	a.ExpectCtl(t, 0, "", "policy", "set", "--no-guests")
	must.WaitFor(t, "the refusal of guests", func() bool {
		status, _ := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+v.room+"/token", "{}")
		return status == 401
	})
	v.call(401, "token", hostToken)
}
