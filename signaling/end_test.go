package signaling

import (
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// C10: ending a meeting disconnects everybody, and the next one starts afresh.
func TestEndMeeting(t *testing.T) {
	w := newWorld(t, nil)
	host, cohost, guest := w.member("Host", true), w.member("Cohost", false), w.member("Guest", false)
	guest.refused(wire.Forbidden, &wire.EndMeeting{})
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionMakeHost, Participant: cohost.join.Participant})
	cohostPass := see[*wire.RoleChanged](cohost).Pass
	must[*wire.BreakoutOpenOK](host, &wire.BreakoutOpen{Rooms: []wire.BreakoutPlan{{Name: "A", Participants: []string{guest.join.Participant}}}})
	must[*wire.ChatOK](host, &wire.Chat{Text: "of this meeting only"})
	host.setDoor(true, false)
	waiting, _ := w.knock("Waiting")
	see[*wire.Lobby](waiting)

	// A reference that outlasts the sessions, as a recorder's does, must not let anybody into the old meeting.
	old, refusal := w.svc.open(t.Context(), host.join.Room)
	if refusal != nil {
		t.Fatal(refusal)
	}
	must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
	for _, c := range []*client{host, cohost, guest} {
		if e := see[*wire.Removed](c); e.Reason != wire.RemovedEnded {
			t.Errorf("removed: %+v", e)
		}
	}
	if e := see[*wire.Lobby](waiting); e.State != wire.LobbyEnded {
		t.Errorf("lobby: %+v", e)
	}
	w.connect().refused(wire.Unavailable, &wire.Join{Version: 1, Token: w.joinToken(true), Name: "Early"})
	w.svc.exit(old)

	for _, pass := range []string{cohostPass, guest.join.Pass} {
		w.connect().refused(wire.InLobby, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Back", Pass: pass})
	}
	next := w.member("Host", true)
	if lines := must[*wire.HistoryOK](next, &wire.History{}).Lines; len(lines) != 0 || len(next.join.Roster) != 1 || len(next.join.Breakouts.Rooms) != 0 {
		t.Errorf("the next meeting starts with %+v and chat %+v", next.join, lines)
	}
}

func TestTakeoverFinishesAnEndThatWaitsForTheDatabase(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		r := p.svc.room(p.room)
		if refusal := r.admission.removals.recordEnd(t.Context(), roomgate.NoOperation); refusal != nil {
			t.Fatal(refusal)
		}
		r.admission.access.endMeeting(t.Context(), roomgate.NoOperation)
		p.failOver(p.replicate())
		synctest.Wait()
		p.connect().wantDismissal(ann.resumption(0), wire.Removed{Reason: wire.RemovedEnded})
	})
}

func TestEndMeetingReleasesTheConnector(t *testing.T) {
	withConnector(t, func(w *world, host *client, c *stubConnector) {
		host.admitConnector()
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
		synctest.Wait()
		if rooms := w.svc.Rooms(); len(rooms) != 0 || !c.closed {
			w.t.Errorf("rooms %+v, connector %+v", rooms, c)
		}
	})
}
