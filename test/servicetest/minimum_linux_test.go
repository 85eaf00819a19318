package servicetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/coder/websocket"

	identity "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// joinSignedOut joins without an account, and returns the connection and the reply.
func joinSignedOut(t *testing.T, a *appliancelab.Appliance, room, hostToken string, e2ee int) (*websocket.Conn, string) {
	t.Helper()
	var token wire.TokenReply
	_, body := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+room+"/token", fmt.Sprintf(`{"hostToken":%q}`, hostToken))
	must.Succeed(t, json.Unmarshal([]byte(body), &token))
	return a.OpenSocket(t, a.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"e2ee":%d,"token":%q,"name":"Ben"}`, e2ee, token.Token))
}

func expectPart(t *testing.T, what, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%s: want %s in %s", what, part, text)
	}
}

// Row ME2.
func TestMinimumHoldsOnEveryPath(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	must.Get(alice.SignUp(t.Context(), identity.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: l.claim}))(t)
	var personal wire.Meeting
	must.WaitFor(t, "the appliance to follow the identity service", func() bool {
		_, body := l.post(t, alice, "/api/v1/meetings", `{"personal":true}`)
		return json.Unmarshal([]byte(body), &personal) == nil && personal.Room != ""
	})
	create := func(token, request string) (m wire.Meeting) {
		_, body := l.Send(t, http.MethodPost, l.URL+"/api/v1/meetings", request, "Authorization", "Bearer "+token)
		must.Succeed(t, json.Unmarshal([]byte(body), &m))
		return m
	}
	opener, _ := joinSignedOut(t, l.Appliance, personal.Room, personal.HostToken, 1) // a personal room starts with a waiting room
	must.Succeed(t, opener.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"door","door":{"lobby":false,"locked":false}}`)))
	appliancelab.AwaitEvent(t, opener, "door.ok")
	must.Succeed(t, opener.Write(t.Context(), websocket.MessageText, []byte(`{"id":3,"type":"leave"}`)))
	appliancelab.AwaitEvent(t, opener, "leave.ok")
	owner := l.ReadOwnerToken(t)
	running, forWHIP, forWHEP := create(owner, `{"encryption":"off"}`), create(owner, "{}"), create(owner, "{}")
	plain, _ := joinSignedOut(t, l.Appliance, running.Room, "", 0)
	capable, _ := joinSignedOut(t, l.Appliance, running.Room, "", 1)

	l.ExpectCtl(t, 0, "minimum encryption  required", "policy", "set", "--minimum-encryption", "required")
	appliancelab.AwaitEvent(t, plain, "removed")
	for !strings.Contains(appliancelab.AwaitEvent(t, capable, "encryption"), `"policy":"required"`) {
		t.Log("an encryption event precedes the new policy")
	}
	appliancelab.DiscardEvents(t, capable)

	_, reply := joinSignedOut(t, l.Appliance, personal.Room, "", 0)
	expectPart(t, "a guest without encryption in an older personal room", reply, "requires end-to-end encryption")
	member, reply := joinSignedOut(t, l.Appliance, personal.Room, "", 1)
	expectPart(t, "a participant before the host", reply, `"policy":"required"`)
	appliancelab.DiscardEvents(t, member)

	host, _ := joinSignedOut(t, l.Appliance, personal.Room, personal.HostToken, 1)
	must.Succeed(t, host.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"encryption","policy":"off"}`)))
	expectPart(t, "a signed-out host", appliancelab.AwaitEvent(t, host, "error"), "requires at least the encryption policy required")
	appliancelab.DiscardEvents(t, host)

	status, body, err := l.Request(t.Context(), http.MethodPost, "/admin/v1/conferences?encryption=off", nil)
	if err != nil || status != http.StatusConflict {
		t.Errorf("the admin API creates a room without encryption: %d %s, %v", status, body, err)
	}
	l.ExpectCtl(t, 0, "#e2ee=required", "conferences", "open")
	expectPart(t, "the owner token", create(owner, `{"encryption":"off"}`).URL, "#e2ee=required")

	for _, s := range []struct {
		path, offer string
		m           wire.Meeting
	}{{"/whip/", "own-credentials.sdp", forWHIP}, {"/whep/", "whep-vp8-only.sdp", forWHEP}} {
		offer, err := os.ReadFile("../../signaling/whip/testdata/" + s.offer)
		must.Succeed(t, err)
		_, body := l.Send(t, http.MethodPost, l.URL+s.path+s.m.Room, string(offer), "Content-Type", "application/sdp", "Authorization", "Bearer "+s.m.HostToken)
		expectPart(t, s.path, body, "requires end-to-end encryption")
	}
}

func TestMinimumDoesNotFailOpen(t *testing.T) {
	suite.Require(t, suite.Identity)
	t.Parallel()
	dir := lab.TempDir(t)
	config := fmt.Sprintf("identity = {domain = 'example.org', folder = %q}", datadir.IdentitySockets(datadir.Identity(dir)))
	a := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
	create := func() (int, string) {
		return a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings", `{"encryption":"off"}`, "Authorization", "Bearer "+a.ReadOwnerToken(t))
	}
	if status, body := create(); status != http.StatusServiceUnavailable {
		t.Fatalf("before the identity service was ever reached: %d %s", status, body)
	}

	service := serveIdentity(t, dir)
	a.ExpectCtl(t, 0, "minimum encryption  required", "policy", "set", "--minimum-encryption", "required")
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { _, body := create(); return strings.Contains(body, "#e2ee=required") })
	must.Succeed(t, service.Stop())
	must.Succeed(t, a.Stop())
	must.Succeed(t, a.Node.Start(t.Context()))
	_, body := create()
	expectPart(t, "after a restart without the identity service", body, "#e2ee=required")
}
