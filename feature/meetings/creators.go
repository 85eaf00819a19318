package meetings

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
)

// creatorTimeout limits how long a request for a join token waits for the activity log.
const creatorTimeout = 2 * time.Second

// loggedCreators finds the creators of rooms that have no stored owner.
type loggedCreators struct{ log *activity.Log }

// ListCreated returns the rooms that the activity log shows an account to have created.
func (c loggedCreators) ListCreated(ctx context.Context, account string) (rooms []string, err error) {
	query := activity.Query{Kind: activity.Meeting, Event: "meeting.opened", Actor: account, Limit: 1000}
	for {
		rows, err := c.log.Rows(ctx, query)
		for _, row := range rows {
			rooms, query.Before = append(rooms, row.Room), row.ID()
		}
		if err != nil || len(rows) < query.Limit {
			return rooms, err
		}
	}
}

// IsCreator reports whether the activity log shows that an account created a room.
func (c loggedCreators) IsCreator(ctx context.Context, account, room string) bool {
	ctx, cancel := context.WithTimeout(ctx, creatorTimeout)
	defer cancel()
	rows, err := c.log.Rows(ctx, activity.Query{Kind: activity.Meeting, Event: "meeting.opened", Actor: account, Room: room, Limit: 1})
	return err == nil && len(rows) > 0
}
