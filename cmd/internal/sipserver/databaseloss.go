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

// watchDatabase reports the loss of a shared database in the readiness of a running gateway, until the context
// ends. Otherwise a new gateway that fills the database again would hide it. Calls go on.
func (p *process) watchDatabase(ctx context.Context, marker lossmarker.Marker) error {
	for run.Sleep(ctx, lossmarker.CheckInterval) {
		switch err := marker.Check(ctx); {
		case err == nil:
			p.monitor.loss.Store(nil)
		case errors.Is(err, lossmarker.ErrLost) && p.monitor.loss.Swap(&err) == nil: // the store reports an outage
			p.Log.Error("the gateway's settings and call records are gone", "err", err)
		}
	}
	return nil
}
