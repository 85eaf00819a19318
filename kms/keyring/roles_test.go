package keyring_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var dropRoles = keyring.Domain.Query(`UPDATE kr_member SET role = 'participant'`)

// While a moderator is suspended, a bot's role does not prevent the election of an acting moderator.
func TestParticipantCannotLeaveOnlyABotAsModerator(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, bot := start(t, e.Fresh(t), nil), t.Context(), user("b_creator")
		space := r.space(bot, wire.NewResource{AuthIDs: []string{"bob"}, ModeratorIDs: []string{"alice", "carol"}})
		must.Succeed(t, keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}.SuspendAccount(ctx, "carol@"+host))
		alice := space.Authorizations[slices.IndexFunc(space.Authorizations, func(a wire.Authorization) bool { return a.AuthID == "alice" })]
		if _, _, err := r.Deauthorize(ctx, user("bob"), alice.URI); !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
			t.Errorf("got %v; members: %v", err, must.Get(keyring.Roster{Keyring: r.Keyring}.ListMembers(ctx, space.URI))(t))
		}
	})
}

func TestResourcesWithoutAModeratorGetOne(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice := start(t, e.Fresh(t), nil), t.Context(), user("alice")
		space, recording := r.space(alice, wire.NewResource{}), r.space(alice, wire.NewResource{Moderated: true})
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, recording.URI, wire.MarkRecording))
		must.Succeed(t, r.store.Update(ctx, func(tx *store.Tx) error { // as version 1.2.0 has left the space
			_, err := tx.Exec(dropRoles)
			return err
		}))
		roster := keyring.Roster{Keyring: r.Keyring, Actor: "succession"}
		for range 2 {
			must.Succeed(t, roster.AppointMissingModerators(ctx))
		}
		for uri, role := range map[wire.URI]wire.Role{space.URI: wire.Moderator, recording.URI: wire.Participant} {
			if got := must.Get(roster.ListMembers(ctx, uri))(t); !slices.Equal(got, []keyring.RosterEntry{{Account: "alice@" + host, Role: role}}) {
				t.Errorf("want a %s: %v", role, got)
			}
		}
		if count := r.count("member.role", audit.Done, "alice@"+host); count != 1 {
			t.Errorf("%d audit records", count)
		}
	})
}
