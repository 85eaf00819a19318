// Package sharedstate stores small named values that all instances of a process must agree on, in
// the database that they share: leases, lockouts, one-time keys. Values are JSON and may expire.
package sharedstate

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
)

const undefinedTable = "42P01" // SQLSTATE

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the table of this package.
var Domain = store.NewDomain("shared", migrations)

var (
	selectValue   = Domain.Query(`SELECT value FROM shared_value WHERE name = ? AND (expires = 0 OR expires > ?)`)
	insertValue   = Domain.Query(`INSERT INTO shared_value (name, value, expires) VALUES (?, ?, ?) ON CONFLICT (name) DO NOTHING`)
	upsertValue   = Domain.Query(`INSERT INTO shared_value (name, value, expires) VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE SET value = excluded.value, expires = excluded.expires`)
	deleteValue   = Domain.Query(`DELETE FROM shared_value WHERE name = ?`)
	countExpired  = Domain.Query(`SELECT count(*) FROM shared_value WHERE expires > 0 AND expires <= ?`)
	deleteExpired = Domain.Query(`DELETE FROM shared_value WHERE expires > 0 AND expires <= ?`)
)

// Get decodes a value into out, and reports whether it exists and has not expired.
func Get(tx *store.Tx, name string, now time.Time, out any) (bool, error) {
	var text string
	switch err := tx.One(selectValue, []any{name, store.Micros(now)}, &text); {
	case errors.Is(err, store.ErrNone):
		return false, nil
	case err != nil:
		return false, err
	}
	if err := json.Unmarshal([]byte(text), out); err != nil {
		return false, fmt.Errorf("sharedstate: decode %s: %w", name, err)
	}
	return true, nil
}

// Inspect is Get in a PostgreSQL database from [store.Inspect], which may lack the table.
func Inspect(ctx context.Context, db *store.Store, name string, out any) (found bool, err error) {
	domains, err := db.PostgresDomains(ctx)
	if err != nil || !slices.Contains(domains, Domain.Name()) {
		return false, err
	}
	err = db.View(ctx, func(tx *store.Tx) (err error) {
		found, err = Get(tx, name, time.Time{}, out)
		return err
	})
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == undefinedTable {
		return false, nil // a first start has not reached the migration that creates it
	}
	return found, err
}

// Put stores a value until it expires, or forever if expires is zero.
func Put(tx *store.Tx, name string, value any, expires time.Time) error {
	_, err := write(tx, upsertValue, name, value, expires)
	return err
}

// Add is Put unless the name is taken, and reports whether it stored the value. An expired value
// keeps its name until it is purged.
func Add(tx *store.Tx, name string, value any, expires time.Time) (bool, error) {
	return write(tx, insertValue, name, value, expires)
}

func write(tx *store.Tx, query store.Query, name string, value any, expires time.Time) (bool, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return false, fmt.Errorf("sharedstate: encode %s: %w", name, err)
	}
	var micros int64
	if !expires.IsZero() {
		micros = store.Micros(expires)
	}
	rows, err := tx.Exec(query, name, string(text), micros)
	return rows > 0, err
}

// Delete removes a value and reports whether it existed.
func Delete(tx *store.Tx, name string) (bool, error) {
	rows, err := tx.Exec(deleteValue, name)
	return rows > 0, err
}

// Agree returns the first value that any instance has proposed for a name.
func Agree(ctx context.Context, db *store.Store, name, proposal string) (agreed string, err error) {
	err = db.Update(ctx, func(tx *store.Tx) error {
		if _, err := Add(tx, name, proposal, time.Time{}); err != nil {
			return err
		}
		_, err := Get(tx, name, time.Time{}, &agreed)
		return err
	})
	return agreed, err
}

// Purge deletes the values that have expired.
func Purge(ctx context.Context, db *store.Store, now time.Time) error {
	var expired int64
	if err := db.Poll(ctx, func(tx *store.Tx) error {
		return tx.One(countExpired, []any{store.Micros(now)}, &expired)
	}); err != nil || expired == 0 {
		return err
	}
	return db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(deleteExpired, store.Micros(now))
		return err
	})
}

// NewPurgeJob returns a job that calls Purge every minute.
func NewPurgeJob(db *store.Store, log *slog.Logger) *periodic.Job {
	return &periodic.Job{
		Name: "shared_state_purge", Interval: time.Minute,
		Do:      func(ctx context.Context) error { return Purge(ctx, db, time.Now()) },
		OnError: func(err error) { log.Warn("cannot delete expired shared values", "err", err) },
	}
}
