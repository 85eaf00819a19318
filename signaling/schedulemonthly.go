package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/internal/recurrence"
)

var (
	selectLateMonthly = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_meeting
		WHERE repeat_rule = 'monthly' AND substr(local_start, 9, 2) IN ('29', '30', '31') AND ` + roomIsOpen)
	updateScheduledEnd = Domain.Query(`UPDATE scheduled_meeting SET ends = ?, code = ? WHERE room = ? AND revision = ?`)
)

// ExtendMonthlySeries corrects the stored end of the series that release 1.2.0 has scheduled. It skipped short
// months, so the last occurrence can now be later, and would be missing from the lists. It can be repeated.
func (s *Schedule) ExtendMonthlySeries(ctx context.Context) error {
	rooms := s.store.rooms
	var entries []scheduleEntry
	if err := rooms.db.View(ctx, func(tx *store.Tx) (err error) {
		entries, err = store.All(tx, selectLateMonthly, nil, scanScheduleEntry)
		return err
	}); err != nil {
		return err
	}
	for _, e := range entries {
		series, err := recurrence.Expand(e.ScheduleRequest)
		if err != nil { // every request for this meeting reports it
			continue
		}
		ends := series.Last().Add(e.length())
		if !ends.After(e.ends) || !ends.After(time.Now()) {
			continue
		}
		code, _, err := rooms.Code(ctx, e.room, ends.Add(CodeLife))
		if err != nil {
			return err
		}
		if err := rooms.db.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(updateScheduledEnd, store.Micros(ends), code, e.room, e.revision)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}
