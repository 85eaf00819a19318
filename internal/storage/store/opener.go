package store

import (
	"context"
	"database/sql"
	"errors"
	"sync"
)

// opener owns the attempts to open a connection that may outlast their callers.
type opener struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.RWMutex // each attempt holds it for reading
}

func newOpener() *opener {
	o := new(opener)
	o.ctx, o.cancel = context.WithCancel(context.Background())
	return o
}

// stop ends the attempts, and waits for them.
func (o *opener) stop() {
	o.cancel()
	o.running.Lock()
	defer o.running.Unlock()
}

// takeConn waits for a connection until bounded ends, which derives from the caller's context.
//
// Opening and checking a connection takes some twenty round trips. It continues after the caller's deadline,
// for the next caller: on a slow link, callers with short deadlines would otherwise never get one. Probes have
// their own pools, and must be able to start over.
func (e *postgresEngine) takeConn(caller, bounded context.Context, pool *sql.DB) (*sql.Conn, error) {
	limit := connectDeadline(e.connector.cfg)
	if deadline, ok := caller.Deadline(); !ok || deadline.After(limit) || caller.Err() != nil || pool != e.db {
		return pool.Conn(bounded)
	}
	opening, cancel := context.WithDeadline(e.opener.ctx, limit)
	opened, failed := make(chan *sql.Conn), make(chan error, 1)
	e.opener.running.RLock()
	go func() {
		defer e.opener.running.RUnlock()
		defer cancel()
		conn, err := pool.Conn(opening)
		if err != nil {
			failed <- err
			return
		}
		if d, a := e.rewinds.Load(), new(attempt); d != nil {
			_ = e.checkServer(context.WithValue(opening, attemptKey{}, a), conn, a, d) // the first transaction repeats a failed check
		}
		select {
		case opened <- conn:
		case <-bounded.Done():
			_ = conn.Close() // returns it to the pool
		}
	}()
	select {
	case conn := <-opened:
		return conn, nil
	case err := <-failed:
		return nil, err
	case <-bounded.Done():
		if errors.Is(bounded.Err(), context.Canceled) { // as by a Monitor, at the start of an outage
			cancel()
		}
		return nil, bounded.Err()
	}
}
