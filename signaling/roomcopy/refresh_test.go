package roomcopy

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// tracedDatabase records the calls, and fails the first merge.
type tracedDatabase struct {
	Database
	failure error
	calls   []string
}

func (d *tracedDatabase) MergeRoom(_ context.Context, e Entry) error {
	if d.calls = append(d.calls, "merge "+e.Room); len(d.calls) == 1 {
		return d.failure
	}
	return nil
}

func (*tracedDatabase) ReadRooms(_ context.Context, rooms []string) (Snapshot, error) {
	s := Snapshot{Rooms: map[string]Record{}}
	for _, room := range rooms {
		s.Rooms[room] = Record{}
	}
	return s, nil
}

func (d *tracedDatabase) ApplyRooms(_ context.Context, rooms map[string]Record) {
	d.calls = append(d.calls, "apply "+strings.Join(slices.Sorted(maps.Keys(rooms)), " "))
}

func TestMeetingWaitsOnlyForItsOwnMerge(t *testing.T) {
	for failure, want := range map[error]string{
		nil:                   "merge 1, apply 1, merge 2, apply 2, merge idle, apply a b idle",
		errors.New("refused"): "merge 1, merge 2, apply 2, merge idle, apply a b idle",
		store.ErrUnavailable:  "merge 1",
	} {
		db := &tracedDatabase{failure: failure}
		c := New(Config{Database: db, HasMeeting: func(room string) bool { return room != "idle" }})
		for _, room := range []string{"a", "b", "idle"} {
			c.Receive(Entry{Room: room, Record: Record{Met: true}, Version: 1})
		}
		err := c.refreshActive(t.Context())
		first, second := "a", "b"
		if db.calls[0] == "merge b" {
			first, second = second, first
		}
		want = strings.NewReplacer("1", first, "2", second).Replace(want)
		if got := strings.Join(db.calls, ", "); got != want || !errors.Is(err, failure) || c.HasChanges(first) != (failure != nil) {
			t.Errorf("got %q and %v, want %q and %v", got, err, want, failure)
		}
	}
}
