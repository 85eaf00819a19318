// Package store implements durable SQL storage with one schema and one set of queries on two
// engines: a local SQLite file, or PostgreSQL 15 and later.
//
// Declare tables and queries with [NewDomain], call [Open], then use [Store.Update] and
// [Store.View]. The package owns connections, transactions and schema versions; each Domain owns
// its SQL. docs/operate/storage.md covers both engines for operators.
//
// Guarantees:
//   - A write that Update has acknowledged is on disk, including on synchronous standbys.
//   - Transactions are serializable on both engines.
//   - Conflicts and failovers are retried for a bounded time, and then reported.
//   - A lost client or server is detected by the other side (docs/reference/storage.md#timeouts).
//   - However a context ends, no connection stays in a transaction.
//   - A commit whose outcome cannot be determined returns ErrUnknown, never success.
//   - A database written by a newer version is not modified.
//   - With [DetectRewinds], the loss of an acknowledged write is noticed before the database is used again.
//
// There is no object mapping, query builder or row cache. Callers must encrypt secrets before
// storing them.
package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/outage"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

// Errors to match. ErrUnknown is the one to take seriously: the write may be there or not. Once knows how to go on.
var (
	ErrNone    = errors.New("store: no such row")
	ErrUnknown = outage.ErrUnknown
	ErrNewer   = errors.New("store: database was written by a newer version")
	ErrClosed  = errors.New("store: closed")
	ErrReused  = errors.New("store: idempotency key was already used for a different request")
)

// Config is where the database is and what is in it.
type Config struct {
	// Database is the path of an SQLite file, which is made when it is not there, or a PostgreSQL address: postgres://… or
	// host=… with as many hosts as there are nodes. The one that takes writes is found among them.
	Database string
	// Domains are whose tables are there. The store's own, for idempotency keys, comes by itself.
	Domains []*Domain
	// Connections is how many transactions run at a time; SQLite writes in one more. [8]
	Connections int
	// SmallCache has SQLite's writer keep 256 KiB of pages instead of 2 MB, which take twice that. It is for who mostly writes the end
	// of a log, and would grow for hours by pages that nobody reads.
	SmallCache bool
	// Patience is how long a database is waited for that is not reachable, which is longer than a failover takes, and how long a transaction is
	// tried that others get in the way of. A context that ends before goes first. [40 s]
	Patience time.Duration
	// Service follows "sotto" in PostgreSQL's application_name, unless Database sets that.
	Service string
	// Log is told of waiting and of reconnecting. [discards]
	Log *slog.Logger
}

// engine is one of the two databases.
type engine interface {
	transact(ctx context.Context, a *attempt, f func(*Tx) error) error
	// verdict says what an error means.
	verdict(err error) verdict
	close() error
}

type verdict int

const (
	final       verdict = iota // somebody has to know of it
	conflict                   // nothing was written; another one was in the way
	blocked                    // nothing was written; a lock was not granted in time
	unreachable                // nothing was written; the database is away
)

// Store is an open database. All methods may be called from any goroutine.
type Store struct {
	cfg      Config
	engine   engine
	counts   *counters
	deferral *Deferral                       // nil if the database answered at the start
	rewinds  *atomic.Pointer[rewindDetector] // holds nil without DetectRewinds
	isStep   bool                            // it is the copy that RunStep hands out
}

type counters struct{ updates, commits, conflicts, waits, unknown atomic.Int64 }

// Stats counts since the start.
type Stats struct {
	Updates   int64 `metric:"updates_total" help:"Write transactions acknowledged."`
	Commits   int64 `metric:"commits_total" help:"Database commits. SQLite may commit several updates at once."`
	Conflicts int64 `metric:"conflicts_total" help:"Transaction attempts that conflicted with another transaction."`
	Waits     int64 `metric:"waits_total" help:"Transaction attempts that found the database unavailable."`
	Unknown   int64 `metric:"unknown_total" help:"Transactions whose outcome could not be determined."`
}

// Open opens the database, makes it if it is an SQLite file that is not there, and brings its tables up to date.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	s, err := open(ctx, cfg)
	if err != nil {
		return nil, err
	}
	if err := s.migrate(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// newStore returns a store without an engine.
func newStore(cfg Config) *Store {
	if cfg.Connections == 0 {
		cfg.Connections = 8
	}
	if cfg.Patience == 0 {
		cfg.Patience = 40 * time.Second
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	cfg.Domains = append([]*Domain{own}, cfg.Domains...)
	return &Store{cfg: cfg, counts: new(counters), rewinds: new(atomic.Pointer[rewindDetector])}
}

// open leaves the schema as it is.
func open(ctx context.Context, cfg Config) (*Store, error) {
	s := newStore(cfg)
	var err error
	if Remote(cfg.Database) {
		s.engine, err = openPostgres(ctx, s)
	} else {
		s.engine, err = openSQLite(ctx, s)
	}
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	return s, nil
}

// Remote says whether a Config.Database names a PostgreSQL rather than a file.
func Remote(database string) bool {
	return strings.HasPrefix(database, "postgres://") || strings.HasPrefix(database, "postgresql://") || strings.Contains(database, "host=")
}

// Update runs f in a transaction and returns when what it wrote is durable. f may run several times: it must do nothing but use its Tx and set
// variables of its own, and it must not call the Store. When f returns an error nothing is written, and Update returns that error.
func (s *Store) Update(ctx context.Context, f func(*Tx) error) error { return s.update(ctx, nil, f) }

// update is Update, which probe may refuse or interrupt unless it is nil.
func (s *Store) update(ctx context.Context, probe *WriteProbe, f func(*Tx) error) error {
	_, span := tracing.Start(ctx, "database update")
	defer span.End()
	err := probe.Guard(ctx, func(ctx context.Context) error { return s.retryTransaction(ctx, &attempt{kind: writeTx}, f) })
	switch {
	case err == nil:
		s.counts.updates.Add(1)
	case errors.Is(err, ErrUnknown):
		s.counts.unknown.Add(1)
	}
	return err
}

// View runs f in a transaction that only reads, and sees one state of the database throughout. f may run several times.
func (s *Store) View(ctx context.Context, f func(*Tx) error) error {
	return s.read(ctx, &attempt{kind: readTx}, f)
}

func (s *Store) read(ctx context.Context, first *attempt, f func(*Tx) error) error {
	_, span := tracing.Start(ctx, "database view")
	defer span.End()
	return s.retryTransaction(ctx, first, f)
}

// retryTransaction adapts the timeouts of each attempt to the failure of the previous one.
func (s *Store) retryTransaction(ctx context.Context, a *attempt, f func(*Tx) error) error {
	return s.retry(ctx, func() error {
		began := time.Now()
		a.isStep = s.isStep
		err := s.engine.transact(ctx, a, f)
		if err != nil {
			v := s.engine.verdict(err)
			a = &attempt{kind: a.kind, autocommit: a.autocommit, blocked: v == blocked, slow: a.slow || v == unreachable && a.backend.Load() != 0 && time.Since(began) >= idleTimeout}
		}
		return err
	})
}

// retry repeats what failed without a trace, and says how long it tried.
func (s *Store) retry(ctx context.Context, try func() error) error {
	begin := time.Now()
	backoff := run.Backoff{Shortest: 2 * time.Millisecond}
	waited := false
	for attempt := 1; ; attempt++ {
		err := try()
		if err == nil {
			if waited {
				s.cfg.Log.Info("database connection restored", "after", time.Since(begin).Round(time.Millisecond).String())
			}
			return nil
		}
		backoff.Longest = 50 * time.Millisecond
		v := s.engine.verdict(err)
		switch v {
		case final:
			return err
		case conflict, blocked: // how often says nothing: the slower the disk, the more of the others come in between
			s.counts.conflicts.Add(1)
		case unreachable:
			s.counts.waits.Add(1)
			if !waited {
				s.cfg.Log.Warn("database unavailable, retrying", "for", s.cfg.Patience.String(), "err", err)
			}
			waited, backoff.Longest = true, 500*time.Millisecond
		}
		if time.Since(begin) >= s.cfg.Patience || ctx.Err() != nil {
			if v != conflict && ctx.Err() == nil {
				err = unavailableError{err}
			}
			return fmt.Errorf("database attempt %d failed, gave up after %v: %w", attempt, time.Since(begin).Round(time.Millisecond), errors.Join(ctx.Err(), err))
		}
		backoff.Wait(ctx, 0) // if the context ends, the next attempt reports it
	}
}

// unavailableError matches ErrUnavailable and keeps the text of its cause.
type unavailableError struct{ error }

func (u unavailableError) Unwrap() []error { return []error{ErrUnavailable, u.error} }

// Stats returns what was counted.
func (s *Store) Stats() Stats {
	c := s.counts
	return Stats{c.updates.Load(), c.commits.Load(), c.conflicts.Load(), c.waits.Load(), c.unknown.Load()}
}

// Close waits for transactions under way and closes the database. It may be called twice.
func (s *Store) Close() error { return errors.Join(s.engine.close(), s.rewinds.Load().close()) }
