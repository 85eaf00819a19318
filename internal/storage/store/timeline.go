package store

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// successorTimeout is how long a lost host delays the search for a later primary.
const successorTimeout = 2 * time.Second

// timelines holds the WAL timeline of each open connection's server. A promotion starts a later
// timeline, so one connection to the new primary shows that those to the old one are useless. They
// would otherwise each wait for a timeout, or read stale rows.
type timelines struct {
	mu      sync.Mutex
	sockets map[net.Conn]origin
}

// origin is the server of a connection.
type origin struct {
	host     int    // index into connector.hosts
	timeline string // empty behind a pooler, whose connections outlast a primary
}

// readTimeline returns eight hexadecimal digits, or "" if the server does not disclose its timeline.
func readTimeline(ctx context.Context, conn *pgconn.PgConn) (string, error) {
	results, err := conn.Exec(ctx, `SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)`).ReadAll()
	if errors.As(err, new(*pgconn.PgError)) && !conn.IsClosed() {
		return "", nil // a managed service may deny the functions
	} else if err != nil {
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}

// precedes reports whether a timeline is known, and earlier than another.
func precedes(timeline, other string) bool { return timeline != "" && timeline < other }

// addConn records a new connection, and closes those on earlier timelines.
func (t *timelines) addConn(conn *pgconn.PgConn, o origin) {
	t.closeConns(func(other origin) bool { return precedes(other.timeline, o.timeline) })
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sockets[conn.Conn()] = o
}

func (t *timelines) closeConns(matches func(origin) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for socket, o := range t.sockets {
		if matches(o) {
			delete(t.sockets, socket)
			closeSocket(socket)
		}
	}
}

// hasLater reports whether an open connection is on a later timeline.
func (t *timelines) hasLater(timeline string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.sockets {
		if o.timeline > timeline {
			return true
		}
	}
	return false
}

func (t *timelines) removeConn(conn *pgconn.PgConn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.sockets, conn.Conn())
}

// closeSocket sends no TLS alert, which could block.
func closeSocket(socket net.Conn) {
	if secure, ok := socket.(interface{ NetConn() net.Conn }); ok {
		socket = secure.NetConn()
	}
	_ = socket.Close() // its user gets the error
}

// followSuccessor moves to the primary with the latest timeline. A deposed primary that nobody stops, as
// under a hung Patroni, still accepts connections. Its only symptom is that commits wait for a standby.
func (c *connector) followSuccessor(ctx context.Context) {
	if len(c.hosts) == 1 || !c.searching.TryLock() {
		return
	}
	defer c.searching.Unlock()
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	hosts := c.cfg.SplitHosts()
	found := make([]string, len(hosts))
	var asking sync.WaitGroup
	for i, host := range hosts {
		asking.Go(func() {
			if conn, err := pgconn.ConnectConfig(ctx, &host.Config); err == nil {
				found[i], _ = readTimeline(ctx, conn) // a host that fails is no successor
				_ = conn.Close(ctx)                   // the socket is closed in any case
			}
		})
	}
	asking.Wait()
	latest := slices.Max(found)
	if c.timelines.hasLater(latest) { // the successor has only been slow to answer
		return
	}
	if found[c.preferred.Load()] != latest {
		index := slices.Index(found, latest)
		c.preferred.Store(int64(index))
		pgconfig.RecordSuccessor(hosts[index])
	}
	c.timelines.closeConns(func(o origin) bool { return precedes(o.timeline, latest) || precedes(found[o.host], latest) })
}
