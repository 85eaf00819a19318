package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// Rooms describes the open rooms, whether or not they have a meeting. An error that wraps ErrNotFound
// reports that the given room does not exist.
type Rooms interface {
	GetRoom(ctx context.Context, room string) (Room, error)
	// ListRooms returns up to limit rooms whose IDs follow after.
	ListRooms(ctx context.Context, after string, limit int) ([]Room, error)
}

// Room is an open room.
type Room struct {
	Room        string `json:"room" doc:"Room ID, as in the meeting link. A caller without meetings:create gets the reference instead."`
	Reference   string `json:"reference" doc:"Names the room in logs, and does not admit to it."`
	URL         string `json:"url" doc:"Meeting link."`
	Active      bool   `json:"active" doc:"Whether a meeting is running in the room."`
	Encryption  string `json:"encryption" enum:"off,preferred,required,zero-trust" doc:"End-to-end encryption policy of the room."`
	Guarded     bool   `json:"guarded" doc:"Whether only a host can make a meeting fall back to hop-by-hop encryption."`
	Owner       string `json:"owner,omitempty" doc:"ID of the account that owns the room."`
	Application string `json:"application,omitempty" doc:"Application whose tokens alone the room admits."`
}

// RoomPage is a part of the list of rooms.
type RoomPage struct {
	Rooms []Room `json:"rooms" nullable:"false"`
	Next  string `json:"next,omitempty" doc:"The parameter cursor of the next page; omitted on the last one."`
}

// GetRoom finds no room.
func (None) GetRoom(context.Context, string) (Room, error) { return Room{}, ErrNotFound }

// ListRooms lists no room.
func (None) ListRooms(context.Context, string, int) ([]Room, error) { return nil, nil }

type (
	roomQuery struct {
		Cursor string `query:"cursor" maxLength:"64" doc:"The member next of the previous page."`
		Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	}
	roomPage struct{ Body RoomPage }
	oneRoom  struct{ Body Room }
)

func registerRooms(api huma.API, o operations) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "list-rooms", Method: http.MethodGet, Path: "/admin/v1/rooms",
		Summary: "List open rooms, with or without a meeting", Errors: []int{http.StatusUnauthorized, http.StatusServiceUnavailable},
	}), func(ctx context.Context, in *roomQuery) (*roomPage, error) {
		rooms, err := o.cfg.Rooms.ListRooms(ctx, in.Cursor, in.Limit+1)
		if errors.Is(err, ErrNotFound) {
			return nil, problem.New(http.StatusUnprocessableEntity, "the parameter cursor is invalid", "omit it, or pass the member next of the previous page")
		} else if err != nil {
			return nil, o.refusal("list rooms", err)
		}
		page := RoomPage{Rooms: append([]Room{}, rooms[:min(len(rooms), in.Limit)]...)}
		if len(rooms) > in.Limit {
			page.Next = rooms[in.Limit-1].Reference
		}
		return &roomPage{page}, nil
	})
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsRead, huma.Operation{
		OperationID: "get-room", Method: http.MethodGet, Path: "/admin/v1/rooms/{room}",
		Summary: "Get an open room, with or without a meeting", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusServiceUnavailable},
	}), func(ctx context.Context, in *inRoom) (*oneRoom, error) {
		room, err := o.cfg.Rooms.GetRoom(ctx, in.Room)
		if err != nil {
			return nil, o.refusal("get room "+in.Room, err)
		}
		return &oneRoom{room}, nil
	})
}
