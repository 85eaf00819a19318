package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	identity "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// wantCtl runs `sotto ctl` and checks its exit code and a part of its output.
func (r *running) wantCtl(t *testing.T, code int, part string, args ...string) string {
	t.Helper()
	got, out, errs := r.ctl(t, args...)
	if got != code || !strings.Contains(out+errs, part) {
		t.Fatalf("ctl %v: exit %d, want %d with %q in\n%s%s", args, got, code, part, out, errs)
	}
	return out
}

func TestEncryptionPolicyOfRooms(t *testing.T) {
	dir := t.TempDir()
	r := start(t, dir, anyPorts)
	room := roomOf(t, r.wantCtl(t, 0, "", "conferences", "open"))
	r.wantCtl(t, 0, "preferred\nlink    "+r.URL+"/m/"+room+"\n", "encryption", room)
	r.wantCtl(t, 0, "off", "encryption", "set", room, "off")
	r.wantCtl(t, 0, "preferred", "encryption", "set", room, "preferred")
	r.wantCtl(t, 1, "not found", "encryption", "get", "nowhere")

	plain, _ := r.join(t, room, "")
	drain(t, plain)
	r.wantCtl(t, 0, `hop-by-hop (preferred), caused by client "Ann"`, "conferences", "get", room)
	r.wantCtl(t, 1, "without end-to-end encryption", "encryption", "set", room, "required")

	zeroTrust := roomOf(t, r.wantCtl(t, 0, "#e2ee=zero-trust\n", "conferences", "open", "--encryption", "zero-trust"))
	r.wantCtl(t, 1, "cannot be turned off", "encryption", "set", zeroTrust, "required")
	var token wire.TokenReply
	_, _, body := r.do(t, "POST", r.URL+"/api/v1/meetings/"+zeroTrust+"/token", "{}")
	if err := json.Unmarshal([]byte(body), &token); err != nil {
		t.Fatal(err)
	}
	encrypting, _ := r.socket(t, fmt.Sprintf(`{"id":1,"type":"join","version":1,"e2ee":1,"token":%q,"name":"Bob"}`, token.Token))
	drain(t, encrypting)
	r.wantCtl(t, 0, "end-to-end (zero-trust)", "conferences", "list")
	_, _, calendar := r.do(t, "GET", r.URL+"/api/v1/meetings/"+zeroTrust+"/invitation.ics?at=2030-01-01T10:00:00Z", "")
	if !strings.Contains(strings.ReplaceAll(calendar, "\r\n ", ""), "&for=60#e2ee=zero-trust\r\n") {
		t.Errorf("invitation:\n%s", calendar)
	}

	restart := func(policy string) {
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r = start(t, dir, anyPorts+"[encryption]\ndefault = \""+policy+"\"\n")
	}
	used, unused := roomOf(t, r.wantCtl(t, 0, "", "conferences", "open")), roomOf(t, r.wantCtl(t, 0, "", "conferences", "open"))
	restart("required")
	var created wire.Meeting
	_, _, body = r.do(t, "POST", r.URL+"/api/v1/meetings", "{}")
	if err := json.Unmarshal([]byte(body), &created); err != nil || !strings.HasSuffix(created.URL, "#e2ee=required") {
		t.Fatalf("%s, %v", body, err)
	}
	_, _, body = r.do(t, "POST", r.URL+"/api/v1/meetings/"+used+"/token", "{}")
	if err := json.Unmarshal([]byte(body), &token); err != nil {
		t.Fatal(err)
	}
	refused, frame := r.socket(t, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Old"}`, token.Token))
	if drain(t, refused); !strings.Contains(frame, "requires end-to-end encryption") {
		t.Errorf("a client without encryption: %s", frame)
	}
	chosen := roomOf(t, r.wantCtl(t, 0, "", "conferences", "open", "--encryption", "preferred"))
	restart("off")
	for room, want := range map[string]string{created.Room: "required", used: "required", unused: "off", chosen: "preferred"} {
		r.wantCtl(t, 0, "policy  "+want, "encryption", room)
	}
}

func TestOrganizationMinimumEncryption(t *testing.T) {
	l := startIdentity(t)
	alice := l.device(t)
	if _, err := alice.SignUp(t.Context(), identity.SignUp{Email: "alice@example.org", Name: "Alice", Password: passphrase, Code: l.claim}); err != nil {
		t.Fatal(err)
	}
	create := func(request string) (m wire.Meeting) {
		if status, body := l.ask(t, alice, "/api/v1/meetings", request); status == http.StatusCreated {
			_ = json.Unmarshal([]byte(body), &m) // the caller checks the result
		}
		return m
	}
	var earlier, later wire.Meeting
	l.until(t, func() bool { earlier = create("{}"); return earlier.Room != "" })
	l.wantCtl(t, 0, "minimum encryption  required", "policy", "set", "--minimum-encryption", "required")
	l.until(t, func() bool {
		later = create(`{"encryption":"off"}`)
		return strings.HasSuffix(later.URL, "#e2ee=required")
	})

	join := func(room, hostToken string) *websocket.Conn {
		var token wire.TokenReply
		_, body := l.ask(t, alice, "/api/v1/meetings/"+room+"/token", fmt.Sprintf(`{"hostToken":%q}`, hostToken))
		if err := json.Unmarshal([]byte(body), &token); err != nil {
			t.Fatal(err)
		}
		conn, frame := l.socket(t, fmt.Sprintf(`{"id":1,"type":"join","version":1,"e2ee":1,"token":%q,"name":"Alice"}`, token.Token))
		if !strings.Contains(frame, `"join.ok"`) {
			t.Fatal(frame)
		}
		return conn
	}
	drain(t, join(earlier.Room, ""))
	l.wantCtl(t, 0, "policy  preferred", "encryption", earlier.Room)
	drain(t, join(earlier.Room, earlier.HostToken))
	l.wantCtl(t, 0, "policy  required", "encryption", earlier.Room)

	l.wantCtl(t, 0, "", "policy", "set", "--minimum-encryption", "preferred")
	var lowered wire.Meeting
	l.until(t, func() bool { lowered = create("{}"); return lowered.Room != "" && !strings.Contains(lowered.URL, "#") })
	for _, room := range []string{earlier.Room, later.Room} {
		l.wantCtl(t, 0, "policy  required", "encryption", room)
	}
	host := join(lowered.Room, lowered.HostToken)
	if err := host.Write(t.Context(), websocket.MessageText, []byte(`{"id":2,"type":"encryption","policy":"off"}`)); err != nil {
		t.Fatal(err)
	}
	if frame := await(t, host, "error"); !strings.Contains(frame, "example.org requires at least the encryption policy preferred") {
		t.Error(frame)
	}
	drain(t, host)
}
