package meetingctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

// Rooms is `sotto ctl rooms`.
type Rooms struct {
	List roomsList `cmd:"" default:"withargs" help:"List open rooms, with or without a meeting."`
	Get  roomsGet  `cmd:"" help:"Show a room and its link."`
}

type (
	roomsList struct {
		After string `help:"Continue the list after this room." placeholder:"ROOM"`
		Limit int    `help:"Maximum number of rooms, up to 1000." default:"100"`
	}
	roomsGet struct{ roomArg }
)

// Run lists a page of rooms.
func (v roomsList) Run(c *ctl.Client) error {
	var page admin.RoomPage
	query := url.Values{"cursor": {v.After}, "limit": {strconv.Itoa(v.Limit)}}
	return c.Call(http.MethodGet, "/rooms?"+query.Encode(), nil, &page, func(w io.Writer) {
		printRooms(w, page.Rooms...)
		if page.Next != "" {
			fmt.Fprintln(c.Stderr, "there are more rooms: continue with --after "+page.Next)
		}
	})
}

// Run shows one room.
func (v roomsGet) Run(c *ctl.Client) error {
	var room admin.Room
	return c.Call(http.MethodGet, "/rooms/"+url.PathEscape(v.Room), nil, &room, func(w io.Writer) {
		printRooms(w, room)
		fmt.Fprintf(w, "\nlink: %s\n", room.URL)
	})
}

func printRooms(w io.Writer, rooms ...admin.Room) {
	fmt.Fprintln(w, "ROOM\tACTIVE\tENCRYPTION\tGUARDED\tOWNER\tREFERENCE")
	for _, r := range rooms {
		fmt.Fprintf(w, "%s\t%t\t%s\t%t\t%s\t%s\n", r.Room, r.Active, r.Encryption, r.Guarded, cmp.Or(r.Owner, r.Application, "-"), r.Reference)
	}
}
