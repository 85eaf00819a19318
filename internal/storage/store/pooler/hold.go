package pooler

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	renewInterval = 2 * time.Second
	renewTimeout  = 30 * time.Second
)

// HoldTransaction keeps an open transaction, and so its locks, until the context ends or the
// connection fails. The server cannot see that a pooler's client is lost, so it is told to end the
// transaction 30 seconds after the last renewal. The end of the context leaves the connection open.
func HoldTransaction(ctx context.Context, conn *pgx.Conn) error {
	for {
		select {
		case <-time.After(renewInterval):
		case <-ctx.Done():
			return nil
		}
		renewal, cancel := context.WithTimeout(context.WithoutCancel(ctx), renewTimeout)
		stop := context.AfterFunc(ctx, func() { time.AfterFunc(renewInterval, cancel) }) // bounds a shutdown
		_, err := conn.Exec(renewal, `SET LOCAL idle_in_transaction_session_timeout = '30s'`)
		stop()
		cancel()
		if err != nil {
			return err
		}
	}
}
