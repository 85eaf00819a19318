package activity_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// AU2: one guest who keeps joining hides nothing but its own visits.
func TestChurnUsesOnlyItsOwnAllowance(t *testing.T) {
	for _, name := range []string{"database works", "database hangs"} {
		t.Run(name, func(t *testing.T) {
			c, s := newClock(), storetest.SQLite.Open(t, activity.Domain)
			held, free := make(chan struct{}), make(chan struct{})
			if name == "database hangs" {
				go func() { _ = s.Update(t.Context(), func(*store.Tx) error { close(held); <-free; return nil }) }()
				<-held
			}
			l := open(t, s, c, nil)
			for i := range 5100 {
				for _, event := range []string{"meeting.started", "participant.joined", "participant.left"} {
					l.Add(activity.Entry{Kind: activity.Meeting, Event: event, Room: "busy"})
				}
				if name == "database works" && i%1000 == 0 {
					read(t, l, activity.Query{Limit: 1}) // which empties the queue
				}
			}
			l.Add(activity.Entry{Kind: activity.Meeting, Event: "participant.joined", Room: "quiet", Actor: "other"})
			l.Add(activity.Entry{Kind: activity.Meeting, Event: "participant.moderated", Room: "busy", Actor: "other"})
			l.AddFor("busy u_ann", activity.Entry{Kind: activity.Meeting, Event: "participant.joined", Room: "busy", Actor: "other"})
			l.Add(activity.Entry{Kind: activity.Admin, Event: "setting.changed", Actor: "other"})
			close(free)
			if got := read(t, l, activity.Query{Actor: "other"}); len(got) != 4 {
				t.Errorf("the other entries: %q", got)
			}
			losses := read(t, l, activity.Query{Event: "activity.lost", Room: "busy"})
			if !slices.ContainsFunc(losses, func(line string) bool { return strings.Contains(line, "participant.joined") }) {
				t.Errorf("the losses: %q", losses)
			}
			if st := l.Stats(); st.Lost < 300 || name == "database works" && st.Lost != 300 {
				t.Errorf("%+v", st)
			}

			c.pass(time.Second)
			l.Add(activity.Entry{Kind: activity.Meeting, Event: "participant.joined", Room: "busy", Actor: "later"})
			must.WaitFor(t, "a later join", func() bool { return len(read(t, l, activity.Query{Actor: "later"})) == 1 })
		})
	}
}
