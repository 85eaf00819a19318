package store

import (
	"context"
	"errors"
	"net"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"
)

// timelines holds the WAL timeline of each open connection's server. A promotion starts a later
// timeline, so one connection to the new primary shows that those to the old one are useless. They
// would otherwise each wait for a timeout, or read stale rows.
type timelines struct {
	mu      sync.Mutex
	sockets map[net.Conn]string // eight hexadecimal digits
}

// addConn records a new connection, and closes those on earlier timelines.
func (t *timelines) addConn(ctx context.Context, conn *pgconn.PgConn) error {
	results, err := conn.Exec(ctx, `SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)`).ReadAll()
	if errors.As(err, new(*pgconn.PgError)) && !conn.IsClosed() {
		return nil // a managed service may deny the functions
	} else if err != nil {
		return err
	}
	timeline := string(results[0].Rows[0][0])
	t.mu.Lock()
	defer t.mu.Unlock()
	for socket, other := range t.sockets {
		if other < timeline {
			delete(t.sockets, socket)
			closeSocket(socket)
		}
	}
	t.sockets[conn.Conn()] = timeline
	return nil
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
