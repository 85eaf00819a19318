package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/membership"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOnlyModeratorsSubstituteForTheHost(t *testing.T) {
	rules := ownerRules{room: &room{}, ownership: ownership{account: "gone", members: membership.Members{"ann": membership.Moderator, "bo": membership.Member}}}
	join := func(account, tokenID string, role wire.Role) *Session {
		sess := &Session{principal: Principal{Account: account, ID: tokenID, Role: role, pass: Pass{ID: "v_1"}}}
		rules.room.seated = append(rules.room.seated, sess)
		return sess
	}
	moderator := join("ann", "j_1", wire.RoleParticipant)
	join("ann", credential.OAuthPrefix+"2", wire.RoleParticipant)
	join("bo", "j_3", wire.RoleParticipant)
	join("", "j_4", wire.RoleParticipant)
	if got := rules.listSubstituteHosts(); !slices.Equal(got, []*Session{moderator}) {
		t.Errorf("%d substitutes, want only the moderator in person", len(got))
	}
	join("bo", "j_5", wire.RoleHost)
	if got := rules.listSubstituteHosts(); len(got) != 0 {
		t.Errorf("%d substitutes beside a host", len(got))
	}
}
