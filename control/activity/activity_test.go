package activity_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, activity.Domain) }

// clock is time that tests move.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func newClock() *clock { return &clock{now: time.Date(2030, 1, 1, 9, 0, 0, 0, time.UTC)} }

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) pass(d time.Duration) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
	return c.now
}

func open(t *testing.T, s *store.Store, c *clock, change func(*activity.Config)) *activity.Log {
	t.Helper()
	cfg := activity.Config{Store: s, Now: c.Now, Every: time.Millisecond}
	if change != nil {
		change(&cfg)
	}
	l := activity.New(cfg)
	t.Cleanup(func() { shut(t, l) })
	return l
}

func shut(t *testing.T, l *activity.Log) {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// read returns what is recorded, a line for each, the newest first.
func read(t *testing.T, l *activity.Log, q activity.Query) []string {
	t.Helper()
	rows, err := l.Rows(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, r := range rows {
		out = append(out, strings.Join(strings.Fields(fmt.Sprint(
			r.At.Format("15:04:05"), " ", r.Kind, " ", r.Event, " ", r.Outcome, " ", r.Reason, " ", r.Actor, " ", r.Source, " ", r.Room, " ", r.Object, " x", r.Times)), " "))
	}
	return out
}

// Row AU2: what was done is found by kind, by who did it, by where, and by when, page by page, also after a restart.
func TestWhatWasDone(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, s := newClock(), e.Open(t, activity.Domain)
		l := open(t, s, c, nil)
		noted := []activity.Entry{
			{Kind: activity.Meeting, Event: "participant.joined", Actor: "u_1", Room: "r1", Object: "p_1"},
			{Kind: activity.Admin, Event: "close-conference", Room: "r1", Source: "198.51.100.7"},
			{Kind: activity.Admin, Event: "remove-participant", Outcome: activity.Refused, Reason: "404", Room: "r2", Object: "\x00\xff" + strings.Repeat("x", 9)},
			{Kind: activity.Meeting, Event: "participant.joined", Actor: "u_1", Room: "r2", Object: "p_2"},
		}
		for _, e := range noted {
			l.Add(e)
			c.pass(time.Minute)
		}
		l.Add(activity.Entry{Kind: activity.Meeting, Event: "a", Actor: "u_2"}) // at the same moment as the next
		l.Add(activity.Entry{Kind: activity.Meeting, Event: "b", Actor: "u_2"})
		shut(t, l)

		l = open(t, s, c, nil)
		want := []string{
			"09:04:00 meeting b done u_2 x1",
			"09:04:00 meeting a done u_2 x1",
			"09:03:00 meeting participant.joined done u_1 r2 p_2 x1",
			"09:02:00 admin remove-participant refused 404 r2 xxxxxxxxx x1",
			"09:01:00 admin close-conference done 198.51.100.7 r1 x1",
			"09:00:00 meeting participant.joined done u_1 r1 p_1 x1",
		}
		nine := time.Date(2030, 1, 1, 9, 0, 0, 0, time.UTC)
		for name, q := range map[string]struct {
			activity.Query
			want []string
		}{
			"all":             {activity.Query{}, want},
			"kind":            {activity.Query{Kind: activity.Admin}, want[3:5]},
			"actor":           {activity.Query{Actor: "u_1"}, []string{want[2], want[5]}},
			"actor in a room": {activity.Query{Actor: "u_1", Room: "r2"}, want[2:3]},
			"room":            {activity.Query{Room: "r1"}, want[4:]},
			"time":            {activity.Query{Since: nine.Add(time.Minute), Until: nine.Add(3 * time.Minute)}, want[3:5]},
			"rare event":      {activity.Query{Event: "close-conference"}, want[4:5]},
			"frequent event":  {activity.Query{Event: "participant.joined"}, []string{want[2], want[5]}},
			"outcome":         {activity.Query{Outcome: activity.Refused}, want[3:4]},
			"event and kind":  {activity.Query{Event: "close-conference", Kind: activity.Meeting}, nil},
			"nobody":          {activity.Query{Actor: "u_9"}, nil},
		} {
			if diff := cmp.Diff(q.want, read(t, l, q.Query)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
			}
		}

		var paged []string
		for before := ""; ; {
			rows, err := l.Rows(t.Context(), activity.Query{Before: before, Limit: 1})
			if err != nil {
				t.Fatal(err)
			}
			if len(rows) == 0 {
				break
			}
			paged, before = append(paged, read(t, l, activity.Query{Before: before, Limit: 1})...), rows[0].ID()
		}
		if diff := cmp.Diff(want, paged); diff != "" {
			t.Errorf("one by one (-want +got):\n%s", diff)
		}
		if _, err := l.Rows(t.Context(), activity.Query{Before: "yesterday"}); err == nil {
			t.Error("yesterday is taken for the id of a row")
		}
	})
}

// Row AU2: entries are kept for as long as is said, and no longer.
func TestRetention(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, s := newClock(), e.Open(t, activity.Domain)
		l := open(t, s, c, func(c *activity.Config) { c.Keep = 365 * 24 * time.Hour })
		for i := range 2500 { // more than go at once
			l.Add(activity.Entry{Kind: activity.Meeting, Event: "old", Object: fmt.Sprint(i)})
		}
		c.pass(24 * time.Hour)
		l.Add(activity.Entry{Kind: activity.Meeting, Event: "young"})
		if n := len(read(t, l, activity.Query{Limit: 5000})); n != 2501 {
			t.Fatalf("%d rows after a day", n)
		}
		c.pass(364*24*time.Hour + time.Minute)
		must.WaitFor(t, "deleted", func() bool { return len(read(t, l, activity.Query{Limit: 5000})) == 1 })
		if got := read(t, l, activity.Query{}); !strings.Contains(got[0], "young") {
			t.Errorf("left: %v", got)
		}
	})
}

// Row AU2: a flood of refusals, from however many addresses, is a few rows a minute, and says how many they were.
func TestFlood(t *testing.T) {
	c, s := newClock(), storetest.SQLite.Open(t, activity.Domain)
	l := open(t, s, c, nil)
	knock := func(from string) {
		l.Often(activity.Entry{Kind: activity.Security, Event: "token.refused", Outcome: activity.Refused, Source: from}, time.Minute)
	}
	for range 1000 {
		knock("198.51.100.7")
	}
	if got := read(t, l, activity.Query{}); len(got) != 1 || !strings.HasSuffix(got[0], "198.51.100.7 x1") {
		t.Errorf("at once: %v", got)
	}
	c.pass(time.Minute)
	must.WaitFor(t, "summed up", func() bool { return len(read(t, l, activity.Query{})) == 2 })
	if got := read(t, l, activity.Query{}); !strings.HasSuffix(got[0], "198.51.100.7 x999") {
		t.Errorf("after a minute: %v", got)
	}

	begin := c.pass(time.Minute)
	for i := range 100_000 {
		knock(fmt.Sprint("2001:db8:", i, "::/64"))
	}
	c.pass(time.Minute)
	shut(t, l)
	l = open(t, s, c, nil)
	rows, err := l.Rows(t.Context(), activity.Query{Since: begin, Limit: 100_000})
	if err != nil {
		t.Fatal(err)
	}
	var n int64
	for _, r := range rows {
		n += r.Times
	}
	if len(rows) > 70 || n != 100_000 {
		t.Errorf("%d rows for %d refusals", len(rows), n)
	}
}

// Row AU2: who records something waits for nothing, whatever the database does. What finds no room is counted, and that is recorded.
func TestNobodyWaits(t *testing.T) {
	c, s := newClock(), storetest.SQLite.Open(t, activity.Domain)
	held, free := make(chan struct{}), make(chan struct{})
	go func() { // the one writer of the database is busy
		_ = s.Update(t.Context(), func(*store.Tx) error { close(held); <-free; return nil })
	}()
	<-held
	l := open(t, s, c, nil)
	for i := range 12_000 {
		l.Add(activity.Entry{Kind: activity.Meeting, Event: "participant.joined", Room: fmt.Sprint(i)})
	}
	if st := l.Stats(); st.Waiting != 10_000 || st.Lost != 2000 || st.Written != 0 {
		t.Errorf("%+v", st)
	}
	close(free)
	must.WaitFor(t, "recorded", func() bool { return len(read(t, l, activity.Query{Kind: activity.Failure})) == 1 })
	if got := read(t, l, activity.Query{Kind: activity.Failure}); !strings.Contains(got[0], "activity.lost failed") || !strings.HasSuffix(got[0], "x2000") {
		t.Errorf("%v", got)
	}
	must.WaitFor(t, "counted", func() bool { st := l.Stats(); return st.Written == 10_001 && st.Waiting == 0 })
}

// Row AU2: whatever the log calls an error is recorded, once a minute; everything else has a line in the log.
func TestFailures(t *testing.T) {
	c, s := newClock(), storetest.SQLite.Open(t, activity.Domain)
	var text bytes.Buffer
	failures := activity.NewFailures(slog.NewTextHandler(&text, nil))
	log := slog.New(failures)
	log.Error("before the database is there")
	l := open(t, s, c, func(c *activity.Config) { c.Log = log })
	failures.KeepIn(l)
	log.With("process", "kms").Error("child exited, restarting", "err", "killed")
	log.With("process", "kms").Error("child exited, restarting", "err", "killed again")
	log.Warn("nothing to record")
	l.Add(activity.Entry{Kind: activity.Meeting, Event: "meeting.started", Room: "r1"})
	want := []string{"09:00:00 meeting meeting.started done r1 x1", "09:00:00 failure child exited, restarting failed process=kms err=killed x1"}
	if diff := cmp.Diff(want, read(t, l, activity.Query{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	shut(t, l)
	if !strings.Contains(text.String(), "msg=activity kind=meeting event=meeting.started outcome=done room=r1\n") || strings.Count(text.String(), "child exited") != 2 {
		t.Errorf("log:\n%s", &text)
	}
}

func TestFloodHidesNoActor(t *testing.T) {
	c, s := newClock(), storetest.SQLite.Open(t, activity.Domain)
	l := open(t, s, c, nil)
	for i := range 100 {
		l.Often(activity.Entry{Kind: activity.Admin, Event: "list-members", Actor: "u_ann", Object: fmt.Sprint(i)}, time.Hour)
		l.Often(activity.Entry{Kind: activity.Security, Event: "join", Source: fmt.Sprint("198.51.100.", i)}, time.Minute)
	}
	l.Often(activity.Entry{Kind: activity.Security, Event: "list-holds", Actor: "u_bob"}, time.Minute)
	shut(t, l)
	actors, sources := map[string]int{}, 0
	for _, r := range must.Get(open(t, s, c, nil).Rows(t.Context(), activity.Query{Limit: 1000}))(t) {
		if actors[r.Actor]++; r.Source != "" {
			sources++
		}
	}
	if actors["u_ann"] != 100 || actors["u_bob"] != 1 || sources != 64 {
		t.Errorf("rows by actor: %v; %d rows have an address", actors, sources)
	}
}
