package store

import (
	"context"
	"database/sql"
	"errors"
)

// Poll is [Store.View] for queries that need not see the same state. PostgreSQL then runs only those
// queries, without the four statements and two round trips of a transaction. Behind a pooler it is the
// same as View, because only a transaction stays on a known server. SQLite keeps the queries compiled.
func (s *Store) Poll(ctx context.Context, f func(*Tx) error) error {
	return s.read(ctx, &attempt{kind: readTx, autocommit: true}, f)
}

// autocommitStatements runs each query as a transaction of its own.
type autocommitStatements struct {
	conn    *sql.Conn
	attempt *attempt
}

func (autocommitStatements) exec(context.Context, Query, []any) (sql.Result, error) {
	return nil, errors.New("store: write in a read-only transaction")
}

func (s autocommitStatements) query(ctx context.Context, q Query, args []any) (*sql.Rows, error) {
	if err := s.attempt.checkCaller(); err != nil {
		return nil, err
	}
	defer s.attempt.progress.Store(true)
	return s.conn.QueryContext(ctx, q.numbered, args...)
}

func (e *postgresEngine) runAutocommit(ctx context.Context, conn *sql.Conn, a *attempt, f func(*Tx) error) error {
	if err := conn.Raw(func(dc any) error {
		a.backend.Store(int64(dc.(postgresConn).Conn.Conn().PgConn().PID()))
		return nil
	}); err != nil {
		return lost{err}
	}
	if err := f(&Tx{ctx: ctx, on: autocommitStatements{conn, a}, verdict: e.verdict}); err != nil {
		return err
	}
	return checkReplicated(conn)
}
