package servicetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	identity "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOrganizationMinimumEncryption(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	if _, err := alice.SignUp(t.Context(), identity.SignUp{Email: "alice@example.org", Name: "Alice", Password: appliancelab.Password, Code: l.claim}); err != nil {
		t.Fatal(err)
	}
	create := func(request string) (m wire.Meeting) {
		if status, body := l.post(t, alice, "/api/v1/meetings", request); status == http.StatusCreated {
			_ = json.Unmarshal([]byte(body), &m) // the caller checks the result
		}
		return m
	}
	var earlier, later wire.Meeting
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { earlier = create("{}"); return earlier.Room != "" })
	l.ExpectCtl(t, 0, "minimum encryption  required", "policy", "set", "--minimum-encryption", "required")
	must.WaitFor(t, "the appliance to follow the identity service", func() bool {
		later = create(`{"encryption":"off"}`)
		return strings.HasSuffix(later.URL, "#e2ee=required")
	})

	join := func(room, hostToken string) *websocket.Conn {
		var token wire.TokenReply
		_, body := l.post(t, alice, "/api/v1/meetings/"+room+"/token", fmt.Sprintf(`{"hostToken":%q}`, hostToken))
		if err := json.Unmarshal([]byte(body), &token); err != nil {
			t.Fatal(err)
		}
		conn, frame := l.OpenSocket(t, l.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"e2ee":1,"token":%q,"name":"Alice"}`, token.Token))
		if !strings.Contains(frame, `"join.ok"`) {
			t.Fatal(frame)
		}
		return conn
	}
	appliancelab.DiscardEvents(t, join(earlier.Room, ""))
	l.ExpectCtl(t, 0, "policy  required", "encryption", earlier.Room)
	appliancelab.DiscardEvents(t, join(earlier.Room, earlier.HostToken))
	l.ExpectCtl(t, 0, "policy  required", "encryption", earlier.Room)

	l.ExpectCtl(t, 0, "", "policy", "set", "--minimum-encryption", "preferred")
	var lowered wire.Meeting
	must.WaitFor(t, "the appliance to follow the identity service", func() bool { lowered = create("{}"); return lowered.Room != "" && !strings.Contains(lowered.URL, "#") })
	for _, room := range []string{earlier.Room, later.Room} {
		l.ExpectCtl(t, 0, "policy  required", "encryption", room)
	}
	host := join(lowered.Room, lowered.HostToken)
	if err := host.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"encryption","policy":"off"}`)); err != nil {
		t.Fatal(err)
	}
	if frame := appliancelab.AwaitEvent(t, host, "error"); !strings.Contains(frame, "the organization requires at least the encryption policy preferred") {
		t.Error(frame)
	}
	appliancelab.DiscardEvents(t, host)
}
