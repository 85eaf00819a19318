package store

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/retention"
)

var (
	selectRetention = own.Query(`SELECT at, jump, elapsed FROM retention_clock WHERE id = 1`)
	upsertRetention = own.Query(`INSERT INTO retention_clock (id, at, jump, elapsed) VALUES (1, ?, ?, ?)
		ON CONFLICT (id) DO UPDATE SET at = excluded.at, jump = excluded.jump, elapsed = excluded.elapsed`)
)

// RetentionClock is a retention.Clock whose state is in the database. Whatever deletes rows by their
// age must take the time from one. It is safe for concurrent use.
type RetentionClock struct {
	store *Store

	mu    sync.Mutex
	clock *retention.Clock
}

// NewRetentionClock returns a clock for a component that starts at the given time. It does not
// access the database. The log may be nil.
func (s *Store) NewRetentionClock(start time.Time, log *slog.Logger) *RetentionClock {
	return &RetentionClock{store: s, clock: retention.NewClock(start, log)}
}

// Limit is retention.Clock.Limit.
func (c *RetentionClock) Limit(lastRun time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clock.Limit(lastRun)
}

// Advance returns the retention time, given the unchanged result of time.Now. Call it at least hourly.
func (c *RetentionClock) Advance(ctx context.Context, now time.Time) (time.Time, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var next retention.State
	err := c.store.Update(ctx, func(tx *Tx) error {
		stored, err := tx.ReadRetention()
		if err != nil {
			return err
		}
		next = c.clock.Advance(stored, now) // a repetition adds no running time
		var jump int64
		if !next.Jump.IsZero() {
			jump = Micros(next.Jump)
		}
		_, err = tx.Exec(upsertRetention, Micros(next.Time), jump, next.Elapsed.Microseconds())
		return err
	})
	return next.Time, err
}

// ReadRetention returns the state of the database's RetentionClock, or zero if none has run.
func (tx *Tx) ReadRetention() (retention.State, error) {
	var at, jump, elapsed int64
	switch err := tx.One(selectRetention, nil, &at, &jump, &elapsed); {
	case errors.Is(err, ErrNone):
		return retention.State{}, nil
	case err != nil:
		return retention.State{}, err
	}
	state := retention.State{Time: time.UnixMicro(at), Elapsed: time.Duration(elapsed) * time.Microsecond}
	if jump != 0 {
		state.Jump = time.UnixMicro(jump)
	}
	return state, nil
}

// RetentionTime returns the retention time to a transaction that deletes rows in passing. It relies
// on another component to advance a RetentionClock of the database.
func (tx *Tx) RetentionTime(now time.Time) (time.Time, error) {
	state, err := tx.ReadRetention()
	if state.Time.IsZero() || now.Sub(state.Time) <= retention.Tolerance {
		return now, err
	}
	return state.Time, nil
}
