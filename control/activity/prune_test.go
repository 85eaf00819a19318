package activity_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/storage/retention"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestStartWithClockAhead(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, s := newClock(), e.Open(t, activity.Domain)
		keepYear := func(c *activity.Config) { c.Keep = 365 * 24 * time.Hour }
		l := open(t, s, c, keepYear)
		l.Add(activity.Entry{Kind: activity.Meeting, Event: "before"})
		shut(t, l)

		c.pass(400 * 24 * time.Hour)
		l = open(t, s, c, keepYear)
		awaitClock := func(what string, reached func(retention.State) bool) {
			must.WaitFor(t, what, func() (ok bool) {
				err := s.View(t.Context(), func(tx *store.Tx) error {
					state, err := tx.ReadRetention()
					ok = reached(state)
					return err
				})
				return ok && err == nil
			})
		}
		awaitClock("the jump", func(s retention.State) bool { return !s.Jump.IsZero() })
		c.pass(time.Hour)
		awaitClock("a second pruning", func(s retention.State) bool { return s.Elapsed == time.Hour })
		if got := read(t, l, activity.Query{}); len(got) != 1 {
			t.Fatalf("entries after a start 400 days ahead: %v", got)
		}
		c.pass(retention.Probation)
		must.WaitFor(t, "deletion after the probation", func() bool { return len(read(t, l, activity.Query{})) == 0 })
	})
}
