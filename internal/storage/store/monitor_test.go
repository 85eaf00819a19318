package store_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMonitorInterruptsCallsDuringOutage(t *testing.T) {
	storetest.Need(t)
	server, err := storetest.StartServer()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	monitor := store.NewMonitor(storetest.Open(t, server.DSN("postgres")))
	tasks := run.NewGroup(t.Context())
	tasks.Go("monitor", monitor.Run)
	t.Cleanup(func() { _ = tasks.Stop() })
	nothing := func(*store.Tx) error { return nil }

	err = monitor.Do(t.Context(), func(ctx context.Context) error {
		if err := server.Kill(); err != nil {
			t.Fatal(err)
		}
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, store.ErrUnavailable) || !errors.Is(monitor.Update(t.Context(), nothing), store.ErrUnavailable) {
		t.Errorf("during the outage: %v", err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	for ticks := time.Tick(50 * time.Millisecond); !monitor.Available(); {
		<-ticks
	}
	if err := monitor.View(t.Context(), nothing); err != nil {
		t.Errorf("after the outage: %v", err)
	}
}
