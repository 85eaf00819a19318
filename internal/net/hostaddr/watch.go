package hostaddr

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// pollInterval applies where the system announces no changes.
const pollInterval = 2 * time.Second

// Watch calls changed at once, and whenever the machine's addresses or default routes may have changed,
// until the context ends. It never misses the last change. changed must not block.
func Watch(ctx context.Context, changed func()) {
	followNotifications(ctx, changed)
	for ctx.Err() == nil {
		changed()
		run.Sleep(ctx, pollInterval)
	}
}
