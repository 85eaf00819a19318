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

// IsCreator reports whether the activity log shows that an account created a room.
func (c loggedCreators) IsCreator(ctx context.Context, account, room string) bool {
	ctx, cancel := context.WithTimeout(ctx, creatorTimeout)
	defer cancel()
	rows, err := c.log.Rows(ctx, activity.Query{Kind: activity.Meeting, Event: "meeting.opened", Actor: account, Room: room, Limit: 1})
	return err == nil && len(rows) > 0
}
