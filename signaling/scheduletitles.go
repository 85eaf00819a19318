package signaling

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var selectTitles = Domain.Query(`SELECT room, title FROM scheduled_meeting LEFT JOIN room_origin USING (room)
	WHERE room IN (?` + strings.Repeat(`, ?`, roomsPerRead-1) + `) AND COALESCE(organization, '') IN ('', ?)`)

// ReadTitles returns the titles of the meetings that are scheduled in rooms, by canonical room ID. It omits
// the rooms of other organizations, whose titles are not for this one's administrators.
func (r *Rooms) ReadTitles(ctx context.Context, rooms []string) (map[string]string, error) {
	titles := map[string]string{}
	if r.db == nil || len(rooms) == 0 {
		return titles, nil
	}
	scan := func(row store.Row) (room string, err error) {
		var title string
		err = row.Scan(&room, &title)
		titles[room] = title
		return room, err
	}
	return titles, r.db.View(ctx, func(tx *store.Tx) error {
		for batch := range slices.Chunk(rooms, roomsPerRead) {
			if _, err := store.All(tx, selectTitles, append(padBatch(batch), r.organization), scan); err != nil {
				return err
			}
		}
		return nil
	})
}
