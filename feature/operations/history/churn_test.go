package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func addVisits(t *tracker, room string, count int, at time.Time) {
	for i := range count {
		t.addEvent(signaling.LifeEvent{Type: signaling.ParticipantLeft, Room: room, Who: signaling.Person{ID: fmt.Sprint("p_", i), Name: "guest"}, At: at})
	}
}

func TestChurnLeavesMemoryForOtherRooms(t *testing.T) {
	tracker, now := newTracker("n1"), time.Now()
	addVisits(tracker, "busy", maxTracked, now)
	addVisits(tracker, "quiet", 1, now)
	if tracker.segments[segmentKey{"quiet", "p_0"}] == nil {
		t.Error("the other room's participant is dropped")
	}
	tracker.markWritten(now, tracker.listDue(now, true))
	tracker.listDue(now, true)
	if addVisits(tracker, "busy", 1, now); len(tracker.segments) != 1 {
		t.Errorf("%d segments after the write, want the new one", len(tracker.segments))
	}
}

func TestChurnPushesOutNoOtherMeeting(t *testing.T) {
	withNodes(t, func(t *testing.T, h, _ *History, _ *config.History) {
		const limit = deleteBatch + 10
		now := time.Now()
		attend(t, h, rooms.New(), "ann", now.Add(-time.Hour))
		addVisits(h.tracker, rooms.New(), limit+20, now)
		must.Succeed(t, h.write(t.Context(), now, h.tracker.listDue(now, true)), h.prune(t.Context(), now, limit))
		var stored int
		must.Succeed(t, h.cfg.Store.View(t.Context(), func(tx *store.Tx) error { return tx.One(countSegments, nil, &stored) }))
		if got := listNamesOf(t, h, adminops.HistoryQuery{Search: "ann"}); got != "[ann]" || stored != limit {
			t.Errorf("%d segments, and the earlier meeting is %q", stored, got)
		}
	})
}
