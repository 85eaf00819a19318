package store_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// tripwire is a context that is canceled at a numbered point. Each use of the context is a point, and
// so is each step that the test adds.
type tripwire struct {
	context.Context
	cancel   context.CancelFunc
	left     atomic.Int64
	returned chan struct{} // closed after the call
}

func newTripwire(t *testing.T, point int64) *tripwire {
	w := &tripwire{returned: make(chan struct{})}
	w.Context, w.cancel = context.WithCancel(t.Context())
	w.left.Store(point)
	return w
}

// pass reports whether this is the point of the cancellation.
func (w *tripwire) pass() bool {
	if w.left.Add(-1) != 0 {
		return false
	}
	w.cancel()
	time.Sleep(time.Millisecond) // the goroutines that watch the context go first
	return true
}

func (w *tripwire) Done() <-chan struct{} {
	w.pass()
	return w.Context.Done()
}

func (w *tripwire) Err() error {
	defer w.pass()
	return w.Context.Err()
}

// stallingProxy makes each packet to and from PostgreSQL a point of a tripwire. It holds the packet of
// the cancellation until the call has returned, so that the call must give up in mid-statement.
type stallingProxy struct {
	dsn  string
	wire atomic.Pointer[tripwire]
}

func startStallingProxy(t *testing.T, dsn string) *stallingProxy {
	cfg := must.Get(pgx.ParseConfig(dsn))(t)
	dir, socket := must.Get(os.MkdirTemp("", "proxy"))(t), fmt.Sprint(".s.PGSQL.", cfg.Port) // t.TempDir is too long for a socket
	listener := must.Get(net.Listen("unix", filepath.Join(dir, socket)))(t)
	p := &stallingProxy{dsn: strings.Replace(dsn, cfg.Host, dir, 1)}
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
		_ = os.RemoveAll(dir)
	})
	running.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server, err := net.Dial("unix", filepath.Join(cfg.Host, socket))
			if err != nil {
				t.Error(err, client.Close())
				return
			}
			running.Go(func() { p.forward(client, server) })
			running.Go(func() { p.forward(server, client) })
		}
	})
	return p
}

func (p *stallingProxy) forward(from, to net.Conn) {
	defer to.Close()
	for packet := make([]byte, 64<<10); ; {
		n, err := from.Read(packet)
		if err != nil {
			return
		}
		if w := p.wire.Load(); w != nil && w.pass() {
			<-w.returned
		}
		if _, err := to.Write(packet[:n]); err != nil {
			return
		}
	}
}

// openTransactionCheck returns a check that fails while any connection to a database is in a transaction.
func openTransactionCheck(t *testing.T, database string) func() error {
	if !store.Remote(database) {
		db := must.Get(sql.Open("sqlite", (&url.URL{Scheme: "file", Path: database}).String()))(t)
		t.Cleanup(func() { _ = db.Close() })
		return func() error {
			var busy bool
			if err := db.QueryRow(`PRAGMA wal_checkpoint(TRUNCATE)`).Scan(&busy, new(int), new(int)); err != nil || !busy {
				return err
			}
			return errors.New("a transaction keeps the write-ahead log from being reset")
		}
	}
	conn := must.Get(pgx.Connect(t.Context(), database))(t)
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	// The server must not end a forgotten transaction for the store.
	must.Get(conn.Exec(t.Context(), `ALTER DATABASE `+conn.Config().Database+` SET idle_in_transaction_session_timeout = '1h'`))(t)
	return func() error {
		var open int
		const count = `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'sotto' AND state <> 'idle'`
		if err := conn.QueryRow(t.Context(), count).Scan(&open); err != nil || open == 0 {
			return err
		}
		return fmt.Errorf("%d connections are in a transaction", open)
	}
}

// cancelableCall is a call of the store with two statements. It calls step before, between and after them.
type cancelableCall struct {
	name string
	adds int64 // to the balance of "a"
	run  func(ctx context.Context, s *store.Store, step func()) error
}

func runTwice(statement func(*store.Tx) error, step func()) func(*store.Tx) error {
	return func(tx *store.Tx) error {
		step()
		for range 2 {
			if err := statement(tx); err != nil {
				return err
			}
			step()
		}
		return nil
	}
}

func readBalance(tx *store.Tx) error { return tx.One(getBalance, []any{"a"}, new(int64)) }

func addOne(tx *store.Tx) error {
	_, err := add(tx, "a", 1)
	return err
}

var cancelableCalls = []cancelableCall{
	{"read", 0, func(ctx context.Context, s *store.Store, step func()) error {
		return s.View(ctx, runTwice(readBalance, step))
	}},
	{"poll", 0, func(ctx context.Context, s *store.Store, step func()) error {
		return s.Poll(ctx, runTwice(readBalance, step))
	}},
	{"write", 2, func(ctx context.Context, s *store.Store, step func()) error {
		return s.Update(ctx, runTwice(addOne, step))
	}},
}

func TestCancellationLeavesNoTransactionOpen(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database, proxy := e.Fresh(t), new(stallingProxy)
		checkTransactions := openTransactionCheck(t, database)
		if e == storetest.Postgres {
			proxy = startStallingProxy(t, database)
			database = proxy.dsn
		}
		must.Succeed(t, storetest.Open(t, database, ledger).Close())
		// With one connection, the next call gets the one that the canceled call has used.
		s := must.Get(store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{ledger}, Connections: 1}))(t)
		t.Cleanup(func() { _ = s.Close() })
		must.Succeed(t, s.Update(t.Context(), addOne))
		for _, call := range cancelableCalls {
			for point, tripped := int64(1), true; tripped; point++ {
				before, w := balance(t, s, "a"), newTripwire(t, point)
				proxy.wire.Store(w)
				err := call.run(w, s, func() { w.pass() })
				proxy.wire.Store(nil)
				tripped = w.left.Swap(-1) <= 0
				close(w.returned)
				if err != nil && (!tripped || !errors.Is(err, context.Canceled)) {
					t.Fatalf("%s, canceled at point %d: %v", call.name, point, err)
				}
				must.Eventually(t, checkTransactions)

				var after, viewed, polled int64
				if err := errors.Join(
					s.Update(t.Context(), func(tx *store.Tx) (err error) { after, err = add(tx, "a", 1); return err }),
					s.Poll(t.Context(), func(tx *store.Tx) error { return tx.One(getBalance, []any{"a"}, &polled) }),
					s.View(t.Context(), func(tx *store.Tx) error { return tx.One(getBalance, []any{"a"}, &viewed) }),
				); err != nil || polled != after || viewed != after {
					t.Fatalf("after a %s that was canceled at point %d: wrote %d, polled %d, read %d: %v", call.name, point, after, polled, viewed, err)
				}
				added := after - 1 - before
				if !(added == call.adds && (err == nil || errors.Is(err, store.ErrUnknown)) || added == 0 && err != nil) {
					t.Fatalf("a %s that was canceled at point %d added %d, and returned %v", call.name, point, added, err)
				}
			}
		}
	})
}

// A new connection takes some twenty round trips, for which the other callers would wait.
func TestCancellationKeepsPostgresConnection(t *testing.T) {
	database := storetest.Postgres.Fresh(t)
	s := must.Get(store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{ledger}, Connections: 1}))(t)
	t.Cleanup(func() { _ = s.Close() })
	must.Succeed(t, s.Update(t.Context(), addOne))
	observer := must.Get(pgx.Connect(t.Context(), database))(t)
	defer observer.Close(t.Context())
	findBackend := func() (pid int64) {
		balance(t, s, "a")
		const newest = `SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'sotto' ORDER BY backend_start DESC LIMIT 1`
		must.Succeed(t, observer.QueryRow(t.Context(), newest).Scan(&pid))
		return pid
	}
	for _, call := range cancelableCalls {
		for point := int64(1); point <= 3; point++ {
			must.Eventually(t, func() error { // a busy machine may exceed the grace period
				before, w := findBackend(), newTripwire(t, point)
				_ = call.run(w.Context, s, func() { w.pass() })
				if findBackend() != before {
					return fmt.Errorf("a %s that is canceled at step %d closes its connection", call.name, point)
				}
				return nil
			})
		}
	}
}

// SQLite forgets an interrupt that arrives just before a statement starts, and its driver then reports
// an error for a statement that has run. Only a race with another thread reaches that point.
func TestRacingCancellationLeavesSQLiteUsable(t *testing.T) {
	file := storetest.SQLite.Fresh(t)
	s := storetest.Open(t, file, ledger)
	must.Succeed(t, s.Update(t.Context(), addOne))
	rounds := 20_000
	if testing.Short() {
		rounds = 2000
	}
	for i := range rounds {
		call := cancelableCalls[i%2]
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i%997)*50*time.Nanosecond)
		err := call.run(ctx, s, func() {})
		if cancel(); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("%s %d: %v", call.name, i, err)
		}
		if err := s.View(t.Context(), readBalance); err != nil {
			t.Fatalf("after %s %d: %v", call.name, i, err)
		}
	}
	must.Succeed(t, s.Update(t.Context(), addOne), openTransactionCheck(t, file)())
}
