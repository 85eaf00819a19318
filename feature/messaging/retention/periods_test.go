package retention_test

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

func (f *fixture) setLimits(shortest, longest int) error {
	return f.db.Update(f.Context(), func(tx *store.Tx) error {
		return retention.LimitSettings.Write(tx, "example.org", retention.SpaceLimits{MinDays: shortest, MaxDays: longest})
	})
}

func (f *fixture) choosePeriod(actor, space string, days int, confirmed bool) error {
	periods := retention.Periods{Database: f.db, Spaces: f.Spaces}
	return periods.Set(f.Context(), actor, space, wire.RetentionChange{Days: days, ConfirmDeletion: confirmed})
}

func (f *fixture) readPeriod(space string) wire.Retention {
	list := []wire.Space{{ID: space, Domain: "example.org", Kind: wire.Group}}
	f.check(retention.Periods{Database: f.db}.Attach(f.Context(), list))
	return *list[0].Retention
}

func (f *fixture) expectRefusal(err error, code string) {
	f.Helper()
	if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != code {
		f.Errorf("got %v, want %s", err, code)
	}
}

func TestSpacePeriodRefusals(t *testing.T) {
	each(t, func(f *fixture) {
		space := f.create(bob)
		f.expectRefusal(f.choosePeriod(alice, space, 10, true), wire.CodeForbidden)
		f.expectRefusal(f.setLimits(90, 7), wire.CodeBadRequest)
		f.expectRefusal(f.setLimits(-1, 7), wire.CodeBadRequest)
		f.check(f.setLimits(7, 90))
		f.expectRefusal(f.choosePeriod(alice, space, 6, true), wire.CodeForbidden)
		f.expectRefusal(f.choosePeriod(alice, space, 91, true), wire.CodeForbidden)
		f.expectRefusal(f.choosePeriod(bob, space, 10, true), wire.CodeForbidden)
		f.expectRefusal(f.choosePeriod(officer, space, 10, true), wire.CodeNotFound)
		f.expectRefusal(f.choosePeriod(alice, space, 10, false), wire.CodeConflict)
		f.check(f.choosePeriod(alice, space, 90, false))
		f.expectRefusal(f.choosePeriod(alice, space, 0, false), wire.CodeConflict)
		f.check(spaces.Administration{Spaces: f.Spaces}.SetArchived(f.Context(), space, true))
		f.expectRefusal(f.choosePeriod(alice, space, 10, true), wire.CodeArchived)

		f.check(f.db.Update(f.Context(), func(tx *store.Tx) error { return retention.ForgetModerator(tx, alice) }))
		if period := f.readPeriod(space); period.Days != 90 || period.ChangedBy != "" {
			f.Errorf("after the moderator's erasure: %+v", period)
		}
	})
}

func TestLimitsOverrideEarlierChoices(t *testing.T) {
	each(t, func(f *fixture) {
		space := f.create(bob)
		f.check(f.setLimits(7, 90))
		f.check(f.choosePeriod(alice, space, 60, false))
		for _, c := range []struct{ days, shortest, longest, want int }{
			{30, 7, 90, 60},
			{30, 70, 90, 70},
			{30, 7, 50, 50},
			{30, 7, 0, 30},
			{80, 0, 90, 80},
			{30, 0, 0, 30},
			{30, 40, 0, 30},
			{0, 7, 0, 60},
			{0, 0, 90, 0},
			{0, 0, 0, 0},
		} {
			f.setDays(c.days)
			f.check(f.setLimits(c.shortest, c.longest))
			if got := f.readPeriod(space).Days; got != c.want {
				f.Errorf("%+v: %d days", c, got)
			}
		}
	})
}

// Row RT1.
func TestExpiryPerSpace(t *testing.T) {
	each(t, func(f *fixture) {
		short, standard, long := f.create(bob), f.create(bob), f.create(bob)
		for _, space := range []string{short, standard, long} {
			f.send(alice, space, "40 days", 40, 0)
			f.send(alice, space, "10 days", 10, 0)
		}
		f.check(f.setLimits(7, 90))
		f.check(f.choosePeriod(alice, short, 7, true))
		f.check(f.choosePeriod(alice, long, 90, false))
		f.sweep()
		f.expectTexts(short)
		f.expectTexts(standard, "10 days")
		f.expectTexts(long, "40 days", "10 days")

		f.setDays(0)
		f.check(f.setLimits(7, 20))
		f.sweep()
		f.expectTexts(long, "10 days")
	})
}

func TestActingModeratorCannotChangeThePeriod(t *testing.T) {
	each(t, func(f *fixture) {
		const space = "00000000-0000-4000-8000-0000000000aa"
		members := []wire.Member{{Account: bob, Role: wire.Participant}}
		f.checkResult(f.Spaces.Create(f.Context(), alice, wire.NewSpace{ID: space, Kind: wire.Group, Moderated: true, Members: members}))
		f.check(f.setLimits(1, 90))
		f.check(spaces.Leavers{Spaces: f.Spaces}.SuspendAccount(f.Context(), alice))
		if state, err := f.Spaces.Get(f.Context(), bob, space); err != nil || state.Role != wire.Moderator {
			f.Fatalf("role %q: %v", state.Role, err)
		}
		f.expectRefusal(f.choosePeriod(bob, space, 1, true), wire.CodeForbidden)
	})
}

func TestPreviewCountsShortenedSpaces(t *testing.T) {
	each(t, func(f *fixture) {
		standard, long := f.create(bob), f.create(bob)
		f.check(f.setLimits(7, 90))
		f.check(f.choosePeriod(alice, long, 90, false))
		f.send(alice, long, "40 days", 40, 0)
		for _, space := range []string{standard, long} {
			f.send(alice, space, "10 days", 10, 0)
			f.send(alice, space, "1 day", 1, 0)
		}
		for _, c := range [][4]int{{-1, -1, -1, 0}, {0, -1, -1, 0}, {7, -1, -1, 1}, {-1, 0, 0, 1}, {-1, -1, 8, 2}, {7, 0, 0, 3}} {
			loss, err := retention.PreviewRules(f.Context(), f.db, "example.org", retention.Proposal{Days: c[0], MinDays: c[1], MaxDays: c[2]})
			if err != nil || loss.Messages != int64(c[3]) {
				f.Errorf("days, limits and messages %v: got %+v, %v", c, loss, err)
			}
		}
		periods := retention.Periods{Database: f.db, Spaces: f.Spaces}
		loss, err := periods.Preview(f.Context(), alice, long, 7)
		f.check(err)
		f.equal("messages", int64(2), loss.Messages)
		_, err = periods.Preview(f.Context(), bob, long, 7)
		f.expectRefusal(err, wire.CodeForbidden)
	})
}
