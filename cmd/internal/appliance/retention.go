package appliance

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/feature/operations/reconfigure"
)

// AddRetentionCounter lets the settings API say how much a shorter retention period deletes.
func (a *Appliance) AddRetentionCounter(key string, count reconfigure.Counter) {
	a.settings.AddCounter(key, count)
}

func newSetCounter(catalog operations.BackupCatalog, destinations []string) reconfigure.Counter {
	return func(ctx context.Context, before time.Time) (sets int64, _ error) {
		for _, to := range destinations {
			names, err := catalog.ListBackups(ctx, to, "core") // each set has one
			if err != nil {
				return 0, err
			}
			sets += int64(len(slices.DeleteFunc(names, func(n backup.Name) bool { return !n.Made.Before(before) })))
		}
		return sets, nil
	}
}
