package spaces_test

import (
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestSpaceIsHiddenUntilItsNextMessage(t *testing.T) {
	each(t, func(f fixture) {
		const direct = "00000000-0000-4000-8000-000000000002"
		ctx := f.Context()
		expectHidden := func(why, account, id string, want bool) {
			f.Helper()
			if s := must.Get(f.Spaces.Get(ctx, account, id))(f); s.Sequence < s.HiddenUntil != want {
				f.Errorf("%s: the sequence number is %d, and the space is hidden until %d", why, s.Sequence, s.HiddenUntil)
			}
		}
		f.expect(f.Spaces.SetHidden(ctx, carol, group, true), wire.CodeNotFound)
		f.expect(f.Spaces.SetHidden(ctx, bob, group, true), "")
		expectHidden("after hiding", bob, group, true)
		expectHidden("for another member", alice, group, false)
		f.post(alice, 0)
		expectHidden("after a message", bob, group, false)

		must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: direct, Kind: wire.Direct, Members: participants(bob)}))(f)
		f.expect(spaces.Leavers{Spaces: f.Spaces}.SuspendAccount(ctx, bob), "")
		f.expect(f.Spaces.SetHidden(ctx, alice, direct, true), "")
		expectHidden("with a deleted account", alice, direct, true)
		f.expect(f.Spaces.SetHidden(ctx, alice, direct, false), "")
		expectHidden("after showing it again", alice, direct, false)
	})
}
