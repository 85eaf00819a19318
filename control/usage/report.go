package usage

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectCounters = Domain.Query(`SELECT day, counter, CAST(SUM(total) AS BIGINT) FROM usage_counters WHERE day >= ? AND day <= ? GROUP BY day, counter`)
	selectReturns  = Domain.Query(`SELECT day, CAST(SUM(accounts) AS BIGINT), CAST(SUM(CASE WHEN previous_day < ? THEN accounts ELSE 0 END) AS BIGINT)
		FROM usage_returns WHERE day >= ? AND day <= ? GROUP BY day`)
)

// Totals is the usage of a period.
type Totals struct {
	Counters map[Counter]int64
	Accounts int64 // distinct
}

// ReadReport returns the usage of each day from first to last, inclusive, and of the whole period. It
// includes everything that this Recorder has been given, which it first writes through db.
func (r *Recorder) ReadReport(ctx context.Context, db Updater, first, last time.Time) (days []Totals, period Totals, err error) {
	if err := r.flush(ctx, db); err != nil {
		return nil, Totals{}, err
	}
	from, to := toDay(first), toDay(last)
	err = r.store.View(ctx, func(tx *store.Tx) error {
		days, period = make([]Totals, max(0, to-from+1)), Totals{Counters: map[Counter]int64{}}
		for i := range days {
			days[i].Counters = map[Counter]int64{}
		}
		if _, err := store.All(tx, selectCounters, []any{from, to}, func(row store.Row) (struct{}, error) {
			var day, total int64
			var counter Counter
			err := row.Scan(&day, &counter, &total)
			if err == nil {
				days[day-from].Counters[counter] = total
				period.Counters[counter] += total
			}
			return struct{}{}, err
		}); err != nil {
			return err
		}
		_, err := store.All(tx, selectReturns, []any{from, from, to}, func(row store.Row) (struct{}, error) {
			var day, active, firstInPeriod int64
			err := row.Scan(&day, &active, &firstInPeriod)
			if err == nil {
				days[day-from].Accounts = active
				period.Accounts += firstInPeriod
			}
			return struct{}{}, err
		})
		return err
	})
	return days, period, err
}
