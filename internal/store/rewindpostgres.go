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
