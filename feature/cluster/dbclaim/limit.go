package dbclaim

import (
	"context"
	"math"

	"github.com/sotto-edge/sotto/internal/storage/store/pooler"
)

// FetchConnectionLimit returns max_connections, or math.MaxInt behind a pooler, where that setting
// does not limit the nodes.
func FetchConnectionLimit(ctx context.Context, database string) (limit int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	conn, _, err := connect(ctx, database)
	if err != nil {
		return 0, err
	}
	defer closeConn(conn)
	if pooled, err := pooler.Detect(ctx, conn); pooled || err != nil {
		return math.MaxInt, err
	}
	err = conn.QueryRow(ctx, `SELECT current_setting('max_connections')::int`).Scan(&limit)
	return limit, err
}
