package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"
)

// Tx is a transaction, good until the function that got it returns. It is used by one goroutine.
type Tx struct {
	ctx     context.Context
	on      statements
	verdict func(error) verdict // of the engine
	parted  bool                // there is a savepoint
}

// statements runs statements in the transaction of an engine.
type statements interface {
	exec(ctx context.Context, q Query, args []any) (sql.Result, error)
	query(ctx context.Context, q Query, args []any) (*sql.Rows, error)
}

// Context returns the context of the transaction.
func (tx *Tx) Context() context.Context { return tx.ctx }

// Row is what Scan of a row takes: columns in the order of the query.
type Row interface{ Scan(dest ...any) error }

// Exec runs a statement and returns how many rows it changed.
func (tx *Tx) Exec(q Query, args ...any) (int64, error) {
	if err := tx.ctx.Err(); err != nil {
		return 0, err
	}
	r, err := tx.on.exec(tx.ctx, q, args)
	if err != nil {
		return 0, err
	}
	return r.RowsAffected()
}

// One scans the first row that a query returns; ErrNone when there is none.
func (tx *Tx) One(q Query, args []any, dest ...any) (err error) {
	if err := tx.ctx.Err(); err != nil {
		return err
	}
	rows, err := tx.on.query(tx.ctx, q, args)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	if !rows.Next() {
		if err := rows.Err(); err != nil {
			return err
		}
		return ErrNone
	}
	if err := rows.Scan(dest...); err != nil {
		return fmt.Errorf("store: scan: %w", err)
	}
	// An error of a statement that also writes may come with its end.
	for rows.Next() {
	}
	return rows.Err()
}

var (
	savepoint   = plain(`SAVEPOINT part`)
	another     = plain(`RELEASE SAVEPOINT part; SAVEPOINT part`) // one way to the server
	toSavepoint = plain(`ROLLBACK TO SAVEPOINT part`)
)

// plain is a statement that is no domain's.
func plain(text string) Query { return Query{text, text} }

// Try runs f as a part of the transaction that is undone by itself: what f returns then is failed, and the transaction goes on. After err
// it cannot: return that from the function that got the Tx. Parts are not tried within each other.
func (tx *Tx) Try(f func(*Tx) error) (failed, err error) {
	begin := savepoint
	if tx.parted {
		begin = another
	}
	if _, err := tx.on.exec(tx.ctx, begin, nil); err != nil {
		return nil, err
	}
	tx.parted = true
	if failed = f(tx); failed == nil {
		return nil, nil
	}
	if tx.verdict(failed) != final {
		return nil, failed
	}
	if _, err := tx.on.exec(tx.ctx, toSavepoint, nil); err != nil { // a full disk, for one, has ended it all
		return nil, errors.Join(failed, err)
	}
	return failed, nil
}

// All returns what scan makes of each row of a query. The rows are read before it returns: while a query is under way, a
// connection of PostgreSQL does nothing else.
func All[T any](tx *Tx, q Query, args []any, scan func(Row) (T, error)) (out []T, _ error) {
	err := Each(tx, q, args, func(row Row) (bool, error) {
		v, err := scan(row)
		out = append(out, v)
		return true, err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// Each calls visit with the rows of a query until it returns false. visit must not use the transaction.
func Each(tx *Tx, q Query, args []any, visit func(Row) (more bool, err error)) (err error) {
	if err := tx.ctx.Err(); err != nil {
		return err
	}
	rows, err := tx.on.query(tx.ctx, q, args)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for more := true; more && rows.Next(); {
		if more, err = visit(rows); err != nil {
			return fmt.Errorf("store: scan: %w", err)
		}
	}
	return rows.Err()
}

// Micros is how a point in time is stored: a BIGINT of microseconds since 1970, in UTC by nature. The two engines agree on
// little else about time.
func Micros(t time.Time) int64 { return t.UnixMicro() }

// Time is the point in time of a stored one.
func Time(micros int64) time.Time { return time.UnixMicro(micros).UTC() }
