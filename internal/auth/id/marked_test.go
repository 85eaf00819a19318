package id_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

func TestMarkedRoomID(t *testing.T) {
	rooms := id.NewRooms([32]byte{1})
	marked := rooms.NewMarked()
	if parsed, ok := rooms.Parse(marked); !ok || parsed != marked || !rooms.IsMarked(marked) {
		t.Errorf("%s is not a valid, marked ID", marked)
	}
	for _, other := range []string{rooms.New(), rooms.Personal("u_1"), id.NewRooms([32]byte{2}).NewMarked(), "", marked[:8]} {
		if rooms.IsMarked(other) {
			t.Errorf("%q is marked", other)
		}
	}
}
