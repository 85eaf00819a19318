package meetings

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/signaling"
)

// extendMonthlySeries retries until the database answers, and returns when the context ends.
func extendMonthlySeries(ctx context.Context, schedule *signaling.Schedule, log *slog.Logger) error {
	for {
		var retry <-chan time.Time
		if err := schedule.ExtendMonthlySeries(ctx); err != nil && ctx.Err() == nil {
			log.Warn("updating the monthly series failed, retrying", "err", err)
			retry = time.After(time.Minute)
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return nil
		}
	}
}
