package directory

import (
	"context"
	"embed"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is this package's store schema: the owners of rooms and the heartbeats of nodes.
var Domain = store.NewDomain("directory", migrations)

const (
	// reservationTime is how long a row binds a room to a node that does not announce it.
	reservationTime = 10 * time.Second
	sweepInterval   = 30 * time.Second
	retryInterval   = time.Second
	rowsPerWrite    = 100
)

const (
	selectRows = `SELECT room, node, instance, updated FROM room_owner`
	upsertRow  = `INSERT INTO room_owner (room, node, instance, generation, updated) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (room) DO UPDATE SET node = excluded.node, instance = excluded.instance,
		generation = excluded.generation, updated = excluded.updated`
)

var (
	getRow     = Domain.Query(selectRows + ` WHERE room = ?`)
	listRows   = Domain.Query(selectRows + ` WHERE updated < ?`)
	replaceRow = Domain.Query(upsertRow)
	advanceRow = Domain.Query(upsertRow + ` WHERE room_owner.instance < excluded.instance
		OR room_owner.instance = excluded.instance AND room_owner.generation <= excluded.generation`)
	deleteEnded = Domain.Query(`DELETE FROM room_owner WHERE room = ? AND instance = ?`)
	deleteStale = Domain.Query(`DELETE FROM room_owner WHERE room = ? AND updated = ?`)
)

// row is the stored owner of a room.
type row struct {
	room     string
	node     node.ID
	instance int64
	updated  int64
	started  bool // false for a reservation
}

func (r row) recent() bool { return time.Since(store.Time(r.updated)).Abs() < reservationTime }

// rowInstance maps an instance to a positive BIGINT, keeping the order.
func rowInstance(instance uint64) int64 { return int64(instance>>1) | 1 }

func scanRow(columns store.Row) (r row, err error) {
	err = columns.Scan(&r.room, &r.node, &r.instance, &r.updated)
	r.started = r.instance != 0
	return r, err
}

// readRow returns the row of a room, or ErrNoMeeting.
func readRow(tx *store.Tx, room string) (row, error) {
	found, err := store.All(tx, getRow, []any{room}, scanRow)
	if err != nil {
		return row{}, err
	}
	if len(found) == 0 {
		return row{}, ErrNoMeeting
	}
	return found[0], nil
}

func reserveRow(tx *store.Tx, room string, owner node.ID) error {
	_, err := tx.Exec(replaceRow, room, string(owner), int64(0), int64(0), store.Micros(time.Now()))
	return err
}

// rows keeps the database in step with this node's meetings, in the background.
type rows struct {
	self    node.ID
	db      Database
	log     *slog.Logger
	changes *queue
}

func (r *rows) writeChanges(ctx context.Context) {
	for {
		select {
		case <-r.changes.ready:
		case <-ctx.Done():
			return
		}
		failed := false
		for batch := range slices.Chunk(r.changes.drain(), rowsPerWrite) {
			if failed = failed || !r.report(ctx, r.write(ctx, batch)); failed {
				r.changes.requeue(batch)
			}
		}
		if failed {
			run.Sleep(ctx, retryInterval)
		}
	}
}

func (r *rows) write(ctx context.Context, batch []announcement) error {
	return r.db.Update(ctx, func(tx *store.Tx) (err error) {
		for _, a := range batch {
			if a.State == stateOwned {
				_, err = tx.Exec(advanceRow, a.Room, string(r.self), rowInstance(a.Instance), int64(a.Generation), store.Micros(time.Now()))
			} else {
				_, err = tx.Exec(deleteEnded, a.Room, rowInstance(a.Instance))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// sweep deletes the rows that are past their reservation and that stale selects.
func (r *rows) sweep(ctx context.Context, stale func(row) bool) {
	var old []row
	err := r.db.Poll(ctx, func(tx *store.Tx) (err error) {
		old, err = store.All(tx, listRows, []any{store.Micros(time.Now().Add(-reservationTime))}, scanRow)
		return err
	})
	if !r.report(ctx, err) {
		return
	}
	for batch := range slices.Chunk(slices.DeleteFunc(old, func(x row) bool { return !stale(x) }), rowsPerWrite) {
		r.report(ctx, r.db.Update(ctx, func(tx *store.Tx) error {
			for _, x := range batch {
				if _, err := tx.Exec(deleteStale, x.room, x.updated); err != nil {
					return err
				}
			}
			return nil
		}))
	}
}

// report logs an unexpected error and reports whether there was no error at all.
func (r *rows) report(ctx context.Context, err error) bool {
	if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
		r.log.Warn("room directory not updated in the database", "err", err)
	}
	return err == nil
}
