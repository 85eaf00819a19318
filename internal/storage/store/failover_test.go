package store_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var countAccounts = postgresOnly.Query(`SELECT count(*) FROM account`)

// A canceled wait for the standby leaves a row that only the primary has. A repeated request finds it.
func TestUpdateWithoutChangesWaitsForStandby(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	primary, standby := storetest.Pair(t)
	s := storetest.Open(t, primary.DSN("postgres"), ledger)
	var count int
	read := func(tx *store.Tx) error { return tx.One(countAccounts, nil, &count) }
	create := func(tx *store.Tx) error {
		if err := read(tx); err != nil || count > 0 {
			return err
		}
		return increment("row")(tx)
	}
	standby.Stop()
	for count == 0 {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		err := s.Update(ctx, create)
		if cancel(); err == nil {
			t.Fatal("a write was acknowledged without the standby")
		}
	}
	must.Succeed(t, standby.Start(), s.Update(must.Context(t), create), primary.Kill(), standby.Promote())
	if got := balance(t, storetest.Open(t, standby.DSN("postgres"), ledger), "row"); got != 1 {
		t.Errorf("balance on the standby: %d", got)
	}
}

// The old primary accepts no connection, but its backends still answer.
func TestPromotionClosesConnectionsToOldPrimary(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	primary, standby := storetest.Pair(t)
	ctx, s := must.Context(t), storetest.Open(t, primary.DSN("postgres", standby), ledger)
	must.Succeed(t, syscall.Kill(primary.PID, syscall.SIGSTOP), standby.Promote())
	defer syscall.Kill(primary.PID, syscall.SIGCONT)
	must.Get(standby.Query(ctx, "postgres", `INSERT INTO account (name, balance) VALUES ('new', 0)`))(t)

	const readers = 6 // more than the connections that are open
	var begun sync.WaitGroup
	begun.Add(readers)
	results := make(chan error, readers)
	for range readers {
		go func() {
			begin, count := sync.OnceFunc(begun.Done), 0
			defer begin()
			results <- s.View(ctx, func(tx *store.Tx) error {
				begin()
				begun.Wait()
				if err := tx.One(countAccounts, nil, &count); err != nil || count == 1 {
					return err
				}
				return fmt.Errorf("read %d rows from the old primary", count)
			})
		}()
	}
	for range readers {
		must.Succeed(t, <-results)
	}
}

// The old primary keeps running and accepts connections, as under a hung Patroni.
func TestStoreLeavesDeposedPrimary(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	primary, standby := storetest.Pair(t)
	ctx, database := must.Context(t), primary.DSN("postgres", standby)
	probed, unprobed := storetest.Open(t, database, ledger), storetest.Open(t, database, ledger)
	must.Succeed(t, probed.Update(ctx, increment("row")), standby.Promote())
	must.Get(standby.Query(ctx, "postgres", `UPDATE account SET balance = 7`))(t)
	startMonitor(t, probed)
	must.WaitFor(t, "a read from the new primary", func() bool {
		var count int
		return probed.View(ctx, func(tx *store.Tx) error { return tx.One(countPromoted, nil, &count) }) == nil && count == 1
	})
	if err := unprobed.Update(ctx, increment("row")); !errors.Is(err, store.ErrUnknown) {
		t.Errorf("a write to the deposed primary: %v", err)
	}
	must.Succeed(t, unprobed.Update(ctx, increment("row")))
	if got := balance(t, probed, "row"); got != 8 {
		t.Errorf("balance: %d", got)
	}

	cfg := must.Get(pgconfig.Parse(database, "test"))(t)
	want := cfg.SplitHosts()
	if cfg.PreferSuccessor(); cfg.Port != want[1].Port || len(cfg.SplitHosts()) != 2 {
		t.Errorf("other connections begin with port %d of %d hosts", cfg.Port, len(cfg.SplitHosts()))
	}
}

var countPromoted = postgresOnly.Query(`SELECT count(*) FROM account WHERE balance = 7`)

func startMonitor(t *testing.T, s *store.Store) *store.Monitor {
	m, tasks := store.NewMonitor(s), run.NewGroup(t.Context())
	tasks.Go("monitor", m.Run)
	tasks.Go("write probe", m.Writes.Run)
	t.Cleanup(func() { must.Succeed(t, tasks.Stop()) })
	return m
}

// The waiting commits outnumber the connections.
func TestMonitorRefusesUpdatesWhileCommitsWait(t *testing.T) {
	suite.Require(t, suite.Storage)
	t.Parallel()
	primary, standby := storetest.Pair(t)
	ctx, m := must.Context(t), startMonitor(t, storetest.Open(t, primary.DSN("postgres"), ledger))
	standby.Stop()
	var writers sync.WaitGroup
	for i := range 12 {
		writers.Go(func() {
			if err := m.Update(ctx, increment(fmt.Sprint(i))); !errors.Is(err, store.ErrUnavailable) || ctx.Err() != nil {
				t.Errorf("an update without a standby: %v", err)
			}
		})
	}
	writers.Wait()
	must.Succeed(t, m.View(ctx, func(tx *store.Tx) error { return tx.One(countAccounts, nil, new(int)) }), standby.Start())
	must.Eventually(t, func() error { return m.Update(ctx, increment("row")) })
}

var setReadOnly = postgresOnly.Query(`SELECT set_config('default_transaction_read_only', 'on', false)`)

// The session behaves like a connection to a pooler whose server has become a standby.
func TestReadOnlyConnectionIsReplaced(t *testing.T) {
	s := storetest.Open(t, storetest.Postgres.Fresh(t), ledger)
	must.Succeed(t, s.View(t.Context(), func(tx *store.Tx) error { return tx.One(setReadOnly, nil, new(string)) }))
	must.Succeed(t, s.Update(t.Context(), increment("row")))
	if waits := s.Stats().Waits; waits != 1 {
		t.Errorf("%d attempts failed, want 1", waits)
	}
}
