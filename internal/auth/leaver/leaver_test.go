package leaver

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

const memberID, memberDomain = "u_aaaaaaaaaaaaaaaa", "example.org"

// fakeIdentity is an identity service whose accounts are all active, or all lost.
type fakeIdentity struct {
	*issuer.Statuses
	lost, unresponsive atomic.Bool
	downloads          atomic.Int64
}

func (f *fakeIdentity) CatchUp(context.Context) error {
	if f.unresponsive.Load() {
		time.Sleep(catchUpTimeout)
		return context.DeadlineExceeded
	}
	f.downloads.Add(1)
	return nil
}

func (f *fakeIdentity) LookUp(_ context.Context, ids ...string) (map[string]issuer.AccountStatus, error) {
	if len(ids) > 0 && f.unresponsive.Load() {
		time.Sleep(5 * time.Second)
		return nil, context.DeadlineExceeded
	}
	found, state := map[string]issuer.AccountStatus{}, issuer.AccountActive
	if f.lost.Load() {
		state = issuer.AccountUnknown
	}
	for _, id := range ids {
		found[id] = issuer.AccountStatus{ID: id, Organization: memberDomain, State: state}
	}
	return found, nil
}

// singleMember is a Store with one account.
type singleMember struct{ suspended atomic.Bool }

func (s *singleMember) ListAccounts(context.Context) (present, suspended []string, err error) {
	all := []string{memberID + "@" + memberDomain}
	if s.suspended.Load() {
		return nil, all, nil
	}
	return all, nil, nil
}

func (s *singleMember) SuspendAccount(context.Context, string) error {
	s.suspended.Store(true)
	return nil
}

func (s *singleMember) ResumeAccount(context.Context, string) error {
	s.suspended.Store(false)
	return nil
}

func (s *singleMember) expectAfterMinute(t *testing.T, suspended bool) {
	t.Helper()
	time.Sleep(time.Minute)
	if got := s.suspended.Load(); got != suspended {
		t.Errorf("suspended is %t, want %t", got, suspended)
	}
}

func startReconciler(t *testing.T, identity *fakeIdentity, store Store) *Reconciler {
	identity.Statuses = issuer.NewStatuses()
	identity.Apply(issuer.StatusPage{})
	r := New(&Directory{Statuses: identity, IsHosted: func(string) bool { return true }}, store, slog.New(slog.DiscardHandler))
	go func() { _ = r.Run(t.Context()) }()
	return r
}

func TestUnknownAccountReturnsAfterARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		identity, store := &fakeIdentity{}, &singleMember{}
		identity.lost.Store(true)
		startReconciler(t, identity, store)
		store.expectAfterMinute(t, true)
		identity.lost.Store(false)
		store.expectAfterMinute(t, false)
	})
}

func TestOutageDelaysOnlyTheFirstRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		identity, store := &fakeIdentity{}, &singleMember{}
		identity.unresponsive.Store(true)
		store.suspended.Store(true)
		r := startReconciler(t, identity, store)
		store.expectAfterMinute(t, true)
		for i := range 100 {
			began := time.Now()
			err := r.CatchUp(t.Context(), store)
			r.directory.RefreshOwners(t.Context(), []string{"b_1@" + memberDomain})
			if err != nil || i > 0 && time.Since(began) > 0 {
				t.Errorf("the request returned %v after %v", err, time.Since(began))
				break
			}
			time.Sleep(time.Second)
		}
		identity.unresponsive.Store(false)
		store.expectAfterMinute(t, false)
		if before := identity.downloads.Load(); r.CatchUp(t.Context(), store) != nil || identity.downloads.Load() == before {
			t.Error("CatchUp does not ask the identity service after the outage")
		}
	})
}

// busyStore is a Store whose suspensions do not finish.
type busyStore struct{ singleMember }

func (*busyStore) SuspendAccount(ctx context.Context, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestRequestDoesNotWaitForOtherSpaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		identity, space := &fakeIdentity{}, &singleMember{}
		r := startReconciler(t, identity, &busyStore{})
		for _, state := range []issuer.AccountState{issuer.AccountDisabled, issuer.AccountActive} {
			identity.Apply(issuer.StatusPage{Accounts: []issuer.AccountStatus{{ID: memberID, Organization: memberDomain, State: state}}})
			synctest.Wait()
			if err := r.CatchUp(t.Context(), space); err != nil || space.suspended.Load() != (state == issuer.AccountDisabled) {
				t.Errorf("%s: suspended is %t, error %v", state, space.suspended.Load(), err)
			}
		}
	})
}
