package usage

import (
	"log/slog"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

// AD4: two nodes count into one report, which splits durations at midnight and counts an account once.
func TestReportOfTwoNodes(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := storetest.Open(t, e.Fresh(t), Domain)
		a, b := New(db, slog.New(slog.DiscardHandler)), New(db, slog.New(slog.DiscardHandler))
		defer a.Close()
		day := func(n int) time.Time { return time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC) }
		expect := func(first, last int, want []Totals, wantAccounts int64) {
			t.Helper()
			days, period, err := a.ReadReport(t.Context(), db, day(first), day(last))
			if diff := cmp.Diff(want, days); err != nil || diff != "" || period.Accounts != wantAccounts {
				t.Errorf("days %d to %d: %d accounts, want %d; %v\n%s", first, last, period.Accounts, wantAccounts, err, diff)
			}
		}
		a.MarkActive("ann", day(1))
		a.MarkActive("ben", day(1))
		a.MarkActive("", day(1))
		a.Add(Messages, day(1), 2)
		first := Totals{map[Counter]int64{Messages: 2}, 2}
		expect(1, 1, []Totals{first}, 2)

		b.MarkActive("ann", day(1))
		b.MarkActive("ann", day(3))
		b.MarkActive("cy", day(2))
		b.MarkActive("cy", day(3))
		b.Add(TURNBytes, day(3), 1<<40)
		a.Add(TURNBytes, day(3), 1)
		b.AddDuration(MeetingSeconds, day(3).Add(time.Minute), 3*time.Minute)
		if err := b.Close(); err != nil {
			t.Fatal(err)
		}
		second, third := Totals{map[Counter]int64{MeetingSeconds: 120}, 1}, Totals{map[Counter]int64{MeetingSeconds: 60, TURNBytes: 1<<40 + 1}, 2}
		expect(1, 3, []Totals{first, second, third}, 3)
		expect(2, 3, []Totals{second, third}, 2)

		clear(a.written) // as after a commit with an unknown outcome
		expect(1, 2, []Totals{first, second}, 3)
	})
}
