package spaces_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestSecondRestoreOfOneBackupReusesNoVersion(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		var seen wire.Space
		for range 2 {
			db := e.Open(t, spaces.Domain)
			f := fixture{t, spaces.New(spaces.Config{Database: db})}
			must.Get(f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group}))(t)
			must.Succeed(t, db.Update(t.Context(), spaces.SkipLostChanges))
			restored := must.Get(f.Spaces.Get(t.Context(), alice, group))(t)
			if restored.Version <= seen.Version || restored.Epoch <= seen.Epoch || restored.Version >= 1<<53 {
				t.Errorf("version %d and epoch %d follow %d and %d", restored.Version, restored.Epoch, seen.Version, seen.Epoch)
			}
			must.Succeed(t, f.Members.Change(t.Context(), alice, group, wire.MemberChange{Add: participants(bob)}))
			seen = must.Get(f.Spaces.Get(t.Context(), alice, group))(t)
		}
	})
}

func TestChangeTimesOutlastRetention(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		list := func() wire.MemberTimes { return must.Get(f.Members.ListTimes(ctx, alice, group))(f.T) }
		for _, change := range []wire.MemberChange{{Add: participants(carol)}, {Remove: []string{carol}}} {
			earlier := list().Changed[carol]
			f.expect(f.Members.Change(ctx, alice, group, change), "")
			want := list()
			f.expect(f.Spaces.Maintain(ctx, group, func(e spaces.Editor) error { return e.Expire(e.Space().Sequence) }), "")
			if diff := cmp.Diff(want, list()); diff != "" || !want.Changed[carol].After(earlier) {
				f.Errorf("times %v, and after their expiry:\n%s", want, diff)
			}
		}
		f.expect(f.Spaces.Maintain(ctx, group, func(e spaces.Editor) error { return spaces.ForgetChangeTimes(e.Tx(), carol) }), "")
		if _, found := list().Changed[carol]; found {
			f.Error("the time outlasts the erasure of the account")
		}
	})
}
