package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/membership"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestColleaguesSurviveACheckpoint(t *testing.T) {
	newWaitingRoom := func() *room {
		r := newRoom(&Service{cfg: Config{Rooms: NewRooms(nil, nil)}}, "room")
		r.admission.guard.origin.organization = "example.org"
		for _, knock := range []string{"guest", "colleague", "bot", "outsider"} {
			r.lobby.queue.Add(lobby.Entry{Knocker: wire.Knocker{Knock: knock}}, 400)
		}
		return r
	}
	before, after := newWaitingRoom(), newWaitingRoom()
	before.admission.policy.Colleagues = wire.ColleaguesAdmit
	accounts := map[string][2]string{"colleague": {"u_1", "example.org"}, "bot": {"b_2", "example.org"}, "outsider": {"u_3", "example.net"}}
	before.lobby.queue.Visit(func(knock string, e *lobby.Entry) {
		e.Account, e.Domain, e.Colleague = accounts[knock][0], accounts[knock][1], knock == "colleague"
	})
	captureFields(before).restore(after)
	restored := after.admission.getColleagueRules()
	if got := restored.listWaiting(); len(got) != 4 || !slices.Equal(got, before.admission.getColleagueRules().listWaiting()) || !restored.admits("u_1", "example.org") {
		t.Errorf("restored %+v with the policy %+v", got, after.admission.policy)
	}
}

func TestBotOfASpaceWaitsInTheLobby(t *testing.T) {
	r := newRoom(&Service{cfg: Config{Rooms: NewRooms(nil, nil)}}, "room")
	r.admission.owner.ownership = ownership{space: "space", members: membership.Members{"u_1": membership.Member, "b_2": membership.Member, "b_3": membership.Moderator}}
	r.admission.owner.restrictPolicy()
	for account, want := range map[string]bool{"u_1": true, "b_2": false, "b_3": false} {
		if got := r.admission.getColleagueRules().admits(account, "example.org"); got != want {
			t.Errorf("%s skips the lobby: %t, want %t", account, got, want)
		}
	}
}
