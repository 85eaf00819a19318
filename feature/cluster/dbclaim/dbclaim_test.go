package dbclaim

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestClaim(t *testing.T) {
	storetest.Need(t)
	database, other := storetest.Postgres.Fresh(t), storetest.Postgres.Fresh(t)
	acquire := func(database, installation string, want error) *Claim {
		t.Helper()
		c := New(database, installation)
		t.Cleanup(c.Release)
		if err := c.Acquire(t.Context()); !errors.Is(err, want) {
			t.Fatalf("%s: got %v, want %v", installation, err, want)
		}
		return c
	}
	first, second, elsewhere := acquire(database, "a", nil), acquire(database, "a", nil), acquire(other, "b", nil)
	if id, err := Identify(t.Context(), database); err != nil || id != first.ID() || id != second.ID() || id == elsewhere.ID() {
		t.Errorf("IDs %q, %q and %q: %v", id, first.ID(), elsewhere.ID(), err)
	}
	first.Release()

	// The claim comes back after the server has ended its connection.
	ctx, cancel := context.WithCancel(t.Context())
	pid, done := second.conn.PgConn().PID(), make(chan struct{})
	go func() {
		defer close(done)
		second.Hold(ctx, slog.New(slog.DiscardHandler))
	}()
	if _, err := elsewhere.conn.Exec(ctx, `SELECT pg_terminate_backend($1, 30000)`, int32(pid)); err != nil {
		t.Fatal(err)
	}
	for held, deadline := 0, time.Now().Add(time.Minute); held == 0; <-time.After(50 * time.Millisecond) {
		err := elsewhere.conn.QueryRow(ctx, `SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid::bigint = $1`, int64(second.key)).Scan(&held)
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("the claim did not come back: %v", err)
		}
	}
	acquire(database, "b", ErrInUse)
	cancel()
	<-done
	second.Release()
	acquire(database, "b", nil)
}
