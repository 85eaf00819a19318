package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Deferral lets a process start while PostgreSQL is unreachable. It collects the steps of the start that
// need the database, and runs them once that answers. Until all have succeeded, its stores refuse every
// other transaction at once, with [ErrUnavailable].
//
// A nil Deferral runs each step immediately, so a process needs only one sequence of steps.
type Deferral struct {
	server  *pgconfig.Config
	log     *slog.Logger
	steps   []func(context.Context) error
	done    chan struct{}
	failure atomic.Pointer[error]
}

// Defer returns nil unless [CheckReachable] fails.
func Defer(ctx context.Context, database string, log *slog.Logger) *Deferral {
	err := CheckReachable(ctx, database)
	if err == nil {
		return nil
	}
	log.Warn("database unavailable at the start", "err", err)
	server, _ := pgconfig.Parse(database, "sotto") // CheckReachable has parsed it
	return &Deferral{server: server, log: log, done: make(chan struct{})}
}

// Do runs a step or leaves it to Run, which must not have begun. The step must be safe to repeat. One that
// needs a store of this Deferral goes to [Store.RunStep] instead.
func (d *Deferral) Do(ctx context.Context, step func(context.Context) error) error {
	if d == nil {
		return step(ctx)
	}
	d.steps = append(d.steps, step)
	return nil
}

// RunStep is [Deferral.Do] for the Deferral that opened the store, if any. The step gets a handle with the
// same connections, which alone runs transactions while steps are pending. It must not keep that handle.
func (s *Store) RunStep(ctx context.Context, step func(ctx context.Context, db *Store) error) error {
	handle := *s
	handle.isStep = true
	return s.deferral.Do(ctx, func(ctx context.Context) error { return step(ctx, &handle) })
}

// ReadFirst passes the first column of a query to apply, from the very connection that finds the server. The
// steps need many more round trips. They have not checked that database yet, so apply may only restrict access.
// Call it once, before Run.
func (d *Deferral) ReadFirst(query string, apply func([]string)) {
	d.server.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
		defer cancel()
		var values []string
		for _, row := range conn.ExecParams(ctx, query, nil, nil, nil, nil).Read().Rows {
			values = append(values, string(row[0]))
		}
		apply(values)
		return nil // the steps report a database that cannot be read
	}
}

// Open is [Open], with the connection and the migrations as a step. While that is pending, the store
// supports only transactions, Stats and Close.
func (d *Deferral) Open(ctx context.Context, cfg Config) (*Store, error) {
	if d == nil {
		return Open(ctx, cfg)
	}
	s := newStore(cfg)
	s.deferral = d
	e, err := newPostgres(s)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	return s, s.RunStep(ctx, func(ctx context.Context, db *Store) error {
		if err := e.connect(ctx, db); err != nil || db.isSchemaCurrent(ctx) {
			return err
		}
		return db.migrate(ctx)
	})
}

// isSchemaCurrent takes one statement where migrate takes a hundred.
func (s *Store) isSchemaCurrent(ctx context.Context) (current bool) {
	var conditions []string
	for _, d := range s.cfg.Domains {
		conditions = append(conditions, fmt.Sprintf(`(SELECT max(version_id) FROM %s) = %d`, d.versions(), d.findLastVersion()))
	}
	query := plain(`SELECT ` + strings.Join(conditions, ` AND `))
	return s.View(ctx, func(tx *Tx) error { return tx.One(query, nil, &current) }) == nil && current
}

// Run returns once the steps have succeeded or the context has ended. A failed step does not stop the
// process, which may carry meetings and calls by then: all steps are repeated, because the database may be
// another one next time.
func (d *Deferral) Run(ctx context.Context) error {
	backoff := run.Backoff{Shortest: probeInterval, Longest: recoveryTimeout}
	for d.IsPending() {
		if _, err := findServer(ctx, d.server, awaitHost); err != nil {
			break
		}
		switch err := d.runSteps(ctx); {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			d.failure.Store(nil)
			close(d.done)
			d.log.Info("database available, start-up checks passed")
		case errors.Is(err, ErrUnavailable):
			d.failure.Store(nil)
			backoff.Wait(ctx, 0)
		default:
			if previous := d.failure.Swap(&err); previous == nil || (*previous).Error() != err.Error() {
				d.log.Error("the database answers, but cannot be used", "err", err)
			}
			backoff.Wait(ctx, 0)
		}
	}
	return nil
}

func (d *Deferral) runSteps(ctx context.Context) error {
	for _, step := range d.steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// IsPending reports whether steps remain.
func (d *Deferral) IsPending() bool {
	if d == nil {
		return false
	}
	select {
	case <-d.done:
		return false
	default:
		return true
	}
}

// Wait reports whether the steps have succeeded before the context has ended.
func (d *Deferral) Wait(ctx context.Context) bool {
	if d != nil {
		select {
		case <-d.done:
		case <-ctx.Done():
		}
	}
	return !d.IsPending()
}

// HoldGroup returns a part of a group whose tasks wait for the steps. It is for tasks with connections of
// their own.
func (d *Deferral) HoldGroup(parent *run.Group, name string) *run.Group {
	if d == nil {
		return parent
	}
	held := run.NewHeldGroup(parent.Context(), d.done)
	parent.Go(name, func(context.Context) error {
		<-held.Context().Done()
		return held.Wait()
	})
	return held
}

// GetError returns why a database that answers cannot be used, or nil.
func (d *Deferral) GetError() error {
	if d != nil {
		if err := d.failure.Load(); err != nil {
			return *err
		}
	}
	return nil
}
