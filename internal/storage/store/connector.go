package store

import (
	"context"
	"database/sql/driver"
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// connector opens PostgreSQL connections. It starts with the host that accepted the last one, so
// that a lost host at the head of the list does not delay every connection.
type connector struct {
	cfg       *pgconfig.Config
	pooled    bool
	hosts     []driver.Connector
	preferred atomic.Int64 // index into hosts
	found     run.Bell     // a host has answered after an outage
	timelines timelines
	searching sync.Mutex // held by followSuccessor
}

func newConnector(cfg *pgconfig.Config) *connector {
	return &connector{cfg: cfg, timelines: timelines{sockets: map[net.Conn]origin{}}}
}

// prepareHosts must precede the first connection.
func (c *connector) prepareHosts(pooled bool) {
	c.pooled = pooled
	for i, host := range c.cfg.SplitHosts() {
		host.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) (err error) {
			o := origin{host: i}
			if !pooled {
				if err = conn.Exec(ctx, c.cfg.FormatSession()).Close(); err == nil {
					o.timeline, err = readTimeline(ctx, conn)
				}
			}
			if err == nil {
				c.timelines.addConn(conn, o)
			}
			return err
		}
		c.hosts = append(c.hosts, stdlib.GetConnector(*host))
	}
}

// awaitServer reports whether a host has answered before the context has ended. The connection attempts
// under way then begin again with that host, because they occupy the pools until their next retransmission.
func (c *connector) awaitServer(ctx context.Context) bool {
	index, err := findServer(ctx, c.cfg, awaitHost)
	if err == nil {
		c.preferred.Store(int64(index))
		c.found.Ring()
	}
	return err == nil
}

// Connect implements driver.Connector.
func (c *connector) Connect(ctx context.Context) (driver.Conn, error) {
	found := c.found.Wait()
	first, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		select {
		case <-found:
			cancel()
		case <-first.Done():
		}
	})
	conn, err := c.connectToAny(first)
	if err != nil && ctx.Err() == nil && first.Err() != nil {
		return c.connectToAny(ctx)
	}
	return conn, err
}

func (c *connector) connectToAny(ctx context.Context) (driver.Conn, error) {
	var errs []error
	first, count := c.preferred.Load(), int64(len(c.hosts))
	for i := range count {
		index := (first + i) % count
		conn, err := c.hosts[index].Connect(ctx)
		if err == nil {
			c.preferred.Store(index)
			return postgresConn{conn.(*stdlib.Conn), c}, nil
		}
		if !errors.Is(ctx.Err(), context.Canceled) { // callers with short deadlines must reach the next host too
			c.preferred.CompareAndSwap(index, (index+1)%count)
		}
		if errs = append(errs, err); ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(errs...)
}

// Driver implements driver.Connector.
func (c *connector) Driver() driver.Driver { return c.hosts[0].Driver() }

// postgresConn sets a transaction's timeouts in the round trip that begins it. Unlike session
// settings, they also hold behind a pooler.
type postgresConn struct {
	*stdlib.Conn
	connector *connector
}

// Close implements driver.Conn.
func (c postgresConn) Close() error {
	c.connector.timelines.removeConn(c.Conn.Conn().PgConn())
	if err := c.Conn.Close(); !errors.Is(err, net.ErrClosed) { // as after a promotion
		return err
	}
	return nil
}

// BeginTx implements driver.ConnBeginTx. It takes its options from the context's attempt. Only
// migrations have none.
func (c postgresConn) BeginTx(ctx context.Context, _ driver.TxOptions) (driver.Tx, error) {
	a, ok := ctx.Value(attemptKey{}).(*attempt)
	if !ok {
		a = &attempt{kind: migrationTx}
	}
	conn, begin := c.Conn.Conn().PgConn(), a.formatBegin(c.connector.cfg)
	if conn.IsClosed() {
		return nil, driver.ErrBadConn
	}
	if c.connector.pooled {
		begin += `SELECT pg_backend_pid(), pg_postmaster_start_time()`
	}
	results, err := conn.Exec(ctx, begin).ReadAll()
	backend := int64(conn.PID())
	if err == nil && c.connector.pooled {
		row := results[len(results)-1].Rows[0]
		a.server = string(row[1])
		backend, err = strconv.ParseInt(string(row[0]), 10, 64)
	}
	if err != nil {
		_ = c.Close() // it may be in a failed transaction
		return nil, err
	}
	a.backend.Store(backend)
	tx := postgresTx{ctx, c.Conn, a}
	if checked := conn.CustomData()[checkedServer]; checked != nil && checked != a.server {
		delete(conn.CustomData(), checkedServer)
		return nil, errors.Join(errServerChanged, tx.Rollback())
	}
	return tx, nil
}

// postgresTx is an open transaction of a postgresConn.
type postgresTx struct {
	ctx     context.Context
	conn    *stdlib.Conn
	attempt *attempt
}

// Commit implements driver.Tx. It counts the commit in the same round trip.
func (tx postgresTx) Commit() error {
	if tx.attempt.count == "" {
		return tx.end("COMMIT")
	}
	conn := tx.conn.Conn().PgConn()
	results, err := conn.Exec(tx.ctx, tx.attempt.count+"COMMIT").ReadAll()
	if err == nil && len(results[0].Rows) > 0 {
		tx.attempt.commits, err = strconv.ParseInt(string(results[0].Rows[0][0]), 10, 64)
	} else if err != nil && conn.TxStatus() != 'I' {
		_ = tx.Rollback() // which closes the connection if it fails
	}
	return err
}

// Rollback implements driver.Tx.
func (tx postgresTx) Rollback() error { return tx.end("ROLLBACK") }

func (tx postgresTx) end(command string) error {
	tag, err := tx.conn.Conn().Exec(tx.ctx, command)
	if err != nil && tx.conn.Conn().PgConn().TxStatus() != 'I' {
		_ = tx.conn.Close() // releases the locks
	}
	if err == nil && tag.String() != command {
		return pgx.ErrTxCommitRollback
	}
	return err
}
