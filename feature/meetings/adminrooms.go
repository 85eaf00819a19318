package meetings

import (
	"context"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling"
)

// AdminRooms implements admin.Rooms.
type AdminRooms struct{ Admin *Admin }

// GetRoom implements admin.Rooms.
func (r AdminRooms) GetRoom(ctx context.Context, room string) (admin.Room, error) {
	summary, err := signaling.Inventory{Service: r.Admin.service}.Get(ctx, room)
	if err != nil {
		return admin.Room{}, adminError(err)
	}
	return r.describeRoom(summary), nil
}

// ListRooms implements admin.Rooms.
func (r AdminRooms) ListRooms(ctx context.Context, after string, limit int) (rooms []admin.Room, _ error) {
	summaries, err := signaling.Inventory{Service: r.Admin.service}.List(ctx, after, limit)
	if err != nil {
		return nil, adminError(err)
	}
	for _, summary := range summaries {
		rooms = append(rooms, r.describeRoom(summary))
	}
	return rooms, nil
}

func (r AdminRooms) describeRoom(s signaling.RoomSummary) admin.Room {
	return admin.Room{
		Room: s.Room, Reference: id.FormatReference(s.Room), URL: r.Admin.url + "/m/" + s.Room + s.Encryption.LinkFragment(),
		Active: s.Active, Encryption: s.Encryption.String(), Guarded: s.Guarded, Owner: s.Owner, Application: s.Application,
	}
}
