package store_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/pooler"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	postgresOnly  = store.NewDomain("postgres_only", nil)
	selectSetting = postgresOnly.Query(`SELECT current_setting(?)`)
	selectBackend = postgresOnly.Query(`SELECT pg_backend_pid()`)
	sleepLong     = postgresOnly.Query(`SELECT pg_sleep(27)`)
)

// runDirectAndPooled runs a test with a direct connection and through PgBouncer.
func runDirectAndPooled(t *testing.T, f func(t *testing.T, database string)) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	t.Run("direct", func(t *testing.T) { t.Parallel(); f(t, storetest.Postgres.Fresh(t)) })
	t.Run("pooled", func(t *testing.T) { t.Parallel(); f(t, storetest.PgBouncer(t)()) })
}

func addParameter(database, parameter string) string {
	if strings.Contains(database, "?") {
		return database + "&" + parameter
	}
	return database + " " + parameter
}

func increment(name string) func(*store.Tx) error {
	return func(tx *store.Tx) error { _, err := add(tx, name, 1); return err }
}

func TestStalledWriterLosesLocksAndRetries(t *testing.T) {
	runDirectAndPooled(t, func(t *testing.T, database string) {
		stalled, other := storetest.Open(t, database, ledger), storetest.Open(t, database, ledger)
		stall := sync.OnceFunc(func() { must.Succeed(t, other.Update(must.Context(t), increment("row"))) })
		var limit string
		must.Succeed(t, stalled.Update(must.Context(t), func(tx *store.Tx) error {
			if err := increment("row")(tx); err != nil {
				return err
			}
			stall()
			return tx.One(selectSetting, []any{"idle_in_transaction_session_timeout"}, &limit)
		}))
		if got := balance(t, other, "row"); got != 2 || limit != "1min" {
			t.Errorf("balance %d, idle timeout of the retry %s; want 2 and 1min", got, limit)
		}
	})
}

func TestBlockedRowLeavesPoolUsable(t *testing.T) {
	runDirectAndPooled(t, func(t *testing.T, database string) {
		const writers = 40
		ctx := must.Context(t)
		s := must.Get(store.Open(ctx, store.Config{Database: database, Domains: []*store.Domain{ledger}, Patience: must.Timeout}))(t)
		defer s.Close()
		impatient := must.Get(store.Open(ctx, store.Config{Database: database, Patience: time.Second}))(t)
		defer impatient.Close()
		holder := must.Get(pgx.Connect(ctx, database))(t)
		defer holder.Close(ctx)
		must.Get(holder.Exec(ctx, `BEGIN; INSERT INTO account (name, balance) VALUES ('blocked', 0)`))(t)
		results := make(chan error, writers)
		for range writers {
			go func() { results <- s.Update(ctx, increment("blocked")) }()
		}
		must.WaitFor(t, "the writers' lock timeouts", func() bool { return s.Stats().Conflicts >= 2*writers })
		for range 20 {
			var waiting int
			must.Succeed(t, s.Update(ctx, increment("free")), holder.QueryRow(ctx,
				`SELECT count(*) FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))`).Scan(&waiting))
			if waiting > 2 {
				t.Fatalf("%d of 8 connections wait for one row", waiting)
			}
		}
		if err := impatient.Update(ctx, increment("blocked")); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("a write to the blocked row: %v", err)
		}
		must.Get(holder.Exec(ctx, `COMMIT`))(t)
		for range writers {
			must.Succeed(t, <-results)
		}
		if got := balance(t, s, "blocked"); got != writers {
			t.Errorf("balance %d, want %d", got, writers)
		}
	})
}

func TestLongWorkOutlastsTimeouts(t *testing.T) {
	runDirectAndPooled(t, func(t *testing.T, database string) {
		ctx, s := must.Context(t), storetest.Open(t, database, ledger)
		must.Succeed(t, s.Update(ctx, increment("row")))
		target := store.Config{Database: storetest.Postgres.Fresh(t), Domains: []*store.Domain{ledger}}
		// Load and Dump are idle while the long statement runs.
		pause := sync.OnceValue(func() error {
			return s.Update(ctx, func(tx *store.Tx) error { _, err := tx.Exec(sleepLong); return err })
		})
		must.Succeed(t, store.Load(ctx, target, must.Get(s.Versions(ctx))(t), func(put func(store.Table, []any) error) error {
			return s.Dump(ctx, func(table store.Table, values []any) error { return errors.Join(put(table, values), pause()) })
		}))
		if got := balance(t, storetest.Open(t, target.Database, ledger), "row"); got != 1 {
			t.Errorf("balance of the copy: %d", got)
		}
	})
}

// A stopped backend keeps its socket open, as a pooler does whose server is lost.
func TestSilentConnectionIsAbandoned(t *testing.T) {
	runDirectAndPooled(t, func(t *testing.T, database string) {
		s := storetest.Open(t, database, ledger)
		var backend int
		must.Succeed(t, s.View(t.Context(), func(tx *store.Tx) error { return tx.One(selectBackend, nil, &backend) }))
		must.Succeed(t, syscall.Kill(backend, syscall.SIGSTOP))
		defer syscall.Kill(backend, syscall.SIGCONT)
		var writes int64
		for ctx := must.Context(t); s.Stats().Waits == 0; writes++ {
			must.Succeed(t, s.Update(ctx, increment("row")))
		}
		if got := balance(t, s, "row"); got != writes {
			t.Errorf("balance %d after %d writes", got, writes)
		}
	})
}

func TestLockBehindPoolerLastsWhileRenewed(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	ctx, database := must.Context(t), storetest.PgBouncer(t)()
	var conns [2]*pgx.Conn
	for i := range conns {
		conns[i] = must.Get(pgx.Connect(ctx, database))(t)
		defer conns[i].Close(ctx)
		must.Get(conns[i].Exec(ctx, `BEGIN; SELECT pg_advisory_xact_lock_shared(1)`))(t)
	}
	renewed := run.NewGroup(ctx)
	renewed.Go("holder", func(ctx context.Context) error { return pooler.HoldTransaction(ctx, conns[0]) })
	brief, cancel := context.WithTimeout(ctx, 7*time.Second)
	defer cancel()
	must.Succeed(t, pooler.HoldTransaction(brief, conns[1]))
	if _, err := conns[1].WaitForNotification(ctx); err == nil || !strings.Contains(err.Error(), "25P03") {
		t.Errorf("the transaction without renewals: %v; want an idle timeout", err)
	}
	must.Succeed(t, renewed.Stop(), conns[0].Ping(ctx))
}

func TestOperatorTimeoutsWin(t *testing.T) {
	runDirectAndPooled(t, func(t *testing.T, database string) {
		name := must.Get(pgx.ParseConfig(database))(t).Database
		must.Get(storetest.Shared(t).Query(t.Context(), "postgres", "ALTER DATABASE "+name+" SET lock_timeout = '7s'"))(t)
		cases := map[string]string{
			"tcp_user_timeout=1min": "7s 10s", "lock_timeout=0": "0 10s", "idle_in_transaction_session_timeout=90000": "7s 90s",
		}
		if strings.HasPrefix(database, "host=") { // PgBouncer refuses options
			cases["options='-c lock_timeout=3s'"] = "3s 10s"
		}
		for parameter, want := range cases {
			var lock, idle string
			must.Succeed(t, storetest.Open(t, addParameter(database, parameter)).Update(t.Context(), func(tx *store.Tx) error {
				return errors.Join(tx.One(selectSetting, []any{"lock_timeout"}, &lock), tx.One(selectSetting, []any{"idle_in_transaction_session_timeout"}, &idle))
			}))
			if got := lock + " " + idle; got != want {
				t.Errorf("%s: timeouts %s, want %s", parameter, got, want)
			}
		}
		for _, name := range []string{"lock_timeout", "tcp_user_timeout"} {
			if _, err := store.Open(t.Context(), store.Config{Database: addParameter(database, name+"=soon")}); err == nil || !strings.Contains(err.Error(), name) {
				t.Errorf("an invalid %s: %v", name, err)
			}
		}
	})
}

func TestWritesAreNotConfirmedWithoutStandby(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	primary, standby := storetest.Pair(t)
	s := storetest.Open(t, primary.DSN("postgres"), ledger)
	probe, tasks := store.NewWriteProbe(s), run.NewGroup(t.Context())
	tasks.Go("probe", probe.Run)
	counting := store.NewWriteProbe(startRewindNode(t, primary.DSN("postgres")).Store)
	tasks.Go("counting probe", counting.Run)
	t.Cleanup(func() { _ = tasks.Stop() })
	standby.Stop()
	must.WaitFor(t, "the counting probe to fail", func() bool { return counting.Ready() != nil })
	must.WaitFor(t, "the probe to fail", func() bool { return errors.Is(probe.Ready(), store.ErrNotWritable) })
	for range 2 { // the repetition finds the key, which only the primary has
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		_, _, err := s.Once(ctx, entryKey(0), func(tx *store.Tx) ([]byte, error) { return nil, writeEntry(tx, 0) })
		if cancel(); err == nil {
			t.Error("a write was acknowledged without the standby")
		}
	}
	must.Succeed(t, standby.Start())
	must.Eventually(t, probe.Ready)
	must.Eventually(t, counting.Ready)
}

// The server takes a second to accept a connection, and no caller waits that long.
func TestConnectingOutlastsShortDeadlines(t *testing.T) {
	storetest.Need(t)
	server := must.Get(storetest.StartServer("post_auth_delay=1"))(t)
	t.Cleanup(func() { _ = server.Close() })
	s := storetest.Open(t, server.DSN("postgres"), ledger)
	must.Succeed(t, server.Kill(), server.Start())
	must.Eventually(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		return s.View(ctx, func(tx *store.Tx) error { return tx.One(selectBackend, nil, new(int)) })
	})
}
