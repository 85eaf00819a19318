package spaces_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRemovalRevokesTickets(t *testing.T) {
	each(t, func(f fixture) {
		ctx, listings := f.Context(), spaces.Listings{Spaces: f.Spaces}
		f.expect(f.Spaces.SetTitle(ctx, alice, group, wire.Replacement{Epoch: 1, Content: &content}), "")
		f.expect(listings.Join(ctx, carol, group, ""), wire.CodeNotFound)
		f.expect(listings.SetListed(ctx, bob, group, true), wire.CodeForbidden)
		f.expect(listings.SetListed(ctx, alice, group, true), "")
		challenge := must.Get(listings.Get(ctx, carol, group))(f).Challenge
		f.expect(listings.Join(ctx, "b_echo@example.org", group, challenge), wire.CodeForbidden)
		f.expect(listings.Join(ctx, "u_dave@example.net", group, challenge), wire.CodeNotFound)
		for range 2 {
			f.expect(listings.Join(ctx, carol, group, challenge), "")
		}
		if got := must.Get(f.Spaces.Get(ctx, carol, group))(f); got.Members != 3 || got.Sequence != 1 || got.Role != wire.Participant {
			f.Errorf("after joining twice: %+v", got)
		}
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Remove: []string{carol}}), "")
		f.expect(listings.Join(ctx, carol, group, challenge), wire.CodeStaleEpoch)
	})
}

func TestOpenSpaceKeepsAModerator(t *testing.T) {
	each(t, func(f fixture) {
		ctx, id, listings, leavers := f.Context(), "1a"+group[2:], spaces.Listings{Spaces: f.Spaces}, spaces.Leavers{Spaces: f.Spaces}
		must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: id, Kind: wire.Group, Title: &content, Members: participants("b_echo@example.org", bob, carol)}))(f)
		remove := func(actor, account string) error {
			return f.Members.Change(ctx, actor, id, wire.MemberChange{Remove: []string{account}})
		}
		f.expect(listings.SetListed(ctx, alice, id, true), "")
		f.expect(remove(bob, alice), wire.CodeForbidden)
		f.expect(leavers.SuspendAccount(ctx, alice), "")
		f.expect(remove(bob, alice), wire.CodeForbidden) // by the acting moderator
		f.expect(remove(carol, alice), wire.CodeForbidden)
		f.expect(remove(carol, bob), wire.CodeForbidden)
		f.expect(leavers.ResumeAccount(ctx, alice), "")
		f.expect(remove(bob, carol), "")
		f.expect(remove(alice, alice), "")
		f.expect(listings.SetListed(ctx, bob, id, true), "")

		// Only a bot stays, so the next person to join moderates.
		f.expect(remove(bob, bob), "")
		f.expect(listings.Join(ctx, alice, id, must.Get(listings.Get(ctx, alice, id))(f).Challenge), "")
		f.expect(listings.SetListed(ctx, alice, id, false), "")
	})
}

func TestListingPages(t *testing.T) {
	each(t, func(f fixture) {
		ctx, listings := f.Context(), spaces.Listings{Spaces: f.Spaces}
		ids := []string{"1a" + group[2:], "1b" + group[2:], "f0" + group[2:]}
		for _, id := range ids {
			must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: id, Kind: wire.Group, Title: &content}))(f)
			f.expect(listings.SetListed(ctx, alice, id, true), "")
		}
		var page wire.Listings
		for i, id := range ids {
			page = must.Get(listings.List(ctx, carol, page.Next, 1))(f)
			if len(page.Spaces) != 1 || page.Spaces[0].ID != id || (page.Next == "") != (i == 2) {
				f.Fatalf("page %d: %+v", i, page)
			}
		}
	})
}

func TestPinsEndWithTheirMessages(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		for i := range wire.MaxPins + 1 {
			must.Get(f.send(bob, strconv.Itoa(i), 1, 0))(f)
		}
		f.expect(f.Messages.SetPinned(ctx, bob, group, 1, true), wire.CodeForbidden)
		f.expect(f.Messages.SetPinned(ctx, carol, group, 1, true), wire.CodeNotFound)
		for i := range int64(wire.MaxPins) {
			f.expect(f.Messages.SetPinned(ctx, alice, group, i+1, true), "")
		}
		f.expect(f.Messages.SetPinned(ctx, alice, group, 51, true), wire.CodeTooLarge)
		must.Get(f.Messages.Delete(ctx, bob, group, 50))(f)
		f.expect(f.Messages.SetPinned(ctx, alice, group, 50, true), wire.CodeConflict)
		f.expect(f.Messages.SetPinned(ctx, alice, group, 51, true), "")
		f.expect(f.Spaces.Maintain(ctx, group, func(e spaces.Editor) error { return e.Expire(48) }), "")
		if got := must.Get(f.Spaces.Get(ctx, bob, group))(f).Pinned; !slices.Equal(got, []int64{51, 49}) {
			f.Errorf("pinned: %v", got)
		}
	})
}

func TestFavoritesOutlastASuspensionButNotAnErasure(t *testing.T) {
	each(t, func(f fixture) {
		ctx, leavers := f.Context(), spaces.Leavers{Spaces: f.Spaces}
		isFavorite := func(account string) bool { return must.Get(f.Spaces.Get(ctx, account, group))(f).Favorite }
		f.expect(f.Spaces.SetFavorite(ctx, carol, group, true), wire.CodeNotFound)
		f.expect(f.Spaces.SetFavorite(ctx, bob, group, true), "")
		f.expect(leavers.SuspendAccount(ctx, bob), "")
		f.expect(leavers.ResumeAccount(ctx, bob), "")
		if !isFavorite(bob) || isFavorite(alice) {
			f.Error("the favorite is not Bob's alone")
		}
		f.expect(f.Spaces.Maintain(ctx, group, func(e spaces.Editor) error { return spaces.ForgetFavorites(e.Tx(), bob) }), "")
		if isFavorite(bob) {
			f.Error("the favorite was not erased")
		}
	})
}
