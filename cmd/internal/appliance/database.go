package appliance

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/signaling"
)

// Running reports whether this node serves a meeting in a room.
func (m *meetings) Running(room string) bool { return signaling.HasMeeting(m.service, room) }

// describeDatabase returns the lines of /readyz about the database. An outage leaves the node
// ready: it affects all nodes alike, and their meetings can still be joined.
func (m *meetings) describeDatabase() []string {
	if m.database.Available() {
		return nil
	}
	return []string{"database: unavailable; running meetings continue, new ones are refused"}
}

type databaseStats struct {
	Available int `metric:"available" help:"1 while the database answers, 0 during an outage."`
}

func (m *meetings) exposeDatabase(metrics *obs.Metrics) {
	obs.Expose(metrics, "sotto_store", func() (stats databaseStats, _ error) {
		if m.database.Available() {
			stats.Available = 1
		}
		return stats, nil
	})
}

// monitoredActivity reads the activity log without waiting for an unavailable database.
type monitoredActivity struct {
	log      admin.Activity
	database *store.Monitor
}

// Activity implements admin.Activity.
func (a monitoredActivity) Activity(ctx context.Context, q admin.ActivityQuery) (entries []admin.Deed, err error) {
	err = a.database.Do(ctx, func(ctx context.Context) (err error) {
		entries, err = a.log.Activity(ctx, q)
		return err
	})
	if errors.Is(err, store.ErrUnavailable) {
		return nil, adminError(signaling.ErrDatabaseUnavailable)
	}
	return entries, err
}
