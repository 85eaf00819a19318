package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/internal/chat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// readLastBreakouts returns the latest state that a client has received.
func readLastBreakouts(c *client) wire.BreakoutState {
	events := eventsOf[*wire.Breakouts](c)
	return events[len(events)-1].Breakouts
}

func TestAParticipantKnowsItsBreakoutFromTheMainRoom(t *testing.T) {
	w := newWorld(t, nil)
	host, ada, bo := w.member("Host", true), w.member("Ada", false), w.member("Bo", false)
	must[*wire.BreakoutOpenOK](host, plan(0, []*client{ada}, []*client{bo}))
	host.forget()
	wantAssigned := func(c *client, want string) {
		t.Helper()
		if got := readLastBreakouts(c); got.Assigned != want || len(got.Main) > 0 {
			t.Errorf("%+v, want the assignment %q", got, want)
		}
	}
	must[*wire.BreakoutMoveOK](ada, &wire.BreakoutMove{})
	wantAssigned(ada, "b1")
	wantAssigned(bo, "b2")
	if joined := see[*wire.Joined](host); !joined.Moved {
		t.Errorf("a move is reported as %+v", joined)
	}

	for _, action := range []wire.Action{wire.ActionMakeHost, wire.ActionMakeParticipant} {
		must[*wire.ModerateOK](host, &wire.Moderate{Action: action, Participant: ada.join.Participant})
	}
	wantAssigned(ada, "b1")
	must[*wire.BreakoutMoveOK](ada, &wire.BreakoutMove{Room: "b1"})

	must[*wire.BreakoutMoveOK](host, &wire.BreakoutMove{Participant: ada.join.Participant})
	wantAssigned(ada, "")
	ada.refused(wire.Forbidden, &wire.BreakoutMove{Room: "b1"})
}

func TestAHostFollowsAndModeratesOtherRooms(t *testing.T) {
	w := newWorld(t, nil)
	host, ada, bo := w.member("Host", true), w.member("Ada", false, mic), w.member("Bo", false)
	must[*wire.BreakoutOpenOK](host, plan(0, []*client{ada}, []*client{host}))
	if got := readLastBreakouts(host); len(got.Main) != 1 || got.Main[0].Name != "Bo" || !got.Rooms[0].Members[0].Unmuted {
		t.Errorf("%+v", got)
	}
	host.forget()

	must[*wire.HandOK](ada, &wire.Hand{Raised: true})
	if e := see[*wire.BreakoutMemberChanged](host); e.Room != "b1" || e.Member.Hand == 0 {
		t.Errorf("a raised hand: %+v", e)
	}
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionMute, Participant: ada.join.Participant})
	if e := see[*wire.BreakoutMemberChanged](host); e.Member.Unmuted || !see[*wire.TrackMuted](ada).Muted {
		t.Errorf("after muting: %+v", e)
	}
	late := w.member("Cy", false)
	if e := see[*wire.BreakoutMemberChanged](host); e.Room != mainRoom || e.Member.Participant != late.join.Participant || e.Left {
		t.Errorf("a latecomer: %+v", e)
	}
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionRemove, Participant: late.join.Participant})
	if e := see[*wire.BreakoutMemberChanged](host); e.Member.Participant != late.join.Participant || !e.Left || !e.Removed {
		t.Errorf("a removal: %+v", e)
	}
	must[*wire.LeaveOK](ada, &wire.Leave{})
	if e := see[*wire.BreakoutMemberChanged](host); e.Member.Participant != ada.join.Participant || !e.Left || e.Removed {
		t.Errorf("a departure: %+v", e)
	}
	unseen[*wire.BreakoutMemberChanged](bo)
}

func TestClosingBreakoutsDeletesTheirChat(t *testing.T) {
	w := newWorld(t, nil)
	host := w.member("Host", true)
	host.write("in the main room")
	must[*wire.BreakoutOpenOK](host, plan(0, []*client{host}))
	host.write("in a breakout")
	must[*wire.ChatOK](host, &wire.Chat{Text: "to all rooms", Everywhere: true})
	must[*wire.BreakoutCloseOK](host, &wire.BreakoutClose{})
	r := w.svc.room(host.join.Room)
	r.mu.Lock()
	defer r.mu.Unlock()
	var kept []string
	r.chat.log.Visit(func(_ string, m *chat.Message) { kept = append(kept, m.Text) })
	if want := []string{"in the main room", "to all rooms"}; !slices.Equal(kept, want) {
		t.Errorf("the server keeps %q, want %q", kept, want)
	}
}
