// Package pooler detects a PostgreSQL connection pooler such as PgBouncer. In transaction mode a
// pooler gives each transaction any server connection, so nothing may rely on session state: named
// prepared statements, session-level locks, or SET.
package pooler

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// Detect reports whether a connection goes through a pooler, which announces a process ID of its own.
func Detect(ctx context.Context, conn *pgx.Conn) (bool, error) {
	var backend int64
	err := conn.QueryRow(ctx, `SELECT pg_backend_pid()`, pgx.QueryExecModeSimpleProtocol).Scan(&backend)
	return backend != int64(conn.PgConn().PID()), err
}
