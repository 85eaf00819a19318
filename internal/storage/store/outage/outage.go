// Package outage has the errors of package store that ask a client to repeat its request. Code that only
// classifies errors imports it, and thereby no database engine.
package outage

import "errors"

// See store.ErrUnavailable and store.ErrUnknown.
var (
	ErrUnavailable = errors.New("store: the database is unavailable")
	ErrUnknown     = errors.New("store: commit outcome unknown: retry with the same idempotency key")
)
