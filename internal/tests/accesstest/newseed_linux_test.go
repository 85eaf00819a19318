package accesstest

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/signaling/wire"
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
	must.Get(node.Ctl(must.Context(t), "application-keys", "revoke", app.id))(t)

	app = newAppBackEnd(t, node, "clinic")
	app.post(http.StatusCreated, "", app.formatBearer(), request, &app.Meeting)
	app.post(http.StatusCreated, "", app.formatBearer(), request, &repeated)
	if app.Room == before.Room || repeated.Room != app.Room {
		t.Errorf("rooms %s, %s and %s; want one change", before.Room, app.Room, repeated.Room)
	}
	app.join(client.Config{Token: app.sign(nil)}, false)
}
