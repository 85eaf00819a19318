package keyring_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// ownersByName says that NAME owns b_NAME, and does not know the owner of b_unknown.
type ownersByName struct{}

func (ownersByName) RefreshOwners(context.Context, []string) {}

func (ownersByName) FindOwner(bot string) (string, error) {
	if strings.HasPrefix(bot, "b_unknown") {
		return "", errors.New("no answer")
	}
	return strings.TrimPrefix(bot, "b_"), nil
}

func TestStrandedBotsAreRemoved(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bot := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("b_bob")
		roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}
		strand := func(creator, remover wire.Caller, others ...string) wire.Resource { // without BotOwners, as version 1.2.0 did
			space := r.space(creator, wire.NewResource{AuthIDs: append(others, "bob")})
			i := slices.IndexFunc(space.Authorizations, func(a wire.Authorization) bool { return a.AuthID == "bob" })
			_, _, err := r.Deauthorize(ctx, remover, space.Authorizations[i].URI)
			must.Succeed(t, err)
			return space
		}
		invited, created := strand(alice, alice, "b_bob", "b_outsider"), strand(bot, alice, "alice")
		left, addedLater, returned := strand(bot, user("bob"), "alice"), strand(alice, alice), strand(alice, alice, "b_bob")
		must.Get(r.Authorize(ctx, alice, addedLater.URI, []string{"b_bob"}, wire.Participant))(t)
		must.Get(r.Authorize(ctx, alice, returned.URI, []string{"bob"}, wire.Participant))(t)
		before := must.Get(r.Resource(ctx, bot, invited.URI, wire.URI{}))(t).Current

		r.BotOwners = ownersByName{}
		must.Succeed(t, roster.SuspendAccount(ctx, "bob@"+host), roster.RemoveStrandedBots(ctx))
		for _, space := range []wire.Resource{invited, created} {
			r.refused(wire.StatusForbidden, bot, space.Current)
		}
		for _, space := range []wire.Resource{left, addedLater, returned} {
			r.key(bot, space.Current)
		}
		if must.Get(r.Resource(ctx, user("b_outsider"), invited.URI, wire.URI{}))(t).Current == before {
			t.Error("the removed bot has the current key")
		}
		r.whole(ctx)
	})
}

func TestBotsLeaveWithTheirOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice := start(t, e.Fresh(t), nil), t.Context(), user("alice")
		r.BotOwners = ownersByName{}
		roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}
		removeBob := func(actor wire.Caller, space wire.Resource) error {
			i := slices.IndexFunc(space.Authorizations, func(a wire.Authorization) bool { return a.AuthID == "bob" })
			_, _, err := r.Deauthorize(ctx, actor, space.Authorizations[i].URI)
			return err
		}
		whileSuspended := func(space wire.Resource, accounts ...string) error {
			for _, account := range accounts {
				must.Succeed(t, roster.SuspendAccount(ctx, account+"@"+host))
			}
			err := removeBob(alice, space)
			for _, account := range accounts {
				must.Succeed(t, roster.ResumeAccount(ctx, account+"@"+host))
			}
			return err
		}
		for way, remove := range map[string]func(wire.Resource) error{
			"removed":        func(space wire.Resource) error { return removeBob(alice, space) },
			"left":           func(space wire.Resource) error { return removeBob(user("bob"), space) },
			"bot denied":     func(space wire.Resource) error { return whileSuspended(space, "b_bob") },
			"owner disabled": func(space wire.Resource) error { return whileSuspended(space, "bob", "b_bob") },
			"left the group": func(space wire.Resource) error {
				return keyring.FollowedGroups{Keyring: r.Keyring, Actor: "directory-group"}.UpdateMembers(ctx, space.URI.ID.String(),
					func(_ *store.Tx, change func(add, remove []string) ([]string, error)) error {
						_, err := change(nil, []string{"bob@" + host})
						return err
					})
			},
		} {
			t.Log(way)
			space := r.space(alice, wire.NewResource{AuthIDs: []string{"bob", "b_bob", "b_alice", "b_outsider"}})
			r.key(user("b_bob"), space.Current)
			must.Succeed(t, remove(space))
			current := must.Get(r.Resource(ctx, alice, space.URI, wire.URI{}))(t).Current
			r.refused(wire.StatusForbidden, user("b_bob"), space.Current)
			r.refused(wire.StatusForbidden, user("b_bob"), current)
			r.key(user("b_alice"), current)
			r.key(user("b_outsider"), current)
			must.Get(r.Authorize(ctx, alice, space.URI, []string{"b_bob"}, wire.Participant))(t)
			r.key(user("b_bob"), current)
		}

		// The bot that created a space stays only while no person moderates it.
		alone := r.space(user("b_bob"), wire.NewResource{AuthIDs: []string{"alice", "bob"}})
		if got := status(t, removeBob(alice, alone)); got != wire.StatusForbidden {
			t.Errorf("a participant removes the owner of the only moderator: status %d", got)
		}
		r.key(user("bob"), alone.Current)
		must.Succeed(t, removeBob(user("bob"), alone), roster.RemoveStrandedBots(ctx))
		r.key(user("b_bob"), alone.Current)
		shared := r.space(user("b_bob"), wire.NewResource{AuthIDs: []string{"bob"}, ModeratorIDs: []string{"alice"}})
		must.Succeed(t, removeBob(alice, shared))
		r.refused(wire.StatusForbidden, user("b_bob"), shared.Current)

		unknown := r.space(alice, wire.NewResource{AuthIDs: []string{"bob", "b_unknown"}})
		if got := status(t, removeBob(alice, unknown)); got != wire.StatusUnavailable {
			t.Errorf("with a bot whose owner is unknown: status %d", got)
		}
		r.key(user("bob"), unknown.Current)
		r.whole(ctx)
	})
}
