package service

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ReportStorage keeps measuring the service's database, and directories by the name of their store,
// for the appliance.
func (p *Process) ReportStorage(data *supervisor.Data, dirs map[string]string) *growth.Meter {
	meter := &growth.Meter{Interval: growth.TableInterval, Log: p.Log, Measure: func(ctx context.Context) (growth.Sizes, error) {
		database, err := store.Inspect(ctx, data.Store())
		if err != nil {
			return nil, err
		}
		sizes, err := growth.MeasureTables(ctx, database.View)
		err = errors.Join(err, database.Close())
		for name, dir := range dirs {
			if err == nil {
				sizes[name], err = growth.MeasureDirectory(dir)
			}
		}
		if err != nil {
			return nil, err
		}
		return sizes, growth.Publish(data.Dir, sizes)
	}}
	p.Group.Go("storage", meter.Run)
	return meter
}
