package signaling

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// The clock of these tests starts on January 1, 2000, a leap year.
func requestMonthly(start string) wire.ScheduleRequest {
	return wire.ScheduleRequest{Title: "Closing", Start: start + "T10:00", TimeZone: "Europe/Berlin", Minutes: 30, Repeat: wire.RepeatMonthly, RepeatUntil: "2000-04-30"}
}

func TestTheListAndTheCalendarFileAgreeOnShortMonths(t *testing.T) {
	for start, want := range map[string]string{
		"2000-01-29": "01-29 02-29 03-29 04-29", "2000-01-30": "01-30 02-29 03-30 04-30", "2000-01-31": "01-31 02-29 03-31 04-30",
	} {
		synctest.Test(t, func(t *testing.T) {
			s, ada := openSchedule(t, storetest.SQLite.Migrated(t, Domain)), signIn("ada")
			room := require.Get(s.Create(t.Context(), ada, requestMonthly(start)))(t).Room
			file := require.Get(ical.Parse(require.Get(s.Calendar(t.Context(), room, "https://meet.example"))(t)))(t)
			var days []string
			for _, o := range require.Get(ical.ListOccurrences(file, time.UTC, time.Now(), time.Now().AddDate(1, 0, 0)))(t) {
				days = append(days, o.Start.Format("01-02"))
				if listed := require.Get(s.List(t.Context(), ada))(t).Meetings; len(listed) != 1 || listed[0].At != o.Start.UnixMilli() {
					t.Errorf("the file has %v, and the list %+v", o.Start, listed)
				}
				time.Sleep(time.Until(o.End))
			}
			if got := strings.Join(days, " "); got != want {
				t.Errorf("from %s: %s, want %s", start, got, want)
			}
		})
	}
}

var expireCode = Domain.Query(`UPDATE room_code SET expires = ?`)

func TestAStoredSeriesGainsItsLastShortMonth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ada := openSchedule(t, storetest.SQLite.Migrated(t, Domain)), signIn("ada")
		created := require.Get(s.Create(t.Context(), ada, requestMonthly("2000-01-31")))(t)
		endOfMarch := time.Date(2000, 3, 31, 8, 30, 0, 0, time.UTC) // as release 1.2.0 stores it
		require.Succeed(t, s.store.rooms.db.Update(t.Context(), func(tx *store.Tx) error {
			if _, err := tx.Exec(expireCode, store.Micros(endOfMarch.Add(CodeLife))); err != nil {
				return err
			}
			_, err := tx.Exec(updateScheduledEnd, store.Micros(endOfMarch), created.Code, created.Room, int64(0))
			return err
		}))
		require.Succeed(t, s.ExtendMonthlySeries(t.Context()))
		time.Sleep(time.Until(endOfMarch.AddDate(0, 0, 29)))
		listed := require.Get(s.List(t.Context(), ada))(t).Meetings
		if len(listed) != 1 || time.UnixMilli(listed[0].At).UTC().Format(time.DateOnly) != "2000-04-30" {
			t.Errorf("%+v", listed)
		}
		if code, _, err := s.store.rooms.Code(t.Context(), created.Room, time.Now()); err != nil || code != created.Code {
			t.Errorf("the code is %q (%v), want %q", code, err, created.Code)
		}
	})
}
