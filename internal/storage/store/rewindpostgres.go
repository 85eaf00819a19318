package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// checkedServer is set on a connection to the attempt.server that has been checked for a rewind through it.
const checkedServer = "sotto_checked_server"

const undefinedTable = "42P01" // SQLSTATE

// errServerChanged means that a pooler has another server than the one that was checked.
var errServerChanged = errors.New("store: the server behind the pooler has changed")

// runCheckedTransaction is runTransaction on a server that has not gone back, or has been repaired.
func (e *postgresEngine) runCheckedTransaction(ctx context.Context, conn *sql.Conn, a *attempt, f func(*Tx) error) error {
	d := e.rewinds.Load()
	if d == nil {
		return e.runTransaction(ctx, conn, a, f)
	}
	if err := e.checkServer(ctx, conn, a, d); err != nil {
		return err
	}
	if a.kind != writeTx && !a.heartbeat {
		return e.runTransaction(ctx, conn, a, f)
	}
	var lane int64
	select {
	case lane = <-d.lanes: // there is one for each connection
		defer func() { d.lanes <- lane }()
	case <-ctx.Done():
		return ctx.Err()
	}
	a.count = fmt.Sprintf(`INSERT INTO store_lane SELECT %d, %d, 1, %d WHERE %t OR pg_current_xact_id_if_assigned() IS NOT NULL`+countCommit+`;`,
		d.writer, lane, Micros(time.Now()), a.heartbeat)
	epoch := d.getCurrent().epoch
	err := e.runTransaction(ctx, conn, a, f)
	if err == nil && a.commits > 0 {
		d.recordCommit(epoch, lane, a.commits)
	}
	return err
}

// checkServer checks once for each connection, and again after errServerChanged.
func (e *postgresEngine) checkServer(ctx context.Context, conn *sql.Conn, a *attempt, d *rewindDetector) error {
	var data map[string]any // of the connection, which this goroutine holds
	if err := conn.Raw(func(dc any) error {
		data = dc.(postgresConn).Conn.Conn().PgConn().CustomData()
		return nil
	}); err != nil {
		return lost{err}
	}
	if data[checkedServer] != nil {
		return nil
	}
	defer func(kind txKind) { a.kind = kind }(a.kind)
	a.kind = checkTx
	err := d.check(func(f func(*Tx) error) error { return e.runTransaction(ctx, conn, a, f) })
	switch pg, _ := errors.AsType[*pgconn.PgError](err); {
	case err == nil:
		data[checkedServer] = a.server
	case errors.Is(err, ErrUnknown): // but the caller's transaction has not begun
		return lost{errors.New(err.Error())}
	case pg != nil && pg.Code == undefinedTable:
		return errNoEpoch
	}
	return err
}

// countIfCurrent counts a commit, unless the epoch has changed or a lane is behind.
var countIfCurrent = plain(`INSERT INTO store_lane SELECT $1::bigint, $2::bigint, 1, $3::bigint
	WHERE (SELECT max(epoch) FROM store_epoch) = $4 AND NOT EXISTS (
		SELECT FROM unnest($5::bigint[], $6::bigint[]) AS known (lane, commits)
		WHERE known.commits > coalesce((SELECT commits FROM store_lane WHERE writer = $1 AND lane = known.lane), 0))` + countCommit)

// writeHeartbeat checks for a rewind and counts a commit. One statement does both if all is as expected.
func (d *rewindDetector) writeHeartbeat(ctx context.Context, e engine) error {
	d.mu.Lock()
	epoch := d.current.epoch
	var lanes, counts []int64
	for lane, commits := range d.known.Databases[d.current.first].Commits {
		lanes, counts = append(lanes, lane), append(counts, commits)
	}
	d.mu.Unlock()
	var lane, commits int64
	select {
	case lane = <-d.lanes:
	case <-ctx.Done():
		return ctx.Err()
	}
	err := e.transact(ctx, &attempt{kind: probeTx, autocommit: true}, func(tx *Tx) error {
		return tx.One(countIfCurrent, []any{d.writer, lane, Micros(time.Now()), epoch, lanes, counts}, &commits)
	})
	if err == nil {
		d.recordCommit(epoch, lane, commits)
		d.mu.Lock()
		d.adopt(d.current) // notes a promotion
		d.mu.Unlock()
	}
	if d.lanes <- lane; !errors.Is(err, ErrNone) {
		return err
	}
	return d.check(func(f func(*Tx) error) error { return e.transact(ctx, &attempt{kind: probeTx, heartbeat: true}, f) })
}
