package appliancetest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
)

func TestEncryptionPolicyOfRooms(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	r := appliancelab.Start(t, lab.Config{DataDir: dir})
	room := appliancelab.FindRoom(t, r.ExpectCtl(t, 0, "", "conferences", "open"))
	r.ExpectCtl(t, 0, "preferred\nlink    "+r.URL+"/m/"+room+"\n", "encryption", room)
	r.ExpectCtl(t, 0, "off", "encryption", "set", room, "off")
	r.ExpectCtl(t, 0, "preferred", "encryption", "set", room, "preferred")
	r.ExpectCtl(t, 1, "not found", "encryption", "get", "nowhere")

	plain, _ := r.JoinRoom(t, r.URL, room, "")
	appliancelab.DiscardEvents(t, plain)
	r.ExpectCtl(t, 0, `hop-by-hop (preferred), caused by client "Ann"`, "conferences", "get", room)
	r.ExpectCtl(t, 1, "without end-to-end encryption", "encryption", "set", room, "required")

	zeroTrust := appliancelab.FindRoom(t, r.ExpectCtl(t, 0, "#e2ee=zero-trust\n", "conferences", "open", "--encryption", "zero-trust"))
	r.ExpectCtl(t, 1, "cannot be turned off", "encryption", "set", zeroTrust, "required")
	var token wire.TokenReply
	_, body := r.Send(t, "POST", r.URL+"/api/v1/meetings/"+zeroTrust+"/token", "{}")
	if err := json.Unmarshal([]byte(body), &token); err != nil {
		t.Fatal(err)
	}
	encrypting, _ := r.OpenSocket(t, r.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"e2ee":1,"token":%q,"name":"Bob"}`, token.Token))
	appliancelab.DiscardEvents(t, encrypting)
	r.ExpectCtl(t, 0, "end-to-end (zero-trust)", "conferences", "list")
	_, calendar := r.Send(t, "GET", r.URL+"/api/v1/meetings/"+zeroTrust+"/invitation.ics?at=2030-01-01T10:00:00Z", "")
	if !strings.Contains(strings.ReplaceAll(calendar, "\r\n ", ""), "&for=60#e2ee=zero-trust\r\n") {
		t.Errorf("invitation:\n%s", calendar)
	}

	restart := func(policy string) {
		if err := r.Shutdown(); err != nil {
			t.Fatal(err)
		}
		r = appliancelab.Start(t, lab.Config{DataDir: dir, TOML: "[encryption]\ndefault = \"" + policy + "\"\n"})
	}
	used, unused := appliancelab.FindRoom(t, r.ExpectCtl(t, 0, "", "conferences", "open")), appliancelab.FindRoom(t, r.ExpectCtl(t, 0, "", "conferences", "open"))
	restart("required")
	var created wire.Meeting
	_, body = r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}")
	if err := json.Unmarshal([]byte(body), &created); err != nil || !strings.HasSuffix(created.URL, "#e2ee=required") {
		t.Fatalf("%s, %v", body, err)
	}
	_, body = r.Send(t, "POST", r.URL+"/api/v1/meetings/"+used+"/token", "{}")
	if err := json.Unmarshal([]byte(body), &token); err != nil {
		t.Fatal(err)
	}
	refused, frame := r.OpenSocket(t, r.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Old"}`, token.Token))
	if appliancelab.DiscardEvents(t, refused); !strings.Contains(frame, "requires end-to-end encryption") {
		t.Errorf("a client without encryption: %s", frame)
	}
	chosen := appliancelab.FindRoom(t, r.ExpectCtl(t, 0, "", "conferences", "open", "--encryption", "preferred"))
	restart("off")
	for room, want := range map[string]string{created.Room: "required", used: "required", unused: "off", chosen: "preferred"} {
		r.ExpectCtl(t, 0, "policy  "+want, "encryption", room)
	}
}
