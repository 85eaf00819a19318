package sipserver

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// awaitDatabase makes the child of an appliance wait while its database is lost, and report that in its
// readiness. A separate gateway fails instead. It returns nil if the context ends.
func (p *process) awaitDatabase(ctx context.Context, marker lossmarker.Marker) error {
	for {
		err := p.monitor.loss.Check(ctx, marker)
		if p.separate || !errors.Is(err, lossmarker.ErrLost) {
			return err
		}
		if !run.Sleep(ctx, time.Second) {
			return nil
		}
	}
}
