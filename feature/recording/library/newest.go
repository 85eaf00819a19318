package library

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// listNewestChains is listChains for all rooms, but only the first count recordings are reliable.
//
// The ID of a part begins with its start time, so the catalog tells in which rooms the newest
// recordings are, and only those rooms are read. A part on another node counts once that node has
// registered it, which takes at most pollInterval.
func (l *Library) listNewestChains(ctx context.Context, count int) ([]chain, error) {
	for parts := count + count/8 + 1; ; parts *= 2 { // some continue a recording, or are unreachable
		rooms, oldest, err := l.findNewestRooms(ctx, parts)
		if err != nil {
			return nil, err
		}
		chains, err := l.listChains(ctx, rooms)
		if rooms == nil || err != nil && !isPartial(err) || len(chains) >= count && cutStartTime(chains[count-1][0].ID) > cutStartTime(oldest) {
			return chains, err
		}
	}
}

// findNewestRooms returns the rooms of the newest parts, and the ID of the oldest of those parts. It
// returns nil if the catalog has fewer than count.
func (l *Library) findNewestRooms(ctx context.Context, count int) (rooms []string, oldest string, err error) {
	var newest []catalog.Directory
	if err := l.view(ctx, func(tx *store.Tx) (err error) {
		newest, err = catalog.ListNewestParts(tx, count)
		return err
	}); err != nil || len(newest) < count {
		return nil, "", err
	}
	if oldest = newest[count-1].ID; l.cfg.Directory != "" {
		rooms, err = l.index.listRoomsSince(oldest)
	}
	for _, d := range newest {
		rooms = append(rooms, d.Room)
	}
	slices.Sort(rooms)
	return slices.Compact(rooms), oldest, err
}

func cutStartTime(id string) string {
	start, _, _ := strings.Cut(id, "-")
	return start
}
