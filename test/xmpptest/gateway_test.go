//go:build linux

package xmpptest

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/prosodytest"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row P8.
func TestGatewayDecryptsOnlyWithConsent(t *testing.T) {
	t.Parallel()
	s := startSite(t, "", false)
	s.bob.SendChat(aliceAddress, "before consent")
	s.bob.Expect("Component unavailable")
	s.expectNoAddressLookup()
	s.enableGateway()

	incoming, outgoing := rand.Text(), rand.Text()
	s.bob.SendChat("Alice@"+prosodytest.Domain, incoming+" <b>&\nこんにちは 🎉")
	if m := s.awaitText(incoming + " <b>&\nこんにちは 🎉")[0]; m.Sender != bobAccount {
		t.Errorf("the sender is %s", m.Sender)
	}
	space := s.openDirect(prosodytest.Bob)
	s.sendText(space, outgoing+" </body>\x00 了解")
	s.bob.Expect(`from="`+aliceAddress+`/sotto"`, outgoing+" &lt;/body&gt;\ufffd 了解")

	watcher := must.Get(s.alice.Watch(t.Context(), nil))(t)
	defer watcher.Close()
	must.Succeed(t, watcher.SetAway(t.Context(), true), watcher.FollowPresence(t.Context(), bobAccount))
	s.bob.Call("send_presence_subscription", aliceAddress)
	must.WaitFor(t, "the request", func() bool { return callAPI[wire.XMPPContact](s, http.MethodGet, bobSettings, nil).Requested })
	s.expectCount("<show>", 0)
	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{Shared: true})
	s.bob.Expect(aliceAddress, "<show>away")
	awaitPresence(t, watcher, wire.Active)

	needles := secretscan.New(map[string][]byte{"incoming": []byte(incoming), "outgoing": []byte(outgoing), "control": []byte(space.ID())})
	logged := map[string]bool{"control": true}
	needles.Search([]byte(s.Log()), logged)
	places := map[string]map[string]bool{"files": needles.SearchFiles(t, s.DataDir), "log": logged}
	if suite.Selected(suite.Services) {
		places["memory"] = needles.SearchMemory(t, s.PID())
	}
	for place, found := range places {
		if len(found) != 1 || !found["control"] {
			t.Errorf("the appliance's %s: found %v, want only the control", place, found)
		}
	}

	officers := must.Get(s.OfficerFiles(t.Context()))(t)
	must.Get(s.Run(t.Context(), "kms", "consent", "xmpp", "off", "--config", s.ConfigFile, "--officer-file", officers[0]))(t)
	s.sendText(space, "after the withdrawal")
	s.bob.Expect(aliceAddress, `type="unavailable"`)
	awaitPresence(t, watcher, wire.Offline)
	s.bob.SendChat(aliceAddress, "anyone?")
	s.bob.Expect("Component unavailable")
	s.expectCount("after the withdrawal", 0)
}

func TestStanzas(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	s := startSite(t, "", false)
	s.enableGateway()
	space := s.openDirect("Bob@Chat.Example/phone")
	first := s.sendText(space, "frist")
	s.bob.Expect(`id="`+first.ID+`"`, "frist")
	must.Succeed(t, space.React(t.Context(), first, "👍"))
	must.Get(space.Edit(t.Context(), first, messaging.Draft{Text: "first, <@" + bobAccount + ">"}))(t)
	s.bob.Expect("first, @bob", `message-correct:0" id="`+first.ID)
	s.expectCount("frist", 1)

	id := rand.Text()
	for range 2 {
		s.sendRaw(id, "<body>draft one</body>")
		s.sendRaw("1", "<body>yes</body>")
	}
	s.sendRaw("fix", "<body>draft two</body><replace xmlns='urn:xmpp:message-correct:0' id='"+id+"'/><request xmlns='urn:xmpp:receipts'/>")
	s.bob.Expect("<received", `id="fix"`)
	if drafts, repeated := s.awaitText("draft"), s.awaitText("yes"); len(drafts) != 1 || drafts[0].Text != "draft two" || len(repeated) != 2 {
		t.Errorf("got %+v and %+v", drafts, repeated)
	}
	s.bob.Call("send_raw", "<message type='headline' to='"+aliceAddress+"'><body>disk full</body></message>")
	s.awaitText("disk full")

	for children, want := range map[string]string{
		"<body>" + strings.Repeat("x", 30_001) + "</body>":                  "policy-violation",
		"<body>" + strings.Repeat("'", 100_000) + "</body>":                 "policy-violation",
		strings.Repeat("<a>", 50) + strings.Repeat("</a>", 50):              "policy-violation",
		"<body>x</body><encrypted xmlns='eu.siacs.conversations.axolotl'/>": "OMEMO",
		"<x xmlns='jabber:x:conference' jid='room@muc.example'/>":           "no group chats",
	} {
		s.sendRaw("bad", children)
		s.bob.Expect(`type="error"`, want)
	}
	for query, want := range map[string]string{
		"<ping xmlns='urn:xmpp:ping'/>":                          `type="result"`,
		"<query xmlns='http://jabber.org/protocol/disco#info'/>": `category="gateway"`,
		"<vCard xmlns='vcard-temp'/>":                            "service-unavailable",
	} {
		s.bob.Call("send_raw", "<iq type='get' id='query' to='"+prosodytest.Domain+"'>"+query+"</iq>")
		s.bob.Expect(`id="query"`, want)
	}
	file := messaging.NewFile("notes.txt", 1)
	must.Succeed(t, space.Upload(t.Context(), &file, strings.NewReader("x"), nil))
	if _, err := space.Send(t.Context(), messaging.Draft{Files: []messaging.File{file}}); err == nil {
		t.Error("a file was accepted")
	}
	s.sendText(s.openDirect("nobody@chat.example"), "hello?")
	s.awaitText("not delivered (service-unavailable)")

	watcher := must.Get(s.alice.Watch(t.Context(), nil))(t)
	must.Succeed(t, watcher.SetAway(t.Context(), true), watcher.FollowPresence(t.Context(), bobAccount))
	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{Shared: true})
	s.bob.Expect(`subscription="both"`)
	awaitPresence(t, watcher, wire.Active)
	s.bob.Call("send_presence", "dnd")
	awaitPresence(t, watcher, wire.Away)
	phone := s.server.SignIn(prosodytest.Bob)
	phone.Expect(aliceAddress, "<show>away")
	awaitPresence(t, watcher, wire.Active)
	s.configureGateway("replies-only=true") // the gateway reconnects, and probes
	awaitPresence(t, watcher, wire.Offline)
	awaitPresence(t, watcher, wire.Active)
	phone.Expect(aliceAddress, `type="unavailable"`)
	phone.Expect(aliceAddress, "<show>away")
	watcher.Close()
	phone.Expect(aliceAddress, `type="unavailable"`)
	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{})
	phone.Expect(`subscription="none"`)

	const flood = 150
	for range flood {
		s.sendRaw("flood", "<body>flood</body><request xmlns='urn:xmpp:receipts'/>")
	}
	must.WaitFor(t, "an answer to each message", func() bool { return strings.Count(s.bob.Output(), `id="flood"`) == flood })
	s.bob.Expect("resource-constraint")
	s.expectCount("resource-constraint", flood-len(s.awaitText("flood")))
	must.WaitFor(t, "the counter", func() bool {
		return must.Get(s.Node.Metrics(t.Context()))(t).Sum("sotto_messaging_xmpp_refused_total") > 5
	})
	if n := strings.Count(s.server.Output(), "successfully authenticated"); n != 2 {
		t.Errorf("the gateway has connected %d times", n)
	}
}

func TestPolicies(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	s := startSite(t, "", false)
	s.enableGateway()
	space := s.openDirect(prosodytest.Bob)
	expectClosed := func(cause string) {
		t.Helper()
		s.bob.SendChat(aliceAddress, cause)
		s.bob.Expect("does not accept your messages")
		if _, err := space.Send(must.Context(t), messaging.Draft{Text: cause}); err == nil {
			t.Errorf("Alice can write despite %s", cause)
		}
	}
	s.bob.SendChat("nobody@"+prosodytest.Domain, "hello?")
	s.bob.Expect("does not accept your messages")
	dave := s.server.SignIn(prosodytest.Dave)
	dave.SendChat(aliceAddress, "from another domain")
	dave.Expect("not-allowed")
	s.sendText(s.openDirect(prosodytest.Dave), "to another domain")
	s.awaitText("not delivered (not-allowed)")
	for _, moderated := range []bool{false, true} {
		if _, err := s.alice.CreateGroup(t.Context(), messaging.Group{Members: []string{bobAccount}, Moderated: moderated}); err == nil {
			t.Error("a group has an XMPP contact")
		}
	}

	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{Blocked: true})
	expectClosed("a block")
	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{})
	s.runCtl("messaging", "settings", "set", "contacts", `rules=[{"action":"deny","between":["*"],"and":["account:`+bobAccount+`"]}]`)
	expectClosed("a contact rule")
	s.runCtl("messaging", "settings", "set", "contacts", "rules=[]", "external=[]")
	expectClosed("the external policy")
	s.awaitFault("does not allow external communication")
	s.runCtl("messaging", "settings", "set", "contacts", "external=xmpp.invalid")

	var checks atomic.Int64
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case !strings.Contains(string(body), "confidential"):
			fmt.Fprint(w, `{"action": "allow"}`)
		case checks.Add(1) < 3:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			fmt.Fprint(w, `{"action": "delete"}`)
		}
	}))
	defer provider.Close()
	must.Get(s.Run(t.Context(), "content", "dlp", "set", "acme", provider.URL, "--may-delete", "--config", s.ConfigFile))(t)
	must.Succeed(t, s.EnableService(must.Context(t), "dlp"))
	s.sendText(space, "confidential")
	s.sendText(space, "harmless")
	s.bob.Expect("harmless")
	s.expectCount("confidential", 0)

	s.configureGateway("replies-only=true")
	must.WaitFor(t, "the restart", func() bool { return strings.Count(s.server.Output(), "successfully authenticated") == 2 })
	s.bob.SendChat("admin@"+prosodytest.Domain, "unsolicited")
	s.bob.Expect("does not accept your messages")
	s.bob.SendChat(aliceAddress, "a reply")
	s.awaitText("a reply")
	s.runCtl("users", "disable", s.Email("Alice"))
	s.bob.SendChat(aliceAddress, "to a leaver")
	s.bob.Expect("does not accept your messages")
}

// The test changes the appliance's database as a hostile operator would.
// Requirement P8.
func TestApplianceCannotRedirectMessages(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	s := startSite(t, "", false)
	db := s.openDatabase()
	toBob, toCarol := s.openDirect(prosodytest.Bob), s.openDirect(prosodytest.Carol)
	private := s.sendText(must.Get(s.alice.OpenDirect(t.Context(), s.Admin.Account()))(t), "not for Bob")
	other := s.sendText(toCarol, "not for Bob")
	must.Get(db.Exec(`DELETE FROM msg_xmpp_outbox`))(t)
	s.enableGateway()
	assignSpace := func(id string) {
		pair := s.alice.Account() + " " + bobAccount
		must.Get(db.Exec(`UPDATE msg_space SET pair = NULL WHERE pair = ?`, pair))(t)
		must.Get(db.Exec(`UPDATE msg_space SET pair = ? WHERE id = ?`, pair, id))(t)
	}
	drops := 0
	for _, m := range []messaging.Message{private, other} {
		for _, claimed := range []string{m.Space, toBob.ID()} {
			assignSpace(claimed)
			must.Get(db.Exec(`INSERT INTO msg_xmpp_outbox VALUES (?, ?, ?, 0, FALSE, ?)`, m.Space, m.Sequence, bobAccount, m.Created.UnixMicro()))(t)
			drops++
			must.WaitFor(t, "the refusal", func() bool {
				var queued int
				must.Succeed(t, db.QueryRow(`SELECT count(*) FROM msg_xmpp_outbox`).Scan(&queued))
				return queued == 0 && strings.Count(s.Log(), "XMPP contact dropped") == drops
			})
		}
	}
	if _, err := must.Get(s.alice.Space(t.Context(), toCarol.ID()))(t).Send(t.Context(), messaging.Draft{Text: "x"}); err == nil {
		t.Error("the client writes to an XMPP conversation that is presented as a group")
	}

	stale := s.sendText(toBob, "sent once")
	s.bob.Expect("sent once")
	s.expectCount("not for Bob", 0)
	must.Eventually(t, func() error {
		_, err := db.Exec(`INSERT INTO msg_xmpp_outbox VALUES (?, ?, ?, 0, FALSE, 1)`, stale.Space, stale.Sequence, bobAccount)
		return err
	})
	s.awaitText("within 24 hours")
}

// The gateway runs apart from the appliance, and connects with TLS.
func TestServerOutages(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	tokenFile, dir := lab.WriteFile(t, "token", rand.Text()+rand.Text()), filepath.Join(t.TempDir(), "content")
	s := startSite(t, "[messaging]\ncontent_token_file = '"+tokenFile+"'", true)
	must.Succeed(t, s.ApproveService(t.Context(), "xmpp", "--dir", dir))
	lab.StartProcess(t, nil, lab.Command(t, "content", "serve", "--dir", dir, "--server", s.URL, "--token-file", tokenFile,
		"--kms-roots", datadir.KMSCertificate(s.DataDir), "--server-roots", tlscert.CertFile(datadir.TLS(s.DataDir))))
	s.awaitConnected(true)
	space := s.openDirect(prosodytest.Bob)

	s.server.Kill()
	s.sendText(space, "outage 1")
	must.Succeed(t, space.Delete(t.Context(), s.sendText(space, "outage, deleted").Sequence))
	must.Get(space.Edit(t.Context(), s.sendText(space, "outage, replaced"), messaging.Draft{Text: "outage 2"}))(t)
	s.awaitFault("no connection to the XMPP server")
	s.server.Restart()
	s.bob = s.server.SignIn(prosodytest.Bob)
	s.bob.Expect("outage 1")
	s.bob.Expect("outage 2")
	s.awaitConnected(true)

	must.Succeed(t, s.server.Signal(syscall.SIGSTOP))
	s.sendText(space, "outage 3")
	s.awaitConnected(false)
	must.Succeed(t, s.server.Signal(syscall.SIGCONT))
	s.sendText(space, "outage 4")
	s.bob.Expect("outage 3")
	s.bob.Expect("outage 4")
	s.expectCount("outage", 4)

	must.Succeed(t, s.Kill())
	s.bob.SendChat(aliceAddress, "the appliance is down")
	s.bob.Expect(`type="error"`, `type="wait"`)
	must.Succeed(t, s.Restart(must.Context(t)))
	s.sendText(space, "back again")
	s.bob.Expect("back again")

	s.configureGateway("secret=@" + lab.WriteFile(t, "secret", "wrong"))
	s.awaitFault("not-authorized")
}
