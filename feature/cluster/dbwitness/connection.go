package dbwitness

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/storage/store/pooler"
)

// statementTimeout leaves time for a second attempt before a node gives up a term's decision.
const statementTimeout = 2 * time.Second

// SQL expressions.
const (
	serverStart = `extract(epoch FROM pg_postmaster_start_time())::text`
	nowMicros   = `(extract(epoch FROM now()) * 1000000)::bigint`
)

var errUnreplicated = errors.New("dbwitness: the wait for the synchronous standbys was canceled")

// connection is a connection to the primary. It must be closed after an error.
type connection struct {
	conn         *pgx.Conn
	unreplicated bool // PostgreSQL reports that only in a warning
	localAddrs   []net.Addr
}

func connect(ctx context.Context, database string) (*connection, error) {
	cfg, err := pgconfig.Parse(database, "sotto witness")
	if err != nil {
		return nil, err
	}
	cfg.PreferSuccessor()
	c := new(connection)
	c.localAddrs, _ = net.InterfaceAddrs()                     // without them, only loopback counts as this machine
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // one round trip, also through a pooler
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
		c.unreplicated = c.unreplicated || n.SeverityUnlocalized == "WARNING" && n.Routine == "SyncRepWaitForLSN"
	}
	if c.conn, err = pgx.ConnectConfig(ctx, cfg.ConnConfig); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	pooled, err := pooler.Detect(ctx, c.conn)
	if err == nil && !pooled {
		if err = cfg.ReadOverrides(ctx, c.conn); err == nil {
			_, err = c.conn.Exec(ctx, cfg.FormatSession())
		}
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// query runs and commits a statement. It scans each row into dest and calls visit, whose results count
// only if query succeeds.
func (c *connection) query(ctx context.Context, statement string, args, dest []any, visit func()) error {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	rows, err := c.conn.Query(ctx, statement, args...)
	if err != nil {
		return err
	}
	_, err = pgx.ForEachRow(rows, dest, func() error {
		visit()
		return nil
	})
	if err == nil && c.unreplicated {
		return errUnreplicated
	}
	return err
}

// exec is query for a statement without rows.
func (c *connection) exec(ctx context.Context, statement string, args ...any) error {
	return c.query(ctx, statement, args, nil, nil)
}

// listLocalAddresses returns the values of inet_server_addr() by which a server is on this machine; ""
// is a Unix socket. A server that is reached over loopback is on the machine at the other end of the
// connection, which may be a pooler's.
func (c *connection) listLocalAddresses() (addrs []string) {
	for _, addr := range c.localAddrs {
		if prefix, ok := addr.(*net.IPNet); ok && !prefix.IP.IsLoopback() {
			addrs = append(addrs, prefix.IP.String())
		}
	}
	remote, isTCP := c.conn.PgConn().Conn().RemoteAddr().(*net.TCPAddr)
	if isTCP && !remote.IP.IsLoopback() && !slices.Contains(addrs, remote.IP.String()) {
		return addrs
	}
	if isTCP {
		addrs = append(addrs, remote.IP.String())
	}
	return append(addrs, "", "127.0.0.1", "::1")
}

func (c *connection) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.conn.Close(ctx) // the socket is closed in any case
}
