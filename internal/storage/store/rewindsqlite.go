package store

import (
	"context"
	"errors"
	"time"
)

var (
	selectTotalChanges = plain(`SELECT total_changes()`)
	countSQLiteCommit  = plain(`INSERT INTO store_lane VALUES (?, 0, 1, ?)` + countCommit)
)

// commitCounted commits the writer's transaction. One without changes is not counted, and so writes nothing.
func (e *sqliteEngine) commitCounted(ctx context.Context) error {
	d := e.rewinds.Load()
	if d == nil {
		return e.command(ctx, "COMMIT")
	}
	tx := &Tx{ctx: ctx, on: (*sqliteWriter)(e)}
	var changes, commits int64
	if err := tx.One(selectTotalChanges, nil, &changes); err != nil || changes == e.countedChanges {
		return errors.Join(err, e.command(ctx, "COMMIT"))
	}
	err := tx.One(countSQLiteCommit, []any{d.writer, Micros(time.Now())}, &commits)
	if e.countedChanges = changes + 1; err == nil {
		err = e.command(ctx, "COMMIT")
	}
	if err == nil {
		d.recordCommit(d.getCurrent().epoch, 0, commits)
	}
	return err
}
