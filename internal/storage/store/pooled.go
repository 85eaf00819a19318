package store

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/pressly/goose/v3/lock"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/storage/store/pooler"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// IsPooled reports whether the connections lead to a pooler. Call it after a transaction has succeeded.
func IsPooled(m *Monitor) bool {
	e, ok := m.store.engine.(*postgresEngine)
	return ok && e.connector.pooled
}

// inspectServer reads the operator's timeouts into cfg. It reports whether the database is behind a
// pooler, and if so stops cfg from naming prepared statements.
func inspectServer(ctx context.Context, cfg *pgconfig.Config) (bool, error) {
	ctx, cancel := context.WithDeadline(ctx, connectDeadline(cfg))
	defer cancel()
	conn, err := pgx.ConnectConfig(ctx, cfg.ConnConfig)
	if err != nil {
		return false, err
	}
	defer func() { _ = conn.Close(ctx) }() // the socket is closed in any case
	if err := cfg.ReadOverrides(ctx, conn); err != nil {
		return false, err
	}
	pooled, err := pooler.Detect(ctx, conn)
	if err == nil && pooled && cfg.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		cfg.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	return pooled, err
}

// transactionLocker takes goose's migration lock in a transaction on a connection of its own, which
// a pooler keeps on one server connection. It excludes goose's session lock as well.
type transactionLocker struct {
	cfg    *pgx.ConnConfig
	conn   *pgx.Conn
	holder *run.Group
}

// SessionLock polls, so that waiting processes leave the pool to the one that migrates.
func (l *transactionLocker) SessionLock(ctx context.Context, _ *sql.Conn) (err error) {
	if l.conn, err = pgx.ConnectConfig(ctx, l.cfg); err != nil {
		return err
	}
	for {
		locked := false
		if _, err = l.conn.Exec(ctx, `BEGIN; SET LOCAL idle_in_transaction_session_timeout = '30s'`); err == nil {
			err = l.conn.QueryRow(ctx, `SELECT pg_try_advisory_xact_lock($1)`, lock.DefaultLockID).Scan(&locked)
		}
		if locked {
			l.holder = run.NewGroup(ctx)
			l.holder.Go("migration lock", func(ctx context.Context) error { return pooler.HoldTransaction(ctx, l.conn) })
			return nil
		}
		if err == nil {
			_, err = l.conn.Exec(ctx, `ROLLBACK`)
		}
		if err != nil {
			return errors.Join(err, l.conn.Close(ctx))
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

// SessionUnlock implements lock.SessionLocker.
func (l *transactionLocker) SessionUnlock(ctx context.Context, _ *sql.Conn) error {
	err := l.holder.Stop()
	if err == nil {
		_, err = l.conn.Exec(ctx, `ROLLBACK`)
	}
	return errors.Join(err, l.conn.Close(ctx))
}
