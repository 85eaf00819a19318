package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
)

// roomRead is a room's record from one statement. A node with a region may be far from the database, so it
// answers the several reads of one step from such a record, which it carries in the step's context.
type roomRead struct {
	room   string
	record roomcopy.Record

	// The state of this node just before the statement. Only Service.readAhead sets it.
	began     time.Time
	revision  int64 // see ownerRules.readRevision
	unsaved   meetingRecord
	isUnsaved bool
}

type roomReadKey struct{}

// findRead returns the read of a room in a context, or nil.
func findRead(ctx context.Context, room string) *roomRead {
	if read, _ := ctx.Value(roomReadKey{}).(*roomRead); read != nil && read.room == room {
		return read
	}
	return nil
}

// dropRead returns a context in which every read goes to the database.
func dropRead(ctx context.Context) context.Context {
	return context.WithValue(ctx, roomReadKey{}, (*roomRead)(nil))
}

// findRecord returns a room from the site's copy or from the context, and false if the database must answer.
func (r *Rooms) findRecord(ctx context.Context, room string) (roomcopy.Record, bool) {
	if record, ok := r.getCopy().Get(room); ok {
		return record, true
	}
	if read := findRead(ctx, room); read != nil {
		return read.record, true
	}
	return roomcopy.Record{}, false
}

// addRead completes a read and returns a context with it. If that fails, or on a node without a region, it
// returns ctx, and each step reads for itself.
func (r *Rooms) addRead(ctx context.Context, read roomRead) context.Context {
	if c := r.getCopy(); c == nil || c.IsCutOff() || r.db.Poll(ctx, func(tx *store.Tx) error {
		records, err := readRecords(tx, []string{read.room})
		read.record = records[read.room]
		return err
	}) != nil {
		return ctx
	}
	return context.WithValue(ctx, roomReadKey{}, &read)
}

// readAhead returns a context with all that opening a room reads. A room with changes of the site is left
// to the merge, which must store them first.
func (s *Service) readAhead(ctx context.Context, owner *ownerRules) context.Context {
	read := roomRead{room: owner.room.id, began: time.Now()}
	if c := s.cfg.getRoomCopy(); c == nil || c.HasChanges(read.room) {
		return ctx
	}
	read.revision = owner.readRevision()
	s.access.mu.Lock()
	read.unsaved, read.isUnsaved = s.access.unsaved[read.room]
	s.access.mu.Unlock()
	return s.cfg.Rooms.addRead(ctx, read)
}
