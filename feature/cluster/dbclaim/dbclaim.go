// Package dbclaim keeps appliances that are not one cluster from sharing a PostgreSQL database, in
// which case two participants could be in the same room without seeing each other.
//
// Start with [New]. Each process holds a shared advisory lock whose key is a hash of its
// installation, and refuses to start if it sees such a lock with another key. Nothing is stored, so
// a crash, a restore or a move to another machine leaves nothing to clean up.
package dbclaim

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/storage/store/pooler"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	lockClass      int32 = 0x536f7474 // "Sott"
	attemptTimeout       = 10 * time.Second
	retryInterval        = 2 * time.Second
	conflictTries        = 4
)

// ErrInUse reports that another installation uses the database.
var ErrInUse = errors.New("another Sotto appliance is using this database")

// Claim is a process's claim to a database. Only ID may be called concurrently with other methods.
type Claim struct {
	database string
	key      int32
	conn     *pgx.Conn
	pooled   bool // conn leads to a pooler
	id       atomic.Pointer[string]
}

// New returns a claim that is not yet held. Processes that may share the database pass the same
// installation.
func New(database, installation string) *Claim {
	sum := sha256.Sum256([]byte(installation))
	return &Claim{database: database, key: int32(binary.BigEndian.Uint32(sum[:]) >> 1)}
}

// ID identifies the database; see [Identify]. It is "" until the claim was first held.
func (c *Claim) ID() string {
	if id := c.id.Load(); id != nil {
		return *id
	}
	return ""
}

// Acquire takes the claim, unless it is held already.
func (c *Claim) Acquire(ctx context.Context) error {
	// A conflict may be transient: the server has yet to notice that a process has ended, or two
	// processes saw each other and both withdrew.
	for try := 1; c.conn == nil; try++ {
		if err := c.lock(ctx); !errors.Is(err, ErrInUse) || try == conflictTries {
			return err
		}
		if !run.Sleep(ctx, 100*time.Millisecond+rand.N(400*time.Millisecond)) {
			return ctx.Err()
		}
	}
	return nil
}

// Hold takes the claim again whenever its connection is lost, until the context ends. A conflict is
// only logged then, because stopping would end meetings.
func (c *Claim) Hold(ctx context.Context, log *slog.Logger) {
	for reported := false; ; {
		if c.conn != nil && c.pooled {
			_ = pooler.HoldTransaction(ctx, c.conn) // the claim is taken again below
		} else if c.conn != nil {
			_, _ = c.conn.WaitForNotification(ctx) // none is sent; returns when the connection ends
		}
		c.Release()
		if !run.Sleep(ctx, retryInterval) {
			return
		}
		conflict := errors.Is(c.Acquire(ctx), ErrInUse)
		if conflict && !reported {
			log.Error("another appliance that is not in this cluster is using the database")
		}
		reported = conflict
	}
}

// Release gives up the claim.
func (c *Claim) Release() {
	if c.conn != nil {
		closeConn(c.conn)
		c.conn = nil
	}
}

func (c *Claim) lock(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	conn, cfg, err := connect(ctx, c.database)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			closeConn(conn)
		}
	}()
	id, err := readID(ctx, conn)
	if err != nil {
		return err
	}
	pooled, err := pooler.Detect(ctx, conn)
	if err != nil {
		return err
	}
	if err := cfg.ReadOverrides(ctx, conn); err != nil {
		return err
	}
	statements := cfg.FormatSession() + `SET idle_session_timeout = 0;
		SELECT pg_advisory_lock_shared($1::int, $2::int)`
	if pooled { // only an open transaction keeps its server connection; this one has no snapshot that could delay vacuum
		statements = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = 0;
			SELECT set_config(name, '0', true) FROM pg_settings WHERE name = 'transaction_timeout';
			SELECT pg_advisory_xact_lock_shared($1::int, $2::int)`
	}
	if _, err := conn.Exec(ctx, statements, lockClass, c.key); err != nil {
		return err
	}
	var others int
	var addr string
	if err := conn.QueryRow(ctx, `
		SELECT count(*), coalesce(min(host(a.client_addr)), '')
		FROM pg_locks l LEFT JOIN pg_stat_activity a USING (pid)
		WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.classid::bigint = $1 AND l.objid::bigint <> $2
		  AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())`,
		int64(lockClass), int64(c.key)).Scan(&others, &addr); err != nil {
		return err
	}
	switch {
	case others > 0 && addr != "":
		return fmt.Errorf("%w, from %s", ErrInUse, addr)
	case others > 0:
		return ErrInUse
	}
	c.conn, c.pooled = conn, pooled
	c.id.Store(&id)
	return nil
}

// Identify returns a string that identifies a database, regardless of the address by which it is
// reached. It stays the same after a failover to a physical standby.
func Identify(ctx context.Context, database string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	conn, _, err := connect(ctx, database)
	if err != nil {
		return "", err
	}
	defer closeConn(conn)
	return readID(ctx, conn)
}

func readID(ctx context.Context, conn *pgx.Conn) (id string, err error) {
	const oid = `(SELECT oid::text FROM pg_database WHERE datname = current_database())`
	err = conn.QueryRow(ctx, `SELECT system_identifier || '/' || `+oid+` FROM pg_control_system()`).Scan(&id)
	if refusal := (*pgconn.PgError)(nil); errors.As(err, &refusal) { // a managed service may deny the function
		err = conn.QueryRow(ctx, `SELECT current_database() || '/' || `+oid).Scan(&id)
	}
	return id, err
}

func connect(ctx context.Context, database string) (*pgx.Conn, *pgconfig.Config, error) {
	cfg, err := pgconfig.Parse(database, "sotto claim")
	if err != nil {
		return nil, nil, err
	}
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // works through a pooler
	conn, err := pgx.ConnectConfig(ctx, cfg.ConnConfig)
	return conn, cfg, err
}

func closeConn(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx) // the socket is closed in any case
}
