// Package quota limits how many objects an account creates in a UTC day.
//
// The count is kept in the transaction that creates the objects, so it is shared by all nodes,
// survives restarts, and excludes requests that fail.
package quota

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

const secondsPerDay = 24 * 60 * 60

// Table stores the counts.
type Table struct{ add, read store.Query }

// NewTable declares the queries on a table with the columns account, kind, day and used, of which
// the first two are the primary key.
func NewTable(domain *store.Domain, name string) Table {
	return Table{
		add: domain.Query(`INSERT INTO ` + name + ` AS q (account, kind, day, used) VALUES (?, ?, ?, ?) ON CONFLICT (account, kind)
			DO UPDATE SET used = excluded.used + CASE WHEN q.day = excluded.day THEN q.used ELSE 0 END, day = excluded.day`),
		read: domain.Query(`SELECT used FROM ` + name + ` WHERE account = ? AND kind = ?`),
	}
}

// Limit is the daily limit on one kind of object. It is safe for concurrent use.
type Limit struct {
	table   Table
	kind    string
	perDay  int
	refused atomic.Int64
}

// NewLimit returns a limit. kind is a plural noun, which is stored. If perDay is 0, nothing is counted.
func (t Table) NewLimit(kind string, perDay int) *Limit {
	return &Limit{table: t, kind: kind, perDay: perDay}
}

// ExceededError reports that a request would exceed a limit.
type ExceededError struct{ limit *Limit }

// Error implements error.
func (e *ExceededError) Error() string {
	return fmt.Sprintf("an account and its bots can create at most %d %s a day; the count restarts at 00:00 UTC", e.limit.perDay, e.limit.kind)
}

// Charge counts n new objects. After an error, such as an *ExceededError, the caller must roll back.
func (l *Limit) Charge(tx *store.Tx, account string, n int, now time.Time) error {
	if n == 0 || l.perDay == 0 {
		return nil
	}
	if _, err := tx.Exec(l.table.add, account, l.kind, now.Unix()/secondsPerDay, n); err != nil {
		return err
	}
	var used int
	if err := tx.One(l.table.read, []any{account, l.kind}, &used); err != nil || used <= l.perDay {
		return err
	}
	l.refused.Add(1)
	return &ExceededError{l}
}

// CountRefused returns the number of refused requests.
func (l *Limit) CountRefused() int64 { return l.refused.Load() }
