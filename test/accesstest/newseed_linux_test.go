package accesstest

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRoomNameGetsANewRoomAfterANewSeed(t *testing.T) {
	suite.Require(t, suite.Access)
	node := lab.Start(t, lab.Config{}).Nodes[0]
	app := newAppBackEnd(t, node, "clinic")
	var before, repeated wire.Meeting
	const request = `{"roomName":"visit"}`
	app.post(http.StatusCreated, "", app.formatBearer(), request, &before)
	must.Succeed(t, node.Stop())
	must.Succeed(t, os.Remove(filepath.Join(node.DataDir, "seed")))
	must.Succeed(t, node.Start(must.Context(t)))

	app = newAppBackEnd(t, node, "clinic")
	app.post(http.StatusCreated, "", app.formatBearer(), request, &app.Meeting)
	app.post(http.StatusCreated, "", app.formatBearer(), request, &repeated)
	if app.Room == before.Room || repeated.Room != app.Room {
		t.Errorf("rooms %s, %s and %s; want one change", before.Room, app.Room, repeated.Room)
	}
	app.join(client.Config{Token: app.sign(nil)}, false)
}

func TestNewSeedEndsKeysAndAdminTokens(t *testing.T) {
	suite.Require(t, suite.Access)
	receiver := startAppReceiver(t)
	node := lab.Start(t, lab.Config{TOML: receiver.settings}).Nodes[0]
	runCtl := func(args ...string) string { return strings.TrimSpace(must.Get(node.Ctl(must.Context(t), args...))(t)) }
	old, secret := newAppBackEnd(t, node, "clinic"), runCtl("admin-tokens", "create", "ci", "--role", "operator")
	receiver.register(old.connect(node))
	expectAdminStatus := func(want int) {
		t.Helper()
		if status, text := appliancelab.NewClient(nil).Send(t, http.MethodGet, node.AdminURL+"/admin/v1/grants", "", "Authorization", "Bearer "+secret); status != want {
			t.Errorf("the named token gets %d %s, want %d", status, text, want)
		}
	}
	must.Succeed(t, node.Stop(), node.Start(must.Context(t)))
	expectAdminStatus(http.StatusOK)

	must.Succeed(t, node.Stop(), os.Remove(filepath.Join(node.DataDir, "seed")), node.Start(must.Context(t)))
	expectAdminStatus(http.StatusUnauthorized)
	if list := runCtl("application-keys") + runCtl("grants"); strings.Contains(list, "gr_") {
		t.Errorf("grants of the old seed are listed:\n%s", list)
	}
	expectErrorCode(t, wire.NotFound, dropResult(newAppBackEnd(t, node, "clinic").connect(node).GetWebhook(must.Context(t))))
	secret = runCtl("admin-tokens", "create", "ci", "--role", "operator")
	expectAdminStatus(http.StatusOK)
}
