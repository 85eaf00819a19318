package meetings

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/signaling"
)

const recordRetryDelay = 5 * time.Second

// recordLeaversRooms gives each leaver's rooms a stored owner, without which they would not be suspended.
// It runs until the context ends.
func recordLeaversRooms(ctx context.Context, statuses *issuer.Statuses, service *signaling.Service, log *slog.Logger) error {
	for recorded := map[string]bool{}; ; {
		var retry <-chan time.Time
		changed := statuses.LeaversChanged()
		leavers, _ := statuses.ListLeavers()
		for _, leaver := range leavers {
			if recorded[leaver.ID] {
				continue
			}
			if err := service.RecordRooms(ctx, leaver.ID); err != nil {
				if ctx.Err() == nil {
					log.Warn("recording the rooms of a leaver failed, retrying", "account", leaver.ID, "err", err)
				}
				retry = time.After(recordRetryDelay)
				break
			}
			recorded[leaver.ID] = true
			service.RefreshOwners()
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return nil
		}
	}
}
