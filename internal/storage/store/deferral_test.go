package store_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestCheckReachable(t *testing.T) {
	suite.SkipIfShort(t)
	server := storetest.Shared(t)
	silent := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer silent.Close()
	for database, want := range map[string]bool{
		"core.db":              true,
		server.DSN("postgres"): true,
		server.DSN("absent"):   true, // Open reports it
		"host=" + t.TempDir():  false,
		"host=no..name":        false, // fails without a DNS query
		"postgres://" + silent.Addr().String() + "?connect_timeout=1": false,
	} {
		if err := store.CheckReachable(t.Context(), database); (err == nil) != want {
			t.Errorf("%s: %v, want reachable = %t", database, err, want)
		}
	}
}

func TestDeferredStepsPrecedeTransactions(t *testing.T) {
	suite.SkipIfShort(t)
	storetest.Need(t)
	server := must.Get(storetest.StartServer())(t)
	defer server.Close()
	server.Stop()
	ctx, database := must.Context(t), server.DSN("postgres")
	d := store.Defer(ctx, database, slog.New(slog.DiscardHandler))
	s := must.Get(d.Open(ctx, store.Config{Database: database, Domains: []*store.Domain{sharedstate.Domain}}))(t)
	defer s.Close()
	monitor, refusal := store.NewMonitor(s), errors.New("refused")
	var accepted, heldRan atomic.Bool
	must.Succeed(t, monitor.RunStep(ctx, func(ctx context.Context, db *store.Store) error {
		if err := s.Update(ctx, addValue("data/")); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("an update without the step's handle: %v", err)
		}
		if err := db.Update(ctx, addValue("step/")); err != nil || accepted.Load() {
			return err
		}
		return refusal
	}))
	tasks := run.NewGroup(ctx)
	defer func() { must.Succeed(t, tasks.Stop()) }()
	tasks.Go("steps", d.Run)
	tasks.Go("monitor", monitor.Run)
	d.HoldGroup(tasks, "held").Go("task", func(context.Context) error { heldRan.Store(true); return nil })
	expectPending := func() {
		t.Helper()
		if err := s.Update(ctx, addValue("data/")); !errors.Is(err, store.ErrUnavailable) || monitor.Available() || heldRan.Load() {
			t.Fatalf("update: %v; available: %t; the held task ran: %t", err, monitor.Available(), heldRan.Load())
		}
	}
	expectPending()
	must.Succeed(t, server.Start())
	must.WaitFor(t, "the refusal", func() bool { return errors.Is(d.GetError(), refusal) })
	expectPending()
	accepted.Store(true)
	must.WaitFor(t, "the database", func() bool { return monitor.Available() && heldRan.Load() })
	must.Succeed(t, d.GetError(), monitor.Update(ctx, addValue("data/")))
}
