package usage

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var deleteBeforeDay = []store.Query{
	Domain.Query(`DELETE FROM usage_counters WHERE day < ?`),
	Domain.Query(`DELETE FROM usage_returns WHERE day < ?`),
	Domain.Query(`DELETE FROM usage_accounts WHERE last_day < ?`),
}

// DeleteExpired deletes the usage of the days that ended more than a number of days ago.
func (r *Recorder) DeleteExpired(ctx context.Context, systemTime time.Time, days int) error {
	return r.store.Update(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(systemTime)
		for _, query := range deleteBeforeDay {
			if err == nil {
				_, err = tx.Exec(query, toDay(now)-int64(days))
			}
		}
		return err
	})
}
