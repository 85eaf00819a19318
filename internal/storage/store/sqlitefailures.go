package store

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// ErrDamaged means that SQLite has found a part of its file to be invalid.
var ErrDamaged = errors.New("the file is damaged")

// getSQLiteCode returns the primary result code of an error of SQLite, and SQLITE_OK for any other error.
func getSQLiteCode(err error) int {
	if s, ok := errors.AsType[*sqlite.Error](err); ok {
		return s.Code() & 0xff // the low byte of an extended code
	}
	return sqlite3.SQLITE_OK
}

// sqliteFailures collects the errors of transactions for the WriteProbe. A file is probed only after
// an error, so that an idle process leaves its disk alone.
type sqliteFailures struct {
	noticed chan struct{} // holds one element if an error has not been followed by a probe
	// damage lasts until the process ends, because a probe reads only a few pages.
	damage atomic.Pointer[error]
}

// noteError takes the result of any transaction.
func (f *sqliteFailures) noteError(err error) {
	switch getSQLiteCode(err) {
	case sqlite3.SQLITE_OK, sqlite3.SQLITE_CONSTRAINT, sqlite3.SQLITE_INTERRUPT:
		return
	case sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB:
		f.damage.CompareAndSwap(nil, new(fmt.Errorf("%w: %w", ErrDamaged, err)))
	}
	select {
	case f.noticed <- struct{}{}:
	default:
	}
}

// watchFile probes an SQLite database after each error, until a read and a write succeed.
func (p *WriteProbe) watchFile(ctx context.Context, e *sqliteEngine) {
	for err := error(nil); ; {
		if err == nil {
			select {
			case <-e.failures.noticed:
			case <-ctx.Done():
			}
		}
		if !cadence.Await(ctx, writeProbeInterval) {
			return
		}
		if err = probeFile(ctx, e); ctx.Err() == nil {
			p.recordResult(err)
		}
	}
}

func probeFile(ctx context.Context, e *sqliteEngine) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout) // longer than busy_timeout, whose error names the cause
	defer cancel()
	err := e.view(ctx, func(tx *Tx) error { return tx.One(findKey, []any{writeProbeScope, ""}, new([]byte), new([]byte)) })
	if !errors.Is(err, ErrNone) {
		return err
	}
	return e.update(ctx, writeProbeRow)
}

// GetFileError returns why an SQLite database is damaged or fails its probes, and nil for PostgreSQL.
// It does not block.
func (p *WriteProbe) GetFileError() error {
	e, ok := p.store.engine.(*sqliteEngine)
	if !ok {
		return nil
	}
	if damage := e.failures.damage.Load(); damage != nil {
		return *damage
	}
	if p.Ready() != nil {
		return *p.lastError.Load()
	}
	return nil
}
