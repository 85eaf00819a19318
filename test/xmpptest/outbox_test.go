//go:build linux

package xmpptest

import (
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/prosodytest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (s *site) openDatabase() *sql.DB {
	db := must.Get(sql.Open("sqlite", datadir.CoreDatabase(s.DataDir)+"?_pragma=busy_timeout(10000)"))(s.t)
	s.t.Cleanup(func() { must.Succeed(s.t, db.Close()) })
	return db
}

func TestFailedMessagesGetNotices(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	s := startSite(t, "", false)
	s.sendText(s.openDirect(prosodytest.Bob), "before the block")
	callAPI[any](s, http.MethodPut, bobSettings, wire.XMPPContact{Blocked: true})
	s.sendText(s.openDirect("erin@chat.example"), "before the rule")
	s.runCtl("messaging", "settings", "set", "contacts", `rules=[{"action":"deny","between":["*"],"and":["account:x_erin:40chat.example@xmpp.invalid"]}]`)
	carol, toCarol := s.server.SignIn(prosodytest.Carol), s.openDirect(prosodytest.Carol)
	damaged := s.sendText(toCarol, "damaged")
	must.Get(s.openDatabase().Exec(`UPDATE msg_message SET revision = 1 WHERE id = ?`, damaged.ID))(t)
	s.sendText(toCarol, "intact")

	s.enableGateway()
	carol.Expect("intact")
	if notices := s.awaitText("could not decrypt"); len(notices) != 1 || notices[0].Space != toCarol.ID() {
		t.Errorf("got %+v", notices)
	}
	must.WaitFor(t, "a notice in each closed conversation", func() bool { return len(s.awaitText("not delivered (not-allowed)")) == 2 })
	s.expectCount("before the block", 0)
}

func TestHeldMessagesDelayOnlyTheirConversation(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	s := startSite(t, "", false)
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"action": "allow"}`) }))
	defer provider.Close()
	must.Get(s.Run(t.Context(), "content", "dlp", "set", "acme", provider.URL, "--config", s.ConfigFile))(t)
	must.Succeed(t, s.EnableService(must.Context(t), "dlp"))
	db, carol := s.openDatabase(), s.server.SignIn(prosodytest.Carol)
	toBob, toCarol := s.openDirect(prosodytest.Bob), s.openDirect(prosodytest.Carol)
	const backlog = xmpplink.OutboxPage + 1
	for i := range backlog {
		s.sendText(toBob, fmt.Sprint("held ", i, "."))
	}
	s.sendText(toCarol, "checked")
	// A second provider has checked only Carol's conversation.
	must.Get(db.Exec(`INSERT INTO msg_subscriber VALUES ('dlp/slow', ?, ?)`, wire.DomainOf(s.alice.Account()), time.Now().UnixMicro()))(t)
	must.Get(db.Exec(`INSERT INTO msg_cursor SELECT 'dlp/slow', id, version FROM msg_space WHERE id = ?`, toCarol.ID()))(t)

	s.enableGateway()
	carol.Expect("checked")
	s.expectCount("held ", 0)
	must.Get(db.Exec(`DELETE FROM msg_subscriber WHERE name = 'dlp/slow'`))(t)
	for i := range backlog {
		s.bob.Expect(fmt.Sprint("held ", i, "."))
	}
}
