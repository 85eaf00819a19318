package store_test

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/storetest"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/internal/store"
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
