package store

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// sqliteEngine has one writer, a goroutine that commits together what waits together, and readers that it does not disturb
// (write-ahead log).
type sqliteEngine struct {
	counts  *counters
	rewinds *atomic.Pointer[rewindDetector]
	readers *sql.DB
	polls   sqlitePolls
	writer  *sql.DB // of the goroutine; migrations, before it writes
	group   *run.Group
	queue   chan *write

	failures sqliteFailures

	// Of the goroutine.
	conn           *sql.Conn
	prepared       map[string]*sql.Stmt
	idleCache      string // a pragma
	countedChanges int64  // total_changes() at the last counted commit
}

// write is an Update on its way through the writer.
type write struct {
	ctx   context.Context
	f     func(*Tx) error
	ran   chan error // what f returned
	done  chan error // what the commit returned; after nil on ran only
	panic any
}

// groupSize bounds what is committed at once, and with it what a crash takes along of what nobody has been told of.
const groupSize = 128

// A large group changes more pages than the writer's usual cache holds, and SQLite would write and read
// them several times. From a group of burstSize on, the writer therefore uses more memory for burstDuration.
const (
	burstSize     = 8
	burstDuration = 10 * time.Second

	smallCache   = "cache_size(-256)" // KiB
	defaultCache = "cache_size(-2000)"
	burstCache   = "cache_size(-8192)"
)

// readerIdleTimeout closes the connections that a burst of reads leaves behind. Each has its own page
// cache and copy of the schema.
const readerIdleTimeout = time.Minute

// ensureDatabaseFile creates a missing file with mode 0600, which SQLite copies to the write-ahead log,
// or reports why the file cannot be written.
//
// It must not open a usable database. Closing any descriptor of a file releases all of the process's
// POSIX locks on it, including those of another Store. The next process to close the database would
// then delete a write-ahead log that is still in use.
func ensureDatabaseFile(name string) error {
	info, err := os.Stat(name)
	if err == nil && info.Mode().IsRegular() && isWritable(name) {
		return nil
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}

func openSQLite(ctx context.Context, s *Store) (*sqliteEngine, error) {
	if err := ensureDatabaseFile(s.cfg.Database); err != nil {
		return nil, err
	}
	path, err := filepath.Abs(s.cfg.Database)
	if err != nil {
		return nil, err
	}
	address := func(more ...string) string {
		// Without secure_delete, expired and erased rows would remain readable in free pages.
		q := url.Values{"_pragma": append([]string{"busy_timeout(5000)", "journal_mode(WAL)", "synchronous(FULL)", "foreign_keys(1)", "secure_delete(1)"}, more...), "_txlock": {"immediate"}}
		return (&url.URL{Scheme: "file", Path: path, RawQuery: q.Encode()}).String()
	}
	e := &sqliteEngine{counts: s.counts, rewinds: s.rewinds, queue: make(chan *write), prepared: map[string]*sql.Stmt{}}
	e.failures.noticed = make(chan struct{}, 1)
	e.idleCache = defaultCache
	if s.cfg.SmallCache {
		e.idleCache = smallCache
	}
	if e.writer, err = sql.Open("sqlite", address(e.idleCache)); err != nil {
		return nil, err
	}
	if e.readers, err = sql.Open("sqlite", address("query_only(1)")); err != nil {
		return nil, errors.Join(err, e.writer.Close())
	}
	e.polls.readers = e.readers
	e.readers.SetMaxOpenConns(s.cfg.Connections)
	e.readers.SetMaxIdleConns(s.cfg.Connections)
	e.readers.SetConnMaxIdleTime(readerIdleTimeout)
	e.group = run.NewGroup(context.Background())
	if err := e.durable(ctx); err != nil {
		return nil, errors.Join(explainDamage(path, err), e.close())
	}
	e.group.Go("store writer", e.serve)
	return e, nil
}

// durable opens the writer's connection and asks whether commits on it will last: a file system without shared memory, for one,
// has no write-ahead log, and SQLite falls back without an error.
func (e *sqliteEngine) durable(ctx context.Context) error {
	var err error
	if e.conn, err = e.writer.Conn(ctx); err != nil {
		return err
	}
	var journal string
	var synchronous int
	if err := e.conn.QueryRowContext(ctx, `PRAGMA journal_mode`).Scan(&journal); err != nil {
		return err
	}
	if err := e.conn.QueryRowContext(ctx, `PRAGMA synchronous`).Scan(&synchronous); err != nil {
		return err
	}
	if journal != "wal" || synchronous != 2 {
		return fmt.Errorf("SQLite commits are not durable (journal_mode %s, synchronous %d, want wal and 2): put the file on a local disk", journal, synchronous)
	}
	return nil
}

func (e *sqliteEngine) update(ctx context.Context, f func(*Tx) error) error {
	if err := ctx.Err(); err != nil { // below it would be a matter of luck whether that is seen
		return err
	}
	w := &write{ctx: ctx, f: f, ran: make(chan error, 1), done: make(chan error, 1)}
	select {
	case e.queue <- w:
	case <-ctx.Done():
		return ctx.Err()
	case <-e.group.Context().Done():
		return ErrClosed
	}
	// f uses the caller's variables: it is waited for, whatever the context says. Its statements look at the context.
	err := <-w.ran
	if w.panic != nil {
		panic(w.panic)
	}
	if err != nil {
		return err
	}
	select {
	case err := <-w.done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w (%w)", ErrUnknown, ctx.Err())
	}
}

func (e *sqliteEngine) serve(ctx context.Context) error {
	var burstEnd <-chan time.Time
	for {
		select {
		case w := <-e.queue:
			if e.commit(w) >= burstSize && burstEnd == nil {
				burstEnd = time.After(burstDuration)
				e.tuneWriter(burstCache, "temp_store(MEMORY)") // which holds the journal of a savepoint
			}
		case <-burstEnd:
			burstEnd = nil
			e.tuneWriter(e.idleCache, "temp_store(DEFAULT)", "shrink_memory")
		case <-ctx.Done():
			return nil
		}
	}
}

// tuneWriter runs pragmas that affect only speed, so a failure is ignored.
func (e *sqliteEngine) tuneWriter(pragmas ...string) {
	for _, pragma := range pragmas {
		_, _ = e.conn.ExecContext(context.Background(), "PRAGMA "+pragma)
	}
}

var errGroup = errors.New("store: group commit failed")

// commit runs a write, and those that wait by then, in one transaction of the database. Each has a savepoint of its own, so that
// a failure affects no other. It returns the size of the group.
func (e *sqliteEngine) commit(first *write) int {
	// Statements do not see the context: an interrupted one makes SQLite roll back the whole transaction.
	ctx := context.Background()
	if err := e.command(ctx, "BEGIN IMMEDIATE"); err != nil {
		e.abandon(ctx, nil) // in case an earlier rollback has failed
		first.ran <- err
		return 0
	}
	var group []*write
	for w := first; w != nil; w = e.waiting(len(group)) {
		err := e.command(ctx, "SAVEPOINT one")
		if err == nil {
			err = e.run(w)
			if err != nil {
				// The whole transaction is gone after a full disk and the like. Then there is no savepoint any more.
				err = errors.Join(err, e.command(ctx, "ROLLBACK TO one"))
			}
			if end := e.command(ctx, "RELEASE one"); end != nil {
				w.ran <- errors.Join(err, end)
				e.abandon(ctx, group)
				return 0
			}
		}
		w.ran <- err
		if err == nil {
			group = append(group, w)
		}
	}
	if len(group) == 0 {
		e.abandon(ctx, nil)
		return 0
	}
	err := e.commitCounted(ctx)
	if err != nil {
		// Rolled back in this process; what a crash from here on would find in the log, nobody knows.
		err = fmt.Errorf("%w (%w)", ErrUnknown, errors.Join(err, e.command(ctx, "ROLLBACK")))
	} else {
		e.counts.commits.Add(1)
	}
	for _, w := range group {
		w.done <- err
	}
	return len(group)
}

// abandon ends a transaction of which nothing is to be kept. SQLite may have ended it before: an error says no more.
func (e *sqliteEngine) abandon(ctx context.Context, group []*write) {
	_ = e.command(ctx, "ROLLBACK")
	for _, w := range group {
		w.done <- errGroup
	}
}

// waiting returns a write that waits, nil when there is none or the group is full.
func (e *sqliteEngine) waiting(have int) *write {
	if have >= groupSize {
		return nil
	}
	for range 2 {
		select {
		case w := <-e.queue:
			return w
		default:
			runtime.Gosched() // those whom the last commit has released are about to come again
		}
	}
	return nil
}

func (e *sqliteEngine) run(w *write) (err error) {
	defer func() {
		if w.panic = recover(); w.panic != nil {
			err = errors.New("store: panic in a transaction")
		}
	}()
	return w.f(&Tx{ctx: w.ctx, on: (*sqliteWriter)(e), verdict: e.verdict})
}

func (e *sqliteEngine) statement(ctx context.Context, text string) (*sql.Stmt, error) {
	if s := e.prepared[text]; s != nil {
		return s, nil
	}
	s, err := e.conn.PrepareContext(ctx, text)
	if err == nil {
		e.prepared[text] = s // as many as there are queries in the program
	}
	return s, err
}

func (e *sqliteEngine) command(ctx context.Context, text string) error {
	s, err := e.statement(ctx, text)
	if err != nil {
		return err
	}
	_, err = s.ExecContext(ctx)
	return err
}

// sqliteWriter is the engine as statements of the writer's transaction use it.
type sqliteWriter sqliteEngine

func (w *sqliteWriter) exec(_ context.Context, q Query, args []any) (sql.Result, error) {
	ctx := context.Background()
	s, err := (*sqliteEngine)(w).statement(ctx, q.text)
	if err != nil {
		return nil, err
	}
	return s.ExecContext(ctx, args...)
}

func (w *sqliteWriter) query(_ context.Context, q Query, args []any) (*sql.Rows, error) {
	ctx := context.Background()
	s, err := (*sqliteEngine)(w).statement(ctx, q.text)
	if err != nil {
		return nil, err
	}
	return s.QueryContext(ctx, args...)
}

func (e *sqliteEngine) view(ctx context.Context, f func(*Tx) error) (err error) {
	conn, err := e.readers.Conn(ctx)
	if err != nil {
		if e.group.Context().Err() != nil {
			return ErrClosed
		}
		return err
	}
	defer func() { err = errors.Join(err, releaseReader(conn)) }()
	// The driver can report a canceled statement as failed although it has run, so BEGIN gets no context.
	// It takes no lock: the snapshot is that of the first query.
	if _, err := conn.ExecContext(context.Background(), "BEGIN DEFERRED"); err != nil {
		return err
	}
	reader := &sqliteReader{conn: conn, prepared: map[string]*sql.Stmt{}}
	defer reader.closeStatements()
	return f(&Tx{ctx: ctx, on: reader, verdict: e.verdict})
}

// releaseReader returns a connection to the pool if its transaction can be rolled back, and closes it otherwise.
func releaseReader(conn *sql.Conn) error {
	if _, err := conn.ExecContext(context.Background(), "ROLLBACK"); err != nil {
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // discards it
		return err
	}
	return conn.Close()
}

// sqliteReader compiles each query once in a read transaction. A list runs the same short queries for
// each of its items, and compiling one takes longer than running it.
type sqliteReader struct {
	conn     *sql.Conn
	prepared map[string]*sql.Stmt
}

func (r *sqliteReader) exec(ctx context.Context, q Query, args []any) (sql.Result, error) {
	return r.conn.ExecContext(ctx, q.text, args...)
}

func (r *sqliteReader) query(ctx context.Context, q Query, args []any) (_ *sql.Rows, err error) {
	statement := r.prepared[q.text]
	if statement == nil {
		if statement, err = r.conn.PrepareContext(ctx, q.text); err != nil {
			return nil, err
		}
		r.prepared[q.text] = statement
	}
	return statement.QueryContext(ctx, args...)
}

// closeStatements keeps an idle connection from holding their memory.
func (r *sqliteReader) closeStatements() {
	for _, statement := range r.prepared {
		_ = statement.Close() // it can only repeat the error of its last run
	}
}

func (e *sqliteEngine) verdict(err error) verdict {
	if errors.Is(err, ErrUnknown) {
		return final
	}
	if errors.Is(err, errGroup) {
		return conflict
	}
	if code := getSQLiteCode(err); code == sqlite3.SQLITE_BUSY || code == sqlite3.SQLITE_LOCKED {
		return conflict
	}
	return final
}

// close ends the writer first; what has been handed to it is committed. Its connection goes last: the last one moves the log into
// the file.
func (e *sqliteEngine) close() error {
	errs := []error{e.group.Stop(), e.readers.Close()}
	for _, s := range e.prepared { // SQLite keeps a connection with statements half open
		errs = append(errs, s.Close())
	}
	clear(e.prepared)
	if e.conn != nil {
		if err := e.conn.Close(); !errors.Is(err, sql.ErrConnDone) {
			errs = append(errs, err)
		}
	}
	return errors.Join(append(errs, e.writer.Close())...)
}

func (e *sqliteEngine) transact(ctx context.Context, a *attempt, f func(*Tx) error) (err error) {
	switch {
	case !a.kind.isReadOnly():
		err = e.update(ctx, f)
	case a.autocommit:
		err = e.poll(ctx, f)
	default:
		err = e.view(ctx, f)
	}
	e.failures.noteError(err)
	switch code := getSQLiteCode(err); {
	case code == sqlite3.SQLITE_INTERRUPT && ctx.Err() != nil:
		return ctx.Err()
	case (code == sqlite3.SQLITE_FULL || code == sqlite3.SQLITE_IOERR) && !a.kind.isReadOnly():
		return unavailableError{err}
	}
	return err
}

// explainDamage adds the file and the remedy to the error of a damaged database.
func explainDamage(file string, err error) error {
	if code := getSQLiteCode(err); code == sqlite3.SQLITE_NOTADB || code == sqlite3.SQLITE_CORRUPT {
		return fmt.Errorf("%s is damaged: %w: stop Sotto and restore a backup, as with `sotto restore --force --kit FILE`", file, err)
	}
	return err
}
