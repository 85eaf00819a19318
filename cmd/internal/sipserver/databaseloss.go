package sipserver

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/internal/store/lossmarker"
)

// awaitDatabase makes the child of an appliance wait while its database is lost, and report that in its
// readiness. A separate gateway fails instead. It returns nil if the context ends.
func (p *process) awaitDatabase(ctx context.Context, marker lossmarker.Marker) error {
	defer p.monitor.loss.Store(nil)
	for {
		err := marker.Check(ctx)
		if p.separate || !errors.Is(err, lossmarker.ErrLost) {
			return err
		}
		if p.monitor.loss.Store(&err); !run.Sleep(ctx, time.Second) {
			return nil
		}
	}
}
