package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestOutageAcrossRestarts(t *testing.T) {
	storetest.Need(t)
	ctx, now := t.Context(), time.Now()
	online := Config{Database: storetest.Postgres.Fresh(t), Dir: t.TempDir(), Site: "branch", Autonomy: time.Hour}
	offline := online
	offline.GuardOpen = func(context.Context, func() error) error { return db.ErrUnavailable }
	start := func(cfg Config) *Store {
		s := must.Get(Open(ctx, cfg))(t)
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	attempt := func(s *Store, id string) error {
		return s.AddAttempt(ctx, Attempt{ID: id, StartedAt: now}, func([]Attempt) string { return AttemptActive })
	}
	check := func(s *Store) {
		t.Helper()
		_, blocked := s.Snapshot().FindBlock(BlockUser, "u_ann", now)
		if history := must.Get(s.Attempts(ctx, now.Add(-time.Hour)))(t); len(history) != 2 || !blocked {
			t.Errorf("blocked is %v, and the attempts are %+v", blocked, history)
		}
	}
	s := start(online)
	must.Succeed(t, attempt(s, "before"), s.RenewLease(ctx, now, LeaseReady, []Checkpoint{{ID: "before"}}))
	must.Succeed(t, s.PutAccount(ctx, Account{Username: "desk", Password: "a-long-password", User: "u_ann", UserState: UserActive}))
	s.db.online.Store(false)
	for _, state := range []string{"disabled", UserActive} {
		s.Fallback.SuspendUsers(UserStates{"u_ann": state})
		if _, enabled := s.Snapshot().Account("desk"); enabled {
			t.Errorf("the account is enabled after the state %s", state)
		}
	}
	must.Succeed(t, attempt(s, "during"), s.Ledger.AddBlock(ctx, Block{Kind: BlockUser, Value: "u_ann", Rule: "burstCalls"}),
		s.Spool.Add(CDR{ID: "before", StartedAt: now, EndedAt: now}),
		os.WriteFile(filepath.Join(s.Spool.dir, "0"+spoolSuffix), []byte("damaged"), 0o600))
	check(s)
	check(start(offline))

	offline.Autonomy = time.Second
	s = start(offline)
	if !errors.Is(s.Fallback.FindProblems(), localcopy.ErrExpired) || s.Fallback.CheckSettings() == nil || attempt(s, "late") == nil {
		t.Error("an expired copy is used, or not reported")
	}

	s = start(online)
	check(s)
	for _, want := range []error{ErrDamagedCDR, nil, ErrNotFound} {
		if _, err := s.Spool.StoreOldest(ctx); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	if count := must.Get(s.CountCDRs(ctx, time.Now()))(t); count != 1 || len(start(online).Spool.files) != 0 {
		t.Errorf("%d CDRs are stored, or one is still spooled", count)
	}
}
