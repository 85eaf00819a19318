package signaling

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// setDoor has a host say who may come in.
func (c *client) setDoor(lobby, locked bool) {
	c.w.t.Helper()
	must[*wire.SetDoorOK](c, &wire.SetDoor{Door: wire.Door{Lobby: lobby, Locked: locked}})
}

// knock waits in the lobby.
func (w *world) knock(name string) (c *client, id string) {
	w.t.Helper()
	return w.connect().knock(name)
}

func (c *client) knock(name string) (_ *client, id string) {
	w := c.w
	w.t.Helper()
	c.refused(wire.InLobby, &wire.Join{Version: 1, Token: w.joinToken(false), Name: name})
	id = must[*wire.KnockOK](c, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: name}).Knock
	return c, id
}

// enter joins with a pass, on the same connection or another.
func (c *client) enter(pass string) *wire.JoinOK {
	c.w.t.Helper()
	c.seq = 0 // the session counts anew
	c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: c.w.joinToken(false), Name: "x", Pass: pass})
	return c.join
}

// A7, C10: who knocks sees nothing but how the knock fares; a host lets them in one by one or all at once, or sends them away.
func TestLobby(t *testing.T) {
	w := newWorld(t, nil)
	host, guest := w.member("Host", true), w.member("Guest", false)
	if host.join.Door.Lobby || host.join.Pass == "" {
		t.Errorf("join.ok %+v", host.join)
	}
	guest.refused(wire.Forbidden, &wire.SetDoor{Door: wire.Door{Lobby: true}})
	host.setDoor(true, false)
	for _, c := range []*client{host, guest} {
		if e := see[*wire.DoorChanged](c); !e.Door.Lobby || e.Door.Locked || e.By != host.join.Participant {
			t.Errorf("door %+v", e)
		}
	}

	ann, annKnocks := w.knock("Ann")
	if diff := cmp.Diff(&wire.Lobby{State: wire.LobbyWaiting, Hosted: true}, see[*wire.Lobby](ann)); diff != "" {
		t.Errorf("lobby (-want +got):\n%s", diff)
	}
	if k := see[*wire.Knocked](host).Knocker; k.Knock != annKnocks || k.Name != "Ann" || k.Since == 0 {
		t.Errorf("knocked %+v", k)
	}
	unseen[*wire.Knocked](guest)
	must[*wire.PingOK](ann, &wire.Ping{})
	ann.refused(wire.BadRequest, &wire.Chat{Text: "let me in"})
	ann.refused(wire.Conflict, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "Ann"})
	must[*wire.ChatOK](host, &wire.Chat{Text: "nobody outside reads this"})
	if ann.drain(); len(ann.events) != 0 {
		t.Errorf("who waits is told %+v", ann.events)
	}

	bo, boKnocks := w.knock("Bo")
	cy, _ := w.knock("Cy")
	dee, _ := w.knock("Dee")
	if second := w.member("Second", true); len(second.join.Knocks) != 4 || second.join.Knocks[1].Name != "Bo" {
		t.Errorf("a host who comes finds %+v", second.join.Knocks)
	}
	if guest = w.member2(guest.join.Pass); len(guest.join.Knocks) != 0 {
		t.Errorf("who is no host finds %+v", guest.join.Knocks)
	}
	guest.refused(wire.Forbidden, &wire.Admit{})

	host.id++ // Go's encoder would omit the empty list
	host.link.Receive(t.Context(), fmt.Appendf(nil, `{"type":"admit","id":%d,"knocks":[]}`, host.id))
	host.drain()
	if f, ok := host.replies[host.id].(*wire.Failure); !ok || f.Error.Message != "knocks is empty" {
		t.Fatalf("an empty list: %+v", host.replies[host.id])
	}

	// One is sent away, one let in.
	must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{boKnocks}, Refuse: true})
	if s := see[*wire.Lobby](bo); s.State != wire.LobbyWaiting {
		t.Errorf("lobby %+v", s)
	}
	if s := see[*wire.Lobby](bo); s.State != wire.LobbyRefused || s.Pass != "" || bo.closing == nil || bo.closing.Code != wire.CloseRemoved {
		t.Errorf("lobby %+v, closing %+v", s, bo.closing)
	}
	if ok := must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{annKnocks, boKnocks}}); len(ok.Missing) != 1 || ok.Missing[0] != boKnocks {
		t.Errorf("missing %v", ok.Missing)
	}
	if e := see[*wire.KnockOver](host); e.Knock != boKnocks || e.State != wire.LobbyRefused || e.By != host.join.Participant {
		t.Errorf("knockOver %+v", e)
	}
	in := see[*wire.Lobby](ann)
	if in.State != wire.LobbyAdmitted || in.Pass == "" {
		t.Fatalf("lobby %+v", in)
	}
	if ok := ann.enter(in.Pass); len(ok.Roster) != 4 || ok.Role != wire.RoleParticipant {
		t.Errorf("join.ok %+v", ok)
	}

	// One gives up, and the rest come in together.
	cy.disconnect()
	if e := see[*wire.KnockOver](host); e.State != wire.LobbyAdmitted {
		t.Errorf("knockOver %+v", e)
	}
	if e := see[*wire.KnockOver](host); e.State != wire.LobbyGone {
		t.Errorf("knockOver %+v", e)
	}
	must[*wire.AdmitOK](host, &wire.Admit{})
	see[*wire.Lobby](dee)
	dee.enter(see[*wire.Lobby](dee).Pass)
}

// member2 comes back by a pass.
func (w *world) member2(pass string) *client {
	w.t.Helper()
	c := w.connect()
	c.enter(pass)
	return c
}

// C10: a lock keeps everybody out who was not in before, and hosts not at all. Giving the lobby up lets in who waits.
func TestLock(t *testing.T) {
	w := newWorld(t, nil)
	host, guest := w.member("Host", true), w.member("Guest", false)
	host.setDoor(true, false)
	waiting, _ := w.knock("Ann")
	host.setDoor(true, true)
	c := w.connect()
	c.refused(wire.RoomLocked, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "x"})
	c.refused(wire.RoomLocked, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "x"})
	w.member("Second", true)
	must[*wire.LeaveOK](guest, &wire.Leave{})
	w.member2(guest.join.Pass)
	host.setDoor(false, false)
	see[*wire.Lobby](waiting)
	if e := see[*wire.Lobby](waiting); e.State != wire.LobbyAdmitted {
		t.Errorf("lobby %+v", e)
	}
	c.refused(wire.Conflict, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "x"})
	w.member("Anybody", false)
}

// C10: the policy is kept while nobody is in the room; who waits learns that a host has come, or gone.
func TestLobbyWithoutHost(t *testing.T) {
	w := newWorld(t, nil)
	m, err := w.svc.OpenMeeting(t.Context(), Caller{Loopback: true}, wire.MeetingRequest{Lobby: true, Unguarded: true})
	if err != nil {
		t.Fatal(err)
	}
	w.room, w.host = m.Room, m.HostToken
	ann, _ := w.knock("Ann")
	if e := see[*wire.Lobby](ann); e.Hosted {
		t.Errorf("lobby %+v", e)
	}
	host := w.member("Host", true)
	if e := see[*wire.Lobby](ann); !e.Hosted || len(host.join.Knocks) != 1 || !host.join.Door.Lobby {
		t.Errorf("lobby %+v, join.ok %+v", e, host.join)
	}
	must[*wire.LeaveOK](host, &wire.Leave{})
	if e := see[*wire.Lobby](ann); e.Hosted {
		t.Errorf("lobby %+v", e)
	}
	if err := w.svc.CloseRoom(t.Context(), w.room); err != nil {
		t.Fatal(err)
	}
	if e := see[*wire.Lobby](ann); e.State != wire.LobbyClosed || ann.closing == nil {
		t.Errorf("lobby %+v, closing %+v", e, ann.closing)
	}
}

// A pass brings back who was there, as what they were, until a host removes them.
func TestPass(t *testing.T) {
	w := newWorld(t, nil)
	host, guest := w.member("Host", true), w.member("Guest", false)
	host.setDoor(true, false)
	again := w.member2(guest.join.Pass)
	if again.join.Role != wire.RoleParticipant || again.join.Pass == guest.join.Pass {
		t.Errorf("join.ok %+v", again.join)
	}
	if host = w.member2(host.join.Pass); host.join.Role != wire.RoleHost {
		t.Errorf("a host came back as %s", host.join.Role)
	}
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionRemove, Participant: again.join.Participant})
	for _, pass := range []string{guest.join.Pass, again.join.Pass, "st1.x.y", w.host} {
		w.connect().refused(wire.InLobby, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "x", Pass: pass})
	}
	other, err := w.svc.OpenMeeting(t.Context(), Caller{Loopback: true}, wire.MeetingRequest{Lobby: true})
	if err != nil {
		t.Fatal(err)
	}
	w.room = other.Room
	w.connect().refused(wire.InLobby, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "x", Pass: host.join.Pass})
}

// Nobody gets past the lobby by publishing a stream with a join token.
func TestLobbyAndStreams(t *testing.T) {
	w := newWorld(t, nil)
	w.member("Host", true).setDoor(true, false)
	with := func(token string) func(*StreamRequest) {
		return func(r *StreamRequest) { r.Caller = Caller{Bearer: token} }
	}
	if _, err := w.stream(sfu.SendOnly, with(w.joinToken(false))); code(err) != wire.InLobby {
		t.Errorf("with a join token: %v", err)
	}
	if _, err := w.stream(sfu.SendOnly, with(w.host)); err != nil {
		t.Errorf("with a host token: %v", err)
	}
}

func TestLobbyLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.WaitingLinks, c.Participants = 2, 5 })
		host := w.member("Host", true)
		host.setDoor(true, false)
		ann, _ := w.knock("Ann")
		for range 9 { // those who wait do not count as connections of which nothing is known
			w.knock("x")
		}
		full := w.connect()
		full.refused(wire.RoomFull, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "x"})
		for i := range 10 { // one address does not fill the lobby for all others
			w.connectFrom("198.18.1." + strconv.Itoa(i) + ":1").knock("y")
		}
		late := w.connectFrom("198.18.2.1:1")
		late.refused(wire.RoomFull, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "x"})
		late.disconnect()
		full.refused(wire.BadRequest, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "\u202e"})
		full.refused(wire.TooLarge, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: strings.Repeat("x", 65)})
		full.refused(wire.UnsupportedVersion, &wire.Knock{Version: 2, Token: w.joinToken(false), Name: "x"})
		full.refused(wire.Unauthorized, &wire.Knock{Version: 1, Token: w.host, Name: "x"})
		time.Sleep(time.Hour)
		if ann.drain(); ann.closing != nil {
			t.Errorf("who waits for long is cut: %+v", ann.closing)
		}
		must[*wire.AdmitOK](host, &wire.Admit{})
		time.Sleep(15*time.Second + time.Millisecond)
		synctest.Wait()
		if ann.drain(); ann.closing == nil || ann.closing.Code != wire.CloseViolation {
			t.Errorf("who is let in and does not come: %+v", ann.closing)
		}
	})
}
