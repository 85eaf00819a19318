// Package leaver keeps the memberships of a store in step with the signed account status of the
// identity service. The KMS and the appliance each run their own Reconciler.
//
// Call [New], start [Reconciler.Run], and make each change of members through [Reconciler.Guard].
//
// Guarantees:
//   - A pass compares the whole store with the whole status list, so it needs no cursor and catches
//     up after downtime or a restore. Several nodes may share the store.
//   - An account returns only on a fresh, signed answer that it is active.
//   - While the identity service answers, a departure that it has acknowledged is applied to a space
//     before the next [Reconciler.CatchUp] for that space returns. It does not wait for other spaces.
package leaver

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	catchUpTimeout = 3 * time.Second
	sweepInterval  = time.Hour
	// recheckInterval is how soon an unknown account returns once the identity service has it again.
	// The status list does not announce that, because it has no record of such an account.
	recheckInterval = 30 * time.Second
)

// ErrDeferred is returned by a Store that keeps some memberships of an active account suspended. The
// next pass tries again.
var ErrDeferred = errors.New("leaver: a membership cannot be restored yet")

// Store holds memberships. Accounts are USER@DOMAIN, and both changes are idempotent.
type Store interface {
	// ListAccounts returns the accounts that have a membership, and those with a suspended one.
	ListAccounts(ctx context.Context) (present, suspended []string, err error)
	// SuspendAccount ends the memberships of an account and keeps a record of them.
	SuspendAccount(ctx context.Context, account string) error
	// ResumeAccount restores the recorded memberships.
	ResumeAccount(ctx context.Context, account string) error
}

// Stats counts since the start.
type Stats struct {
	Suspended int64 `metric:"suspended_total" help:"Disabled or deleted accounts whose memberships this process has ended."`
	Resumed   int64 `metric:"resumed_total" help:"Accounts whose memberships this process has restored."`
	Failures  int64 `metric:"failures_total" help:"Failed attempts to apply the status of accounts to memberships."`
	Refused   int64 `metric:"refused_total" help:"Changes of members that named an unknown or inactive account."`
}

// Reconciler applies the status of accounts to a Store. It is safe for concurrent use.
type Reconciler struct {
	directory *Directory
	store     Store
	log       *slog.Logger
	stale     atomic.Bool // a pass is due, although the status list has not changed

	suspended, resumed, failures, refused atomic.Int64

	// applied is closed if the status list has changed since the last pass began, and nil during a pass.
	applied atomic.Pointer[<-chan struct{}]
	wake    run.Bell // makes Run start a pass

	refreshLock chan struct{} // guards checkedAt
	checkedAt   time.Time     // a CatchUp that began earlier need not ask the identity service

	// Only Run uses these fields.
	unknown   map[string]bool // members that the identity service has no record of
	returning []string        // suspended accounts that are not leavers, and have yet to be looked up
}

// New returns a Reconciler.
func New(directory *Directory, store Store, log *slog.Logger) *Reconciler {
	r := &Reconciler{directory: directory, store: store, log: log, refreshLock: make(chan struct{}, 1), unknown: map[string]bool{}}
	r.stale.Store(true)
	return r
}

// Stats returns the counters.
func (r *Reconciler) Stats() Stats {
	return Stats{r.suspended.Load(), r.resumed.Load(), r.failures.Load(), r.refused.Load()}
}

// Run applies each change of the status list until the context ends.
func (r *Reconciler) Run(ctx context.Context) error {
	backoff := run.Backoff{Shortest: 250 * time.Millisecond, Longest: 5 * time.Second}
	var sweptAt time.Time
	for failing := false; ctx.Err() == nil; {
		changed, woken, delay := r.directory.Statuses.LeaversChanged(), r.wake.Wait(), recheckInterval
		err := r.applyChanges(ctx)
		if r.directory.unresponsive.Load() && r.directory.Statuses.CatchUp(ctx) == nil {
			r.directory.unresponsive.Store(false)
		}
		if err == nil {
			err = r.recheckSuspended(ctx)
		}
		if _, current := r.directory.Statuses.ListLeavers(); err == nil && current && time.Since(sweptAt) >= sweepInterval {
			if err = r.sweepUnknown(ctx); err == nil {
				sweptAt = time.Now()
			}
		}
		if err != nil && !failing && ctx.Err() == nil {
			r.log.Warn("applying the status of accounts to memberships failed, retrying", "err", err)
		}
		if failing = err != nil; failing {
			r.failures.Add(1)
			delay = backoff.Next(0)
		} else {
			backoff.Reset()
		}
		select {
		case <-changed:
		case <-woken:
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}
	return nil
}

// CatchUp applies what the identity service has acknowledged to the part of the store that a request
// concerns, which may be nil. If the service does not answer, it applies what is known.
func (r *Reconciler) CatchUp(ctx context.Context, part Store) error {
	if err := r.refreshStatuses(ctx); err != nil || part == nil || r.isSettled() {
		return err
	}
	defer r.repeatPassIfClosed(r.directory.Statuses.LeaversChanged())
	gone, current := r.listGone()
	if !current {
		return nil
	}
	returning, err := suspendGone(ctx, part, gone, func(string) {})
	if err != nil || r.directory.unresponsive.Load() {
		return err
	}
	if err := r.resumeActive(ctx, part, returning, func(string) {}); !errors.Is(err, ErrUnavailable) { // a return can wait
		return err
	}
	return nil
}

// refreshStatuses downloads the changes of the status list. Callers that wait together share one request.
func (r *Reconciler) refreshStatuses(ctx context.Context) error {
	calledAt := time.Now()
	select {
	case r.refreshLock <- struct{}{}:
		defer func() { <-r.refreshLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if !r.directory.unresponsive.Load() && !r.checkedAt.After(calledAt) {
		r.checkedAt = time.Now()
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), catchUpTimeout)
		defer cancel()
		if err := r.directory.Statuses.CatchUp(limited); errors.Is(err, context.DeadlineExceeded) {
			r.directory.unresponsive.Store(true)
		}
	}
	return nil
}

// Guard catches up and runs a change of members, unless Directory.CheckActive refuses an account
// that it adds.
func (r *Reconciler) Guard(ctx context.Context, part Store, added []string, change func() error) error {
	defer r.repeatPassIfClosed(r.directory.Statuses.LeaversChanged())
	if err := r.CatchUp(ctx, part); err != nil {
		return err
	}
	if err := r.directory.CheckActive(ctx, added); err != nil {
		if !errors.Is(err, ErrUnavailable) {
			r.refused.Add(1)
		}
		return err
	}
	return change()
}

// repeatPassIfClosed follows a request's writes. If the status list has changed meanwhile, they may
// be outdated, and a concurrent pass may have missed them.
func (r *Reconciler) repeatPassIfClosed(changed <-chan struct{}) {
	if isClosed(changed) {
		r.stale.Store(true)
		r.wake.Ring()
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// isSettled reports whether no pass is due or running.
func (r *Reconciler) isSettled() bool {
	applied := r.applied.Load()
	return applied != nil && !isClosed(*applied) && !r.stale.Load() && r.applied.Load() == applied
}

// applyChanges runs a pass if one is due.
func (r *Reconciler) applyChanges(ctx context.Context) error {
	if r.isSettled() {
		return nil
	}
	r.applied.Store(nil)
	r.stale.Store(false)
	changed := r.directory.Statuses.LeaversChanged()
	err := r.runPass(ctx)
	if err == nil || errors.Is(err, ErrUnavailable) { // recheckSuspended repeats a failed lookup
		r.applied.Store(&changed)
	}
	return err
}

// recheckSuspended looks up the unknown and the returning accounts, and runs a pass if one can return.
func (r *Reconciler) recheckSuspended(ctx context.Context) error {
	accounts := slices.AppendSeq(slices.Clone(r.returning), maps.Keys(r.unknown))
	if len(accounts) == 0 {
		return nil
	}
	statuses, err := r.directory.LookUp(ctx, accounts)
	if err != nil {
		return err
	}
	for account, status := range statuses {
		if status.State != issuer.AccountUnknown {
			delete(r.unknown, account)
			r.stale.Store(true)
		}
	}
	return r.applyChanges(ctx)
}

func (r *Reconciler) runPass(ctx context.Context) (err error) {
	gone, current := r.listGone()
	if !current {
		return nil
	}
	maps.Copy(gone, r.unknown)
	if r.returning, err = suspendGone(ctx, r.store, gone, func(account string) {
		r.suspended.Add(1)
		r.log.Info("memberships suspended", "account", account)
	}); err != nil {
		return err
	}
	if err = r.resumeActive(ctx, r.store, r.returning, func(account string) {
		r.resumed.Add(1)
		r.log.Info("memberships resumed", "account", account)
	}); err == nil {
		r.returning = nil
	}
	return err
}

func (r *Reconciler) listGone() (gone map[string]bool, current bool) {
	leavers, current := r.directory.Statuses.ListLeavers()
	gone = make(map[string]bool, len(leavers))
	for _, l := range leavers {
		gone[l.ID+"@"+l.Organization] = true
	}
	return gone, current
}

// suspendGone suspends the members that are gone, and returns the suspended accounts that are not.
func suspendGone(ctx context.Context, store Store, gone map[string]bool, report func(account string)) (returning []string, err error) {
	present, suspended, err := store.ListAccounts(ctx)
	if err != nil {
		return nil, err
	}
	slices.Sort(present)
	for _, account := range present {
		if !gone[account] {
			continue
		}
		if err := store.SuspendAccount(ctx, account); err != nil {
			return nil, err
		}
		report(account)
	}
	return slices.DeleteFunc(suspended, func(account string) bool { return gone[account] }), nil
}

// resumeActive resumes the accounts that the identity service confirms as active.
func (r *Reconciler) resumeActive(ctx context.Context, store Store, accounts []string, report func(account string)) error {
	statuses, err := r.directory.LookUp(ctx, accounts)
	for _, account := range slices.Sorted(maps.Keys(statuses)) {
		if !statuses[account].IsActive() {
			continue
		}
		switch err := store.ResumeAccount(ctx, account); {
		case errors.Is(err, ErrDeferred):
			r.log.Info("membership stays suspended", "account", account, "err", err)
		case err != nil:
			return err
		default:
			report(account)
		}
	}
	return err
}

// sweepUnknown suspends the members that are missing from the status list although they do not
// exist: those deleted before the list existed, or lost in a restore of the identity service.
func (r *Reconciler) sweepUnknown(ctx context.Context) error {
	present, suspended, err := r.store.ListAccounts(ctx)
	if err != nil {
		return err
	}
	statuses, err := r.directory.LookUp(ctx, slices.Concat(present, suspended))
	if err != nil {
		return err
	}
	clear(r.unknown)
	for account, status := range statuses {
		if status.State == issuer.AccountUnknown && HasGeneratedID(account) {
			r.unknown[account] = true
		}
	}
	r.stale.Store(true)
	return r.applyChanges(ctx)
}
