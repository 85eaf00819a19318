package appliancetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/backend"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// guardRemedy is part of each refusal by a guarded room.
const guardRemedy = "conferences open --unguarded"

func TestEveryCreatorGetsAGuardedRoomUnlessItDeclines(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Guard: true, TOML: `encryption.default = "preferred"`})
	ctx, insecure := t.Context(), appliancelab.InsecureTLS()
	application := backend.Application{URL: a.URL, TLS: insecure, Key: strings.TrimSpace(a.ExpectCtl(t, 0, "", "application-keys", "create", "shop"))}
	fetchToken := func(room string) string {
		var reply wire.TokenReply
		_, body := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+room+"/token", "{}")
		must.Succeed(t, json.Unmarshal([]byte(body), &reply))
		return reply.Token
	}
	byCtl := func(flags ...string) string {
		return fetchToken(appliancelab.FindRoom(t, a.ExpectCtl(t, 0, "", append([]string{"conferences", "open"}, flags...)...)))
	}
	byAdminAPI := func(query string) string {
		var m wire.Meeting
		must.Succeed(t, a.Admin(ctx, http.MethodPost, "/conferences"+query, nil, &m))
		return fetchToken(m.Room)
	}
	byApplication := func(q wire.MeetingRequest) string {
		return must.Get(application.SignToken(must.Get(application.CreateRoom(ctx, q))(t).Room, wire.TokenRequest{}))(t)
	}
	join := func(token string) string {
		conn, reply := a.OpenSocket(t, a.URL, fmt.Sprintf(`{"id":1,"type":"join","version":1,"token":%q,"name":"Guest"}`, token))
		appliancelab.DiscardEvents(t, conn)
		return reply
	}

	for creator, token := range map[string]string{
		"ctl":            byCtl(),
		"the admin API":  byAdminAPI("?encryption=preferred"),
		"OpenMeeting":    fetchToken(must.Get(client.OpenMeeting(ctx, a.URL, insecure, ""))(t).Room),
		"an application": byApplication(wire.MeetingRequest{}),
		"a room name":    byApplication(wire.MeetingRequest{RoomName: "guarded"}),
	} {
		if reply := join(token); !strings.Contains(reply, `"code":"lobby"`) || !strings.Contains(reply, guardRemedy) {
			t.Errorf("a guest without encryption in the room of %s: %s", creator, reply)
		}
	}
	for creator, token := range map[string]string{
		"ctl":                  byCtl("--unguarded"),
		"the admin API":        byAdminAPI("?encryption=preferred&guarded=false"),
		"OpenUnguardedMeeting": fetchToken(must.Get(client.OpenUnguardedMeeting(ctx, a.URL, insecure, ""))(t).Room),
		"an application":       byApplication(wire.MeetingRequest{Unguarded: true}),
		"a room name":          byApplication(wire.MeetingRequest{RoomName: "unguarded", Unguarded: true}),
	} {
		if reply := join(token); !strings.Contains(reply, "join.ok") {
			t.Errorf("a guest without encryption in the unguarded room of %s: %s", creator, reply)
		}
	}
	if m, err := application.CreateRoom(ctx, wire.MeetingRequest{RoomName: "guarded", Unguarded: true}); err == nil {
		t.Errorf("declining the guard of an existing room returns %+v", m)
	}
}

func TestGuardedRoomNamesTheRemedy(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Guard: true, TOML: "recording = {enabled = true, connector = false}"})
	room := appliancelab.FindRoom(t, a.ExpectCtl(t, 0, "", "conferences", "open"))
	host := must.Get(client.Join(must.Context(t), client.Config{URL: a.URL, TLS: appliancelab.InsecureTLS(), Room: room, Name: "Ann", E2EE: client.E2EEPreferred}))(t)
	defer host.Close()
	for path, file := range map[string]string{"/whip/": "own-credentials.sdp", "/whep/": "whep-vp8-only.sdp"} {
		offer := string(must.Get(os.ReadFile("../../signaling/whip/testdata/" + file))(t))
		status, body := a.Send(t, http.MethodPost, a.URL+path+room, offer, "Content-Type", "application/sdp")
		if status != http.StatusForbidden || !strings.Contains(body, guardRemedy) {
			t.Errorf("%s: %d %s", path, status, body)
		}
	}
	must.WaitFor(t, "the remedy in the log, because an encoder shows only the status", func() bool { return strings.Contains(a.Log(), guardRemedy) })
	a.ExpectCtl(t, 1, guardRemedy, "recording", "start", room)
	a.ExpectCtl(t, 1, "encryption=off creates a room", "encryption", "set", room, "off")
}
