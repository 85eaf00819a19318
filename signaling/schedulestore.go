package signaling

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// maxScheduled limits the scheduled meetings of one account. A series counts as one.
	maxScheduled = 100
	// scheduleRetention is how long a meeting keeps its title and organizer after its last occurrence.
	scheduleRetention = HostLife
)

const (
	scheduleColumns = `room, account, uid, code, title, local_start, time_zone, minutes, repeat_rule, repeat_until, ends, revision`
	roomIsOpen      = `NOT EXISTS (SELECT 1 FROM closed_room WHERE closed_room.room = scheduled_meeting.room)`
)

var (
	selectScheduledRoom    = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_meeting WHERE room = ? AND ends > ?`)
	selectScheduledAccount = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_meeting WHERE account = ? AND ends > ? AND ` + roomIsOpen)
	countScheduled         = Domain.Query(`SELECT COUNT(*) FROM scheduled_meeting WHERE account = ?`)
	insertScheduled        = Domain.Query(`INSERT INTO scheduled_meeting (` + scheduleColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0)`)
	deleteScheduledRoom    = Domain.Query(`DELETE FROM scheduled_meeting WHERE room = ? AND NOT EXISTS (SELECT 1 FROM scheduled_invitee i WHERE i.room = scheduled_meeting.room)`)
	advanceRevision        = Domain.Query(`UPDATE scheduled_meeting SET revision = revision + 1 WHERE room = ?`)
	deleteScheduledExpired = Domain.Query(`DELETE FROM scheduled_meeting WHERE ends <= ?`)
	deleteScheduledPast    = Domain.Query(`DELETE FROM scheduled_meeting WHERE account = ? AND (ends <= ? OR NOT (` + roomIsOpen + `))`)
)

var errScheduleFull = refuse(wire.Conflict, fmt.Sprintf("an account can have at most %d scheduled meetings", maxScheduled), "cancel a meeting first")

// scheduleEntry is a row of scheduled_meeting.
type scheduleEntry struct {
	wire.ScheduleRequest
	room, account, uid, code string
	ends                     time.Time
	revision                 int64
}

func (e scheduleEntry) length() time.Duration { return time.Duration(e.Minutes) * time.Minute }

// scheduleStore keeps scheduled meetings in the database that all nodes share.
type scheduleStore struct{ rooms *Rooms }

// checkLimit fails if the account cannot schedule another meeting.
func (s scheduleStore) checkLimit(ctx context.Context, account string) error {
	return s.rooms.quota.countRefusal(s.rooms.db.Update(ctx, func(tx *store.Tx) error { return makeScheduleSpace(tx, account) }))
}

// makeScheduleSpace deletes expired meetings and, for an account at its limit, those that are over.
func makeScheduleSpace(tx *store.Tx, account string) error {
	now, err := tx.RetentionTime(time.Now())
	if err != nil {
		return err
	}
	if _, err := tx.Exec(deleteScheduledExpired, store.Micros(now.Add(-scheduleRetention))); err != nil {
		return err
	}
	var count int64
	if err := tx.One(countScheduled, []any{account}, &count); err != nil || count < maxScheduled {
		return err
	}
	deleted, err := tx.Exec(deleteScheduledPast, account, store.Micros(now))
	if err == nil && count-deleted >= maxScheduled {
		return errScheduleFull
	}
	return err
}

func (s scheduleStore) insert(ctx context.Context, e scheduleEntry) error {
	return s.rooms.db.Update(ctx, func(tx *store.Tx) error {
		if err := makeScheduleSpace(tx, e.account); err != nil {
			return err
		}
		if _, err := tx.Exec(upsertOwner, e.room, e.account); err != nil { // the room outlasts the meeting
			return err
		}
		_, err := tx.Exec(insertScheduled, e.room, e.account, e.uid, e.code, e.Title, e.Start, e.TimeZone, int64(e.Minutes),
			string(e.Repeat), e.RepeatUntil, store.Micros(e.ends))
		return err
	})
}

// cancel closes the room of a scheduled meeting. It deletes the meeting unless invitees have to be told.
func (s scheduleStore) cancel(ctx context.Context, room string) error {
	return s.rooms.db.Update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(deleteScheduledRoom, room); err != nil {
			return err
		}
		if _, err := tx.Exec(advanceRevision, room); err != nil {
			return err
		}
		_, err := tx.Exec(closeRoom, room, store.Micros(time.Now()))
		return err
	})
}

// findRoom returns the meeting that is scheduled in a room, or store.ErrNone.
func (s scheduleStore) findRoom(ctx context.Context, room string) (scheduleEntry, error) {
	entries, err := s.query(ctx, selectScheduledRoom, room, time.Now().Add(-scheduleRetention))
	if err != nil {
		return scheduleEntry{}, err
	}
	if len(entries) == 0 {
		return scheduleEntry{}, store.ErrNone
	}
	return entries[0], nil
}

// listUpcoming returns an account's meetings that are not over.
func (s scheduleStore) listUpcoming(ctx context.Context, account string) ([]scheduleEntry, error) {
	return s.query(ctx, selectScheduledAccount, account, time.Now())
}

func (s scheduleStore) query(ctx context.Context, q store.Query, key string, endsAfter time.Time) (entries []scheduleEntry, err error) {
	err = s.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
		entries, err = store.All(tx, q, []any{key, store.Micros(endsAfter)}, scanScheduleEntry)
		return err
	})
	return entries, err
}

func scanScheduleEntry(row store.Row) (scheduleEntry, error) { return scanScheduleColumns(row) }

// scanScheduleColumns reads scheduleColumns, and any further columns into more.
func scanScheduleColumns(row store.Row, more ...any) (e scheduleEntry, err error) {
	var minutes, ends int64
	var repeat string
	err = row.Scan(append([]any{&e.room, &e.account, &e.uid, &e.code, &e.Title, &e.Start, &e.TimeZone, &minutes, &repeat, &e.RepeatUntil, &ends, &e.revision}, more...)...)
	e.Minutes, e.Repeat, e.ends = int(minutes), wire.Recurrence(repeat), store.Time(ends)
	return e, err
}

func isUnscheduled(err error) bool { return errors.Is(err, store.ErrNone) }
