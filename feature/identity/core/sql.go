package core

import (
	"encoding/json"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	incrementCounter = Domain.Query(`INSERT INTO id_counter (name, last) VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET last = id_counter.last + 1 RETURNING last`)
	getCounter       = Domain.Query(`SELECT coalesce(max(last), 0) FROM id_counter WHERE name = ?`)
)

// IncrementCounter returns the next number of a sequence. There are no gaps, because the number is
// taken in the transaction that uses it.
func IncrementCounter(tx *store.Tx, name string) (n int64, err error) {
	err = tx.One(incrementCounter, []any{name}, &n)
	return n, err
}

// ReadCounter returns the last number that IncrementCounter has returned, or 0.
func ReadCounter(tx *store.Tx, name string) (n int64, err error) {
	err = tx.One(getCounter, []any{name}, &n)
	return n, err
}

// QueryOne returns the first row of a query, or store.ErrNone.
func QueryOne[T any](tx *store.Tx, q store.Query, scan func(store.Row) (T, error), args ...any) (out T, err error) {
	rows, err := store.All(tx, q, args, scan)
	if err == nil && len(rows) == 0 {
		err = store.ErrNone
	}
	if err != nil {
		return out, err
	}
	return rows[0], nil
}

// ScanText reads a row of one text column.
func ScanText(r store.Row) (text string, err error) {
	err = r.Scan(&text)
	return text, err
}

// EncodeJSON returns the JSON text for a column.
func EncodeJSON(v any) (string, error) {
	text, err := json.Marshal(v)
	return string(text), err
}

// DecodeJSON decodes the JSON text of a column.
func DecodeJSON(text string, into any) error { return json.Unmarshal([]byte(text), into) }

// DecodeTime decodes a column in which 0 means no time.
func DecodeTime(micros int64) time.Time {
	if micros == 0 {
		return time.Time{}
	}
	return store.Time(micros)
}
