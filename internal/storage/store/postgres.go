package store

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// oldest is the oldest PostgreSQL that is tested.
const oldest = 150000

// reservedConnections are opened on demand for probes, so that a busy pool does not look like an outage.
const reservedConnections = 2

// poolIdleTimeout returns the connections of a burst to the server. All pools fill after an outage, and
// would keep other processes from connecting to a server with few slots.
const poolIdleTimeout = 30 * time.Second

// postgresEngine is a pool of connections to whichever node takes writes.
type postgresEngine struct {
	counts    *counters
	deferral  *Deferral
	rewinds   *atomic.Pointer[rewindDetector]
	connector *connector
	db        *sql.DB
	reserved  *sql.DB
	// monitored keeps one connection open. On an overloaded machine, authentication alone can take longer
	// than a Monitor allows for a probe.
	monitored  *sql.DB
	sharing    *connSharing
	answeredAt instant // when the last successful attempt ended
	// awaitedStandbyAt is when a slow commit was last found waiting for a standby.
	awaitedStandbyAt instant
	// lockWaiters is a semaphore for the attempts that follow a lock timeout. It keeps the writers
	// of one blocked row from occupying the pool.
	lockWaiters chan struct{}
	closed      atomic.Bool
	opener      *opener
}

func openPostgres(ctx context.Context, s *Store) (*postgresEngine, error) {
	e, err := newPostgres(s)
	if err != nil {
		return nil, err
	}
	if err := e.connect(ctx, s); err != nil {
		return nil, errors.Join(err, e.close())
	}
	return e, nil
}

// newPostgres gives a store an engine, which cannot run a transaction before connect.
func newPostgres(s *Store) (*postgresEngine, error) {
	cfg, err := pgconfig.Parse(s.cfg.Database, strings.TrimSpace("sotto "+s.cfg.Service))
	if err != nil {
		return nil, err
	}
	if host := unprotected(cfg.ConnConfig, s.cfg.Database); host != "" {
		return nil, fmt.Errorf("connection string for PostgreSQL on %s has no sslmode: use sslmode=verify-full, or sslmode=disable on a trusted network", host)
	}
	cfg.OnNotice = notReplicated
	e := &postgresEngine{counts: s.counts, rewinds: s.rewinds, sharing: newConnSharing(), opener: newOpener(), lockWaiters: make(chan struct{}, max(1, s.cfg.Connections/4))}
	s.engine, e.deferral, e.connector = e, s.deferral, newConnector(cfg)
	e.db, e.reserved, e.monitored = sql.OpenDB(e.connector), sql.OpenDB(e.connector), sql.OpenDB(e.connector)
	e.monitored.SetMaxOpenConns(1)
	e.reserved.SetConnMaxIdleTime(2 * checkInterval)
	e.reserved.SetMaxOpenConns(reservedConnections)
	e.db.SetMaxOpenConns(s.cfg.Connections)
	e.db.SetMaxIdleConns(s.cfg.Connections)
	e.db.SetConnMaxIdleTime(poolIdleTimeout)
	e.db.SetConnMaxLifetime(time.Hour)
	return e, nil
}

// connect adapts the engine to its server, and checks that server. It may be repeated.
func (e *postgresEngine) connect(ctx context.Context, s *Store) error {
	if err := s.retry(ctx, func() error {
		if e.connector.hosts != nil {
			return nil
		}
		pooled, err := inspectServer(ctx, e.connector.cfg)
		if err == nil {
			e.connector.prepareHosts(pooled)
		} else if ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("%w: %w", errNoResponse, err)
		}
		return err
	}); err != nil {
		return err
	}
	return s.retryTransaction(ctx, &attempt{kind: readTx}, checkDurability)
}

// unprotected returns a host on another machine that is connected to in clear if somebody on the way there wants that, and nobody has said that it
// may be so: PostgreSQL's default (prefer).
func unprotected(cfg *pgx.ConnConfig, address string) string {
	if strings.Contains(address, "sslmode") || os.Getenv("PGSSLMODE") != "" {
		return ""
	}
	return findPlaintextHost(cfg)
}

// findPlaintextHost returns a host on another machine that may be connected to without TLS, or "".
func findPlaintextHost(cfg *pgx.ConnConfig) string {
	for _, way := range append([]*pgconn.FallbackConfig{{Host: cfg.Host, Port: cfg.Port, TLSConfig: cfg.TLSConfig}}, cfg.Fallbacks...) {
		network, _ := pgconn.NetworkAddress(way.Host, way.Port)
		ip, _ := netip.ParseAddr(way.Host)
		if way.TLSConfig == nil && network != "unix" && way.Host != "localhost" && !ip.IsLoopback() {
			return way.Host
		}
	}
	return ""
}

// MayFallBackToPlaintext reports whether a connection string tries both TLS and plaintext with another
// machine, as the sslmode values prefer and allow do.
func MayFallBackToPlaintext(address string) bool {
	cfg, err := pgx.ParseConfig(address)
	if err != nil || findPlaintextHost(cfg) == "" {
		return false
	}
	return cfg.TLSConfig != nil || slices.ContainsFunc(cfg.Fallbacks, func(f *pgconn.FallbackConfig) bool { return f.TLSConfig != nil })
}

// checkDurability refuses a server that may lose acknowledged commits.
func checkDurability(tx *Tx) error {
	var version int
	var fsync, commit string
	if err := tx.One(plain(`SELECT current_setting('server_version_num')::int, current_setting('fsync'), current_setting('synchronous_commit')`), nil, &version, &fsync, &commit); err != nil {
		return err
	}
	switch {
	case version < oldest:
		return fmt.Errorf("PostgreSQL %d.%d is too old: 15 or later is required", version/10000, version%10000)
	case fsync != "on" || commit == "off" || commit == "local":
		return fmt.Errorf("PostgreSQL commits are not durable (fsync %s, synchronous_commit %s): set both to on", fsync, commit)
	}
	return nil
}

// unreplicated is set on a connection whose last commit did not wait for the standbys. PostgreSQL says so in a warning, and
// reports success.
const unreplicated = "sotto_unreplicated"

func notReplicated(c *pgconn.PgConn, n *pgconn.Notice) {
	if n.SeverityUnlocalized == "WARNING" && n.Routine == "SyncRepWaitForLSN" {
		c.CustomData()[unreplicated] = true
	}
}

func (e *postgresEngine) transact(ctx context.Context, a *attempt, f func(*Tx) error) error {
	if e.closed.Load() {
		return ErrClosed
	}
	if e.deferral.IsPending() && !a.isStep {
		return ErrUnavailable
	}
	if a.blocked {
		select {
		case e.lockWaiters <- struct{}{}:
			defer func() { <-e.lockWaiters }()
		case <-time.After(checkInterval):
			return errBlocked
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	hasTurn := a.kind != monitorTx && e.sharing.takeTurn(a.getTurnWait())
	if hasTurn {
		defer e.sharing.endTurn()
	}
	conn, err := e.acquireConn(ctx, e.choosePool(a.kind, hasTurn))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // returns it to the pool
	ctx, release := a.deferCancellation(ctx)
	defer release()
	ctx, stop := a.watch(ctx, e)
	defer stop()
	if err = e.runCheckedTransaction(ctx, conn, a, f); errors.Is(err, errServerChanged) {
		a.count = ""
		err = e.runCheckedTransaction(ctx, conn, a, f)
	}
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && pg.Code == readOnly {
		// A connection to a pooler outlasts the restart that makes its server a standby.
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // discards it
		e.closeIdleConns()
	}
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && pg.Code == diskFull && !a.kind.isReadOnly() {
		return unavailableError{err}
	}
	if err == nil && (!a.autocommit || a.progress.Load()) { // without a query, nothing was sent
		e.answeredAt.setNow()
	}
	if err == nil || !errors.Is(context.Cause(ctx), errNoResponse) {
		return err
	}
	e.closeIdleConns()
	if errors.Is(err, ErrUnknown) {
		return fmt.Errorf("%w (%w)", ErrUnknown, errNoResponse)
	}
	return errNoResponse
}

// connectDeadline bounds the wait for a connection. It leaves time to try every host.
func connectDeadline(cfg *pgconfig.Config) time.Time {
	return time.Now().Add(2*checkInterval + cfg.ConnectTimeout*time.Duration(1+len(cfg.Fallbacks)))
}

// choosePool lets a write probe borrow a connection from a quiet store. A Monitor that has lost its own
// borrows one while others get answers, because an overloaded server may admit no new one.
func (e *postgresEngine) choosePool(kind txKind, hasTurn bool) *sql.DB {
	switch {
	case kind == monitorTx:
		if e.monitored.Stats().OpenConnections == 0 && e.hasAnsweredWithin(writeProbeTimeout) {
			for _, pool := range []*sql.DB{e.reserved, e.db} {
				if pool.Stats().Idle > 0 {
					return pool
				}
			}
		}
		return e.monitored
	case kind == probeTx && (!hasTurn || e.db.Stats().InUse > 0):
		return e.reserved
	}
	return e.db
}

func (e *postgresEngine) acquireConn(ctx context.Context, pool *sql.DB) (*sql.Conn, error) {
	bounded, cancel := context.WithDeadline(ctx, connectDeadline(e.connector.cfg))
	defer cancel()
	conn, err := e.takeConn(ctx, bounded, pool)
	switch {
	case err == nil:
		return conn, nil
	case ctx.Err() == nil && bounded.Err() != nil:
		e.closeIdleConns()
		return nil, fmt.Errorf("%w, or all connections are busy", errNoResponse)
	}
	return nil, lost{err}
}

// closeIdleConns saves the next attempts a timeout on each connection to a silent server.
func (e *postgresEngine) closeIdleConns() {
	e.db.SetMaxIdleConns(0)
	e.db.SetMaxIdleConns(e.db.Stats().MaxOpenConnections)
}

func (e *postgresEngine) runTransaction(ctx context.Context, conn *sql.Conn, a *attempt, f func(*Tx) error) error {
	if a.autocommit && a.kind != checkTx && !e.connector.pooled {
		return e.runAutocommit(ctx, conn, a, f)
	}
	tx, err := conn.BeginTx(ctx, nil)
	if err != nil {
		return lost{err}
	}
	defer func() { _ = tx.Rollback() }() // after a commit it does nothing; what f left undone ends with it, or with the connection
	on := &postgresStatements{tx: tx, attempt: a, cfg: e.connector.cfg, began: time.Now()}
	if err := f(&Tx{ctx: ctx, on: on, verdict: e.verdict}); err != nil {
		if pg := (*pgconn.PgError)(nil); a.kind.isReadOnly() && errors.As(err, &pg) && pg.Code == readOnly {
			return fmt.Errorf("store: write in a read-only transaction: %s", pg.Message) // and no sign of a failover
		}
		return err
	}
	if err := cmp.Or(a.checkCaller(), ctx.Err()); err != nil {
		return err
	}
	if err := on.requireReplication(ctx); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		if a.kind.isReadOnly() || refused(err) {
			return err
		}
		return fmt.Errorf("%w (%w)", ErrUnknown, err)
	}
	if a.kind.isReadOnly() {
		return nil
	}
	if a.kind != probeTx && a.kind != checkTx {
		e.counts.commits.Add(1)
	}
	return checkReplicated(conn)
}

// checkReplicated fails if the last commit on a connection did not wait for the standbys.
func checkReplicated(conn *sql.Conn) error {
	return conn.Raw(func(dc any) error {
		data := dc.(postgresConn).Conn.Conn().PgConn().CustomData()
		if data[unreplicated] != nil {
			delete(data, unreplicated)
			return fmt.Errorf("%w (committed on one node, but the wait for its standbys was cancelled)", ErrUnknown)
		}
		return nil
	})
}

// refused reports whether the server has stated that it did not commit. Most FATAL errors leave that
// open: the server may have committed without hearing from its standbys.
func refused(err error) bool {
	var pg *pgconn.PgError
	return errors.As(err, &pg) && (pg.SeverityUnlocalized == "ERROR" || pg.Code == idleTimedOut) || errors.Is(err, pgx.ErrTxCommitRollback)
}

// lost is an error from before the first statement.
type lost struct{ error }

func (l lost) Unwrap() error { return l.error }

// SQLSTATE codes.
const (
	readOnly     = "25006" // read_only_sql_transaction
	idleTimedOut = "25P03" // idle_in_transaction_session_timeout
	diskFull     = "53100" // disk_full
)

// verdict goes by the codes of PostgreSQL, appendix A of its manual.
func (e *postgresEngine) verdict(err error) verdict {
	switch {
	case errors.Is(err, ErrUnknown):
		return final
	case errors.Is(err, errNoResponse):
		return unreachable
	case errors.Is(err, errBlocked):
		return blocked
	}
	if errors.Is(err, ErrClosed) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) && !errors.As(err, new(*pgconn.ConnectError)) {
		return final
	}
	var pg *pgconn.PgError
	if errors.As(err, &pg) {
		switch pg.Code {
		case "40001", "40P01": // serialization failure, deadlock
			return conflict
		case "55P03": // lock timeout
			return blocked
		case "57014": // a lock timeout that fires as the lock is granted can be reported as a cancellation
			if !strings.Contains(pg.Message, "statement timeout") {
				return blocked
			}
		case readOnly, // the node has become a standby
			idleTimedOut,
			"57P01", "57P02", "57P03", // shutting down, crashed, starting
			"53300": // too many connections
			return unreachable
		}
		if pg.Code[:2] == "08" { // connection exceptions
			return unreachable
		}
		return final
	}
	var connect *pgconn.ConnectError
	var network net.Error
	if errors.As(err, &connect) || errors.As(err, &network) || errors.As(err, new(lost)) || errors.Is(err, driver.ErrBadConn) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, pgconn.ErrConnClosed) || pgconn.SafeToRetry(err) {
		return unreachable
	}
	return final
}

func (e *postgresEngine) close() error {
	e.closed.Store(true)
	e.opener.stop()
	return errors.Join(e.db.Close(), e.reserved.Close(), e.monitored.Close())
}
