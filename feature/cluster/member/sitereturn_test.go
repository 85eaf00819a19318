package member

import (
	"log/slog"
	"testing"

	"github.com/sotto-edge/sotto/signaling/roomcopy"
)

func TestLostMeetingLacksTheSitesLaterRules(t *testing.T) {
	s := &localSite{rooms: roomcopy.New(roomcopy.Config{Log: slog.Default(), IsCutOff: func() bool { return true }})}
	receive := func(version int64, r roomcopy.Record) {
		s.rooms.Receive(roomcopy.Entry{Room: "r", Record: r, Version: version})
	}
	want := func(step string, isCurrent bool) {
		t.Helper()
		if id, ok := s.findCurrentInstance("r"); ok != isCurrent || id != 7 {
			t.Errorf("%s: instance %d, current %t", step, id, ok)
		}
	}
	s.noteInstance("r", 7, true)
	receive(1, roomcopy.Record{Barred: "a"})
	want("its own removal", true)
	s.noteInstance("r", 7, false)
	receive(2, roomcopy.Record{Barred: "a", Met: true, Code: "1"})
	want("a change that admits nobody", true)
	receive(3, roomcopy.Record{Barred: "a b"})
	s.noteInstance("r", 7, false)
	want("a removal in a later meeting", false)
}
