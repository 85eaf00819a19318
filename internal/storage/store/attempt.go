package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// txKind selects the isolation level and the timeouts of a PostgreSQL transaction.
type txKind int

const (
	writeTx txKind = iota
	readTx
	loadTx
	dumpTx
	migrationTx
	probeTx   // of a WriteProbe; never waits for the pool
	monitorTx // uses the connection of the Monitor
	checkTx   // for a rewind
)

func (k txKind) isReadOnly() bool { return k == readTx || k == dumpTx || k == monitorTx }

const (
	// idleTimeout is how long the row locks of a lost or frozen process last.
	idleTimeout = 10 * time.Second
	// An attempt is abandoned after maxSilentChecks intervals in which no statement has completed
	// and the server has not confirmed the transaction. Intervals are counted, not timed, so that a
	// pause of this process is not blamed on the server.
	checkInterval       = 5 * time.Second
	maxSilentChecks     = 3
	maxSilentBulkChecks = 120 // Dump and Load are not retried
	// A transaction that has run for longTransaction is expensive to repeat, and waits longer for locks.
	longTransaction = 2 * time.Second
	// cancelGrace is how long the statement of a canceled caller may take to finish.
	cancelGrace = 200 * time.Millisecond
)

var (
	errNoResponse = errors.New("store: PostgreSQL does not respond")
	errBlocked    = errors.New("store: too many transactions are waiting for locks")
)

// attempt is one execution of a PostgreSQL transaction.
type attempt struct {
	kind    txKind
	blocked bool // the previous attempt timed out on a lock
	slow    bool // an earlier attempt may have exceeded idleTimeout

	autocommit bool // its queries need no enclosing transaction
	isStep     bool // it may run while a Deferral is pending

	caller context.Context // set by deferCancellation

	heartbeat bool   // the commit is counted even if nothing has changed
	count     string // the statement that counts the commit, or ""
	commits   int64  // its result
	server    string // behind a pooler, the start time of the server

	backend  atomic.Int64 // process ID on the server; 0 until the transaction has begun
	progress atomic.Bool  // a statement has completed since the last check
}

type attemptKey struct{}

// formatBegin returns the statements that begin the transaction. Lock waits are short because they
// occupy a connection and gain little: a serializable transaction fails anyway if the holder commits.
func (a *attempt) formatBegin(cfg *pgconfig.Config) string {
	begin, idle, lock := `BEGIN ISOLATION LEVEL SERIALIZABLE;`, idleTimeout.String(), "100ms"
	if a.kind.isReadOnly() {
		begin = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;`
	}
	if a.kind.isReadOnly() || a.slow {
		idle = "1min"
	}
	if a.blocked {
		lock = "250ms"
	}
	switch a.kind {
	case loadTx, dumpTx: // the user timeout would also end a connection whose receiver is only slow
		return begin + cfg.FormatExemption(pgconfig.IdleTimeout, "1h") + cfg.FormatExemption(pgconfig.LockTimeout, "1h") + cfg.FormatExemption(pgconfig.UserTimeout, "0")
	case migrationTx: // every other query of the table queues behind a migration that waits
		return `BEGIN;` + cfg.FormatExemption(pgconfig.IdleTimeout, "30s") + cfg.FormatLocal(pgconfig.LockTimeout, "1s")
	case probeTx, checkTx:
		begin, lock = `BEGIN ISOLATION LEVEL READ COMMITTED;`, "5s"
	}
	return begin + cfg.FormatLocal(pgconfig.IdleTimeout, idle) + cfg.FormatLocal(pgconfig.LockTimeout, lock)
}

// deferCancellation returns a context that has the caller's deadline, but is canceled cancelGrace later.
// Interrupting a statement closes its connection, so a client that keeps disconnecting would make all
// others wait for new ones. In the grace period, checkCaller keeps further statements from starting.
func (a *attempt) deferCancellation(caller context.Context) (_ context.Context, stop func()) {
	if a.kind != readTx && a.kind != writeTx {
		return caller, func() {}
	}
	a.caller = caller
	ctx, cancel := context.WithCancel(context.WithoutCancel(caller))
	unwatch := context.AfterFunc(caller, func() { time.AfterFunc(cancelGrace, cancel) })
	release := func() {}
	if deadline, ok := caller.Deadline(); ok {
		ctx, release = context.WithDeadline(ctx, deadline)
	}
	return ctx, func() {
		unwatch()
		release()
		cancel()
	}
}

// checkCaller returns the error of the caller's context.
func (a *attempt) checkCaller() error {
	if a.caller == nil {
		return nil
	}
	return a.caller.Err()
}

// watch returns the attempt's context, which ends with errNoResponse if the server falls silent. TCP
// cannot detect a frozen server or one that is lost behind a pooler, and a fixed deadline would end
// long statements. An attempt shorter than checkInterval costs only a timer.
func (a *attempt) watch(ctx context.Context, e *postgresEngine) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	limit, delay := maxSilentChecks, checkInterval
	switch a.kind {
	case loadTx, dumpTx:
		limit = maxSilentBulkChecks
	case probeTx:
		delay = writeProbeCheckDelay
	}
	done := make(chan struct{})
	timer := time.AfterFunc(delay, func() {
		defer close(done)
		for silent := 0; ctx.Err() == nil; {
			interval, release := context.WithTimeout(ctx, checkInterval)
			if a.kind != probeTx && a.progress.Swap(false) || a.confirmBackend(interval, e) {
				silent = 0
			} else if silent++; silent == limit {
				cancel(errNoResponse)
			}
			<-interval.Done()
			release()
		}
	})
	return context.WithValue(ctx, attemptKey{}, a), func() {
		if cancel(nil); !timer.Stop() {
			<-done
		}
	}
}

// confirmBackend asks the primary, on another connection, whether the transaction is still open.
// Its age rules out most other backends with the same process ID after a failover.
// If it waits for a standby, that primary may have been deposed.
func (a *attempt) confirmBackend(ctx context.Context, e *postgresEngine) bool {
	const query = `SELECT wait_event IS NOT DISTINCT FROM 'SyncRep' FROM pg_stat_activity WHERE pid = $1 AND datname = current_database()
		AND (state IS NULL OR state = 'disabled' OR xact_start < now() - interval '1s')`
	var awaitsStandby bool
	backend := a.backend.Load()
	if backend == 0 || e.reserved.QueryRowContext(ctx, query, backend).Scan(&awaitsStandby) != nil {
		return false
	}
	if awaitsStandby {
		e.awaitedStandbyAt.setNow()
		e.connector.followSuccessor(ctx)
	}
	return true
}

// postgresStatements runs the statements of an attempt.
type postgresStatements struct {
	tx       *sql.Tx
	attempt  *attempt
	cfg      *pgconfig.Config
	began    time.Time
	extended bool // the lock timeout is that of a long transaction
	changed  bool // a statement is known to have changed a row
}

var changingCommands = []string{"INSERT", "UPDATE", "DELETE"}

// requireReplication makes the commit of an update without changes wait for the synchronous standbys,
// as only a commit with WAL records does. The update may confirm a repeated request by a row that only
// the primary has, because the first commit was abandoned while it waited. A key-share lock on a row
// that never changes is logged, and conflicts with no other transaction.
func (s *postgresStatements) requireReplication(ctx context.Context) error {
	if s.changed || s.attempt.kind != writeTx {
		return nil
	}
	_, err := s.tx.ExecContext(ctx, formatLoggedLock())
	return err
}

func formatLoggedLock() string {
	return `SELECT FROM ` + own.versions() + ` WHERE current_setting('synchronous_standby_names') <> '' LIMIT 1 FOR KEY SHARE`
}

func (s *postgresStatements) exec(ctx context.Context, q Query, args []any) (sql.Result, error) {
	if err := s.attempt.checkCaller(); err != nil {
		return nil, err
	}
	defer s.attempt.progress.Store(true)
	result, err := s.tx.ExecContext(ctx, q.numbered, args...)
	if err == nil && !s.changed && slices.ContainsFunc(changingCommands, func(c string) bool { return strings.HasPrefix(q.text, c) }) {
		rows, _ := result.RowsAffected() // 0 if it is unknown
		s.changed = rows > 0
	}
	if err == nil && s.attempt.kind == writeTx && !s.extended && time.Since(s.began) > longTransaction {
		s.extended = true
		_, err = s.tx.ExecContext(ctx, s.cfg.FormatLocal(pgconfig.LockTimeout, "5s"))
	}
	return result, err
}

func (s *postgresStatements) query(ctx context.Context, q Query, args []any) (*sql.Rows, error) {
	if err := s.attempt.checkCaller(); err != nil {
		return nil, err
	}
	defer s.attempt.progress.Store(true)
	return s.tx.QueryContext(ctx, q.numbered, args...)
}
