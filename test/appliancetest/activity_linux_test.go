package appliancetest

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/google/go-cmp/cmp"
	"github.com/pion/logging"
	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Rows AU2 and FR4: meeting events, administrative actions, refusals and failures are recorded by
// ID and without content. They survive a restart, and `sotto ctl` lists them.
func TestActivity(t *testing.T) {
	t.Parallel()
	const relaying = "[media]\npublic_addresses = [\"127.0.0.1\"]\n[turn]\nenabled = true\nlisten = \"127.0.0.1:0\"\ntls_listen = \"\"\nrelay_addresses = [\"127.0.0.1\"]\n"
	r := appliancelab.Start(t, lab.Config{TOML: relaying})
	_, body := r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}")
	var m wire.Meeting
	if err := json.Unmarshal([]byte(body), &m); err != nil {
		t.Fatal(err)
	}
	host, ann := r.JoinRoom(t, r.URL, m.Room, m.HostToken)
	guest, ben := r.JoinRoom(t, r.URL, m.Room, m.HostToken)
	say := func(c *websocket.Conn, text string) {
		t.Helper()
		if err := c.Write(t.Context(), websocket.MessageText, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	say(guest, `{"id":2,"type":"chat","text":"between us"}`)
	say(host, fmt.Sprintf(`{"id":2,"type":"moderate","action":"mute","participant":%q}`, ben))
	appliancelab.AwaitEvent(t, host, "moderate.ok")
	if exit, _, problem := r.RunCtl(t, "participants", "remove", m.Room, ben); exit != 0 {
		t.Fatal(problem)
	}
	appliancelab.AwaitEvent(t, host, "left")
	say(host, `{"id":3,"type":"leave"}`)
	appliancelab.AwaitEvent(t, host, "leave.ok")
	appliancelab.DiscardEvents(t, host)
	appliancelab.DiscardEvents(t, guest)

	// Refused requests.
	if status, _ := r.Send(t, "POST", r.URL+"/api/v1/meetings", "{}", "Authorization", "Bearer guessed"); status != http.StatusUnauthorized {
		t.Errorf("a guessed token opens a meeting: %d", status)
	}
	for range 5 {
		conn, frame := r.OpenSocket(t, r.URL, `{"id":1,"type":"join","version":1,"token":"guessed","name":"Eve"}`)
		appliancelab.DiscardEvents(t, conn)
		if !strings.Contains(frame, "unauthorized") {
			t.Errorf("a guessed token joins: %s", frame)
		}
	}
	if status, _ := r.Send(t, "DELETE", r.AdminURL+"/admin/v1/conferences/"+m.Room, "", "Authorization", "Bearer guessed"); status != http.StatusUnauthorized {
		t.Errorf("a guessed token administers: %d", status)
	}
	allocateWithWrongPassword(t, regexp.MustCompile(`turn:(127\.0\.0\.1:\d+)\?transport=udp`).FindStringSubmatch(r.Log())[1])
	if err := r.Shutdown(); err != nil {
		t.Fatal(err)
	}

	r = appliancelab.Start(t, lab.Config{DataDir: r.DataDir, TOML: relaying})
	exit, out, problem := r.RunCtl(t, "activity", "--json")
	var all struct{ Activity []admin.Deed }
	if err := json.Unmarshal([]byte(out), &all); err != nil || exit != 0 {
		t.Fatalf("%d %s %s", exit, out, problem)
	}
	for _, not := range []string{"between us", "Ann", "guessed", "Eve"} {
		if strings.Contains(out, not) {
			t.Errorf("%q is recorded:\n%s", not, out)
		}
	}
	var got []string
	for _, d := range all.Activity {
		if known := d.Source != ""; known != (d.Event == "meeting.opened" || d.Event == "remove-participant" || d.Kind == "security" && d.Event != "relay") {
			t.Errorf("where from: %+v", d)
		}
		if d.At.IsZero() || d.ID == "" || d.Room != "" && d.Room != m.Room || d.Source != "" && d.Source != "localhost" {
			t.Errorf("%+v", d)
		}
		got = append(got, strings.TrimRight(fmt.Sprintf("%s %s %s: %s, %s %s x%d", d.Kind, d.Event, d.Outcome, d.Reason, d.Actor, d.Object, d.Times), " "))
	}
	build := strings.Fields(must.Get(lab.RunCombined(t, "version"))(t))
	version := build[1]
	if len(build) > 4 && strings.HasSuffix(version, "-dev") {
		version += "+" + strings.Replace(build[4], "+", ".dirty", 1)
	}
	want := []string{
		"admin server.started done: ,  " + version + " x1",
		"meeting meeting.opened done: machine,   x1",
		"meeting meeting.started done: ,   x1",
		"meeting participant.joined done: , " + ann + " " + ann + " x1",
		"meeting participant.joined done: , " + ben + " " + ben + " x1",
		"meeting participant.moderated done: mute, " + ann + " " + ben + " x1",
		"meeting participant.left done: removed, " + ben + " " + ben + " x1",
		"admin remove-participant done: , admin-token " + ben + " x1",
		"meeting participant.left done: leave, " + ann + " " + ann + " x1",
		"meeting meeting.ended done: ,   x1",
		"security call refused: /api/v1/meetings: Unauthorized,   x1",
		"security join refused: unauthorized,   x1",
		"security administer refused: without the admin token,   x1",
		"security relay refused: wrong password,   x1",
		"admin server.stopped done: ,  " + version + " x1",
		"security join refused: unauthorized,   x4", // the rest of that minute
		"admin server.started done: ,  " + version + " x1",
	}
	slices.Sort(want) // events of different components arrive in any order
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if exit, out, problem := r.RunCtl(t, "activity", "--kind", "security", "--since", "1h"); exit != 0 || !strings.Contains(out, "without the admin token") || strings.Contains(out, "meeting.opened") {
		t.Errorf("%d %s %s", exit, out, problem)
	}
}

// allocateWithWrongPassword requests a TURN allocation, which must be refused.
func allocateWithWrongPassword(t *testing.T, at string) {
	t.Helper()
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c, err := pion.NewClient(&pion.ClientConfig{
		TURNServerAddr: at, STUNServerAddr: at, Conn: conn, Username: "4102444800:eve", Password: "guessed",
		RTO:           20 * time.Second, // a request that is sent again is refused again
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Listen(); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Allocate(); err == nil {
		t.Fatal("a wrong password is taken")
	}
}
