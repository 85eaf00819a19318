package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// LossWatcher reports the loss of a database in the readiness of a service. The zero value reports none.
type LossWatcher struct {
	loss atomic.Pointer[error]
}

// Check checks the marker once. An outage, which the store reports, changes nothing.
func (w *LossWatcher) Check(ctx context.Context, marker lossmarker.Marker) error {
	err := marker.Check(ctx)
	if err == nil {
		w.loss.Store(nil)
	} else if errors.Is(err, lossmarker.ErrLost) {
		w.loss.Store(&err)
	}
	return err
}

// Start watches a PostgreSQL database, which another node may fill again while the service runs. The task fails
// once a loss is accepted or repaired, because only a new start creates the tables and reloads the state.
func (w *LossWatcher) Start(group *run.Group, marker lossmarker.Marker, log *slog.Logger) {
	if !store.Remote(marker.Store.Database) {
		return
	}
	group.Go("database loss", func(ctx context.Context) error {
		for run.Sleep(ctx, lossmarker.CheckInterval) {
			known := w.loss.Load() != nil
			switch err := w.Check(ctx, marker); {
			case known && err == nil:
				return errors.New("the loss was accepted or repaired, so the service must restart")
			case !known && errors.Is(err, lossmarker.ErrLost):
				log.Error("the service's data is gone", "err", err)
			}
		}
		return nil
	})
}

// Guard returns a readiness check that reports a loss instead of the errors that follow from it.
func (w *LossWatcher) Guard(ready func() error) func() error {
	return func() error {
		if loss := w.loss.Load(); loss != nil {
			return fmt.Errorf("%s%w", health.WaitingPrefix, *loss)
		}
		return ready()
	}
}
