package accesstest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// maxAbsence keeps an offline client within the resume window. TestAdmissionModel in package signaling has
// longer absences, and partitions.
const maxAbsence = 5 * time.Second

// ruledClient is the client of a ruledSession.
type ruledClient struct {
	room *ruledRoom
	user *roomUser
	roomSocket
	requestID    int
	offlineSince time.Time // zero while it is connected
	excluded     bool      // the model has ended its session
}

func (run *ownersRun) listClients() (clients []*ruledClient) {
	for _, r := range run.rooms {
		for _, s := range r.sessions {
			clients = append(clients, s.ruledClient)
		}
	}
	return clients
}

func (run *ownersRun) disconnect(c *ruledClient) {
	if _ = c.conn.CloseNow(); c.offlineSince.IsZero() {
		c.offlineSince, run.offline = time.Now(), append(run.offline, c)
	}
}

// dropClients takes a third of the clients offline.
func (run *ownersRun) dropClients() string {
	for _, c := range run.listClients() {
		if run.random.IntN(3) == 0 {
			run.disconnect(c)
		}
	}
	return "dropped"
}

// dropSome takes half of a user's clients offline, so that they miss what happens to the user next.
func (run *ownersRun) dropSome(u *roomUser) {
	for _, c := range run.listClients() {
		if c.user == u && run.random.IntN(2) == 0 {
			run.disconnect(c)
		}
	}
}

// restartNode crashes the node through which no room is managed.
func (run *ownersRun) restartNode() string {
	if run.outcomes["restarted"] >= 3 {
		return "skipped"
	}
	run.recoverClients(true)
	for _, c := range run.listClients() {
		run.disconnect(c)
	}
	must.Succeed(run.t, run.last.Kill(), run.last.Start(must.Context(run.t)), lab.WaitForServices(must.Context(run.t), run.last))
	run.recoverClients(true)
	return "restarted"
}

// attempt sends the first request of a new connection until its answer is not temporary.
func (run *ownersRun) attempt(id int, fields string) (s roomSocket, reply string) {
	t := run.t
	must.Eventually(t, func() error {
		options := &websocket.DialOptions{HTTPClient: run.nodes[id%len(run.nodes)].HTTP, Subprotocols: []string{wire.Subprotocol}}
		conn, _, err := websocket.Dial(must.Context(t), run.url+"/ws", options)
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = conn.CloseNow() })
		conn.SetReadLimit(1 << 20)
		err = conn.Write(must.Context(t), websocket.MessageText, fmt.Appendf(nil, `{"id":%d,"version":1,%s}`, id, fields))
		_, frame, readErr := conn.Read(must.Context(t))
		if s, reply = (roomSocket{t: t, conn: conn}), string(frame); strings.Contains(reply, `"code":"unavailable"`) {
			err = errors.New(reply)
		}
		if err = errors.Join(err, readErr); err != nil {
			_ = conn.CloseNow()
		}
		return err
	})
	return s, reply
}

func (run *ownersRun) recoverClients(all bool) {
	run.offline = slices.DeleteFunc(run.offline, func(c *ruledClient) bool {
		due := run.random.IntN(3) == 0 || all || time.Since(c.offlineSince) > maxAbsence
		if due {
			run.recoverClient(c)
		}
		return due
	})
}

// recoverClient resumes, or else rejoins. Exactly the clients that the model has kept must get back in.
func (run *ownersRun) recoverClient(c *ruledClient) {
	t := run.t
	c.requestID += 2
	c.offlineSince = time.Time{}
	resume := fmt.Sprintf(`"type":"resume","session":%q,"resumeToken":%q,"lastSeq":0`, c.Session, c.ResumeToken)
	s, reply := run.attempt(c.requestID, resume)
	switch resumed := strings.Contains(reply, "resume.ok"); {
	case resumed && c.excluded:
		s.expect("removed", "")
		run.outcomes["dismissed"]++
	case resumed:
		if _, late := run.attempt(c.requestID-1, resume); !strings.Contains(late, string(wire.Conflict)) {
			t.Fatalf("an abandoned resume got %s", late)
		}
		s.request(c.requestID+1, "history", "")
		c.conn = s.conn
		s.watchRemoval()
		run.outcomes["resumed"]++
		return
	}
	user := c.user
	if c.excluded { // as a browser that was signed out
		user = run.guest
	}
	var token wire.TokenReply
	must.Eventually(t, func() error {
		status, body := user.api.send(http.MethodPost, "/meetings/"+c.room.id+"/token", "{}")
		if c.excluded && status == http.StatusGone || json.Unmarshal([]byte(body), &token) == nil && token.Token != "" {
			return nil
		}
		return fmt.Errorf("the token of %s, excluded %t: %d %s", user.name, c.excluded, status, body)
	})
	if token.Token == "" {
		return
	}
	rejoin := fmt.Sprintf(`"type":"join","name":"Ann","rejoin":true,"token":%q,"pass":%q`, token.Token, c.Pass)
	if !c.excluded {
		run.attempt(1, rejoin) // whose reply is lost
	}
	s, reply = run.attempt(1, rejoin)
	final := slices.ContainsFunc([]wire.Code{wire.ParticipantRemoved, wire.MeetingEnded, wire.RoomClosed}, func(code wire.Code) bool {
		return strings.Contains(reply, fmt.Sprintf(`"code":%q`, code))
	})
	if final != c.excluded || !final && !strings.Contains(reply, "join.ok") {
		t.Fatalf("the rejoin of %s, excluded %t, got %s", c.user.name, c.excluded, reply)
	}
	if !final {
		must.Succeed(t, json.Unmarshal([]byte(reply), &s.JoinOK))
		c.roomSocket = s
		s.watchRemoval()
		run.outcomes["rejoined"]++
	}
}
