package messagingtest

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row A13: a room can be got and listed before anyone joins it, and until it is closed.
func TestIdleRoomsAreListed(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	root, viewer := newRootCaller(t, lab), newTokenCaller(t, lab, "viewer", "viewer")
	var want []admin.Room
	for query, policy := range map[string]string{"": "preferred", "?guarded=false": "preferred", "?encryption=required": "required", "?encryption=zero-trust": "zero-trust"} {
		created := decodeJSON[admin.Meeting](t, root.expect(t, http.StatusCreated, "POST", "/conferences"+query, ""))
		room := getAdmin[admin.Room](t, root, "/rooms/"+created.Room)
		if created.Encryption != policy || room.Encryption != policy || room.URL != created.URL || room.Guarded != created.Guarded || room.Active {
			t.Errorf("%q: created %+v, got %+v", query, created, room)
		}
		want = append(want, room)
	}
	if hint := root.expect(t, http.StatusNotFound, "GET", "/conferences/"+want[0].Room, ""); !strings.Contains(hint, "/admin/v1/rooms") {
		t.Errorf("the refusal does not lead to the rooms: %s", hint)
	}
	closed := decodeJSON[admin.Meeting](t, root.expect(t, http.StatusCreated, "POST", "/conferences", ""))
	root.expect(t, http.StatusNoContent, "DELETE", "/conferences/"+closed.Room, "")
	root.expect(t, http.StatusNotFound, "GET", "/rooms/"+closed.Room, "")
	root.expect(t, http.StatusUnprocessableEntity, "GET", "/rooms?cursor=none", "")

	slices.SortFunc(want, func(a, b admin.Room) int { return strings.Compare(a.Room, b.Room) })
	if page := getAdmin[admin.RoomPage](t, root, "/rooms"); !slices.Equal(page.Rooms, want) || page.Next != "" {
		t.Errorf("got %+v, want %+v", page, want)
	}
	cursor := ""
	for _, room := range want { // a viewer pages through the list, and learns no ID that admits
		text := viewer.expect(t, http.StatusOK, "GET", "/rooms?limit=1&cursor="+cursor, "")
		page := decodeJSON[admin.RoomPage](t, text)
		if cursor = page.Next; len(page.Rooms) != 1 || page.Rooms[0].Room != room.Reference || strings.Contains(text, room.Room) {
			t.Fatalf("a viewer gets %s for %+v", text, room)
		}
	}
	if cursor != "" {
		t.Errorf("the last page leads to %s", cursor)
	}
	for _, args := range [][]string{{"rooms"}, {"rooms", "get", want[0].Reference}} {
		if out := must.Get(lab.Ctl(must.Context(t), args...))(t); !strings.Contains(out, want[0].Room) {
			t.Errorf("ctl %v prints %s", args, out)
		}
	}
}
