package gateway

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	userCheckInterval = 2 * time.Second
	// siteCheckInterval applies revocations promptly when the link of an autonomous site returns.
	siteCheckInterval = 500 * time.Millisecond
	// userSweepInterval finds the users that a restore of the identity service has lost. Its status
	// list has no record of them.
	userSweepInterval = time.Hour
	userSweepRetry    = 30 * time.Second
	// firstCheckTimeout is how long after the start the accounts of users wait for the first check.
	firstCheckTimeout = 5 * time.Second
)

// userSync keeps accounts and extensions in step with their users. Each check compares all users,
// so it catches up after downtime or a restore. The states are stored, and hold during an outage.
type userSync struct {
	store    *store.Store
	link     *phonelink.Link
	log      *slog.Logger
	checked  chan struct{} // closed after the first check, or after firstCheckTimeout
	interval time.Duration
}

func (s *userSync) run(ctx context.Context) {
	markChecked := sync.OnceFunc(func() { close(s.checked) })
	defer markChecked()
	defer time.AfterFunc(firstCheckTimeout, markChecked).Stop()
	var sweeping sync.WaitGroup
	defer sweeping.Wait()
	startSweeps := sync.OnceFunc(func() { sweeping.Go(func() { s.sweepUsers(ctx) }) })
	for failing := false; ctx.Err() == nil; run.Sleep(ctx, s.interval) {
		_, err := s.checkUsers(ctx, false)
		if err == nil {
			markChecked()
			startSweeps()
		}
		if err != nil && !failing && ctx.Err() == nil {
			s.log.Warn("sip: cannot check the users of accounts; their last known states apply", "error", err)
		}
		failing = err != nil
	}
}

// sweepUsers runs beside the checks, which must not wait for an unreachable identity service.
func (s *userSync) sweepUsers(ctx context.Context) {
	for ctx.Err() == nil {
		if complete, _ := s.checkUsers(ctx, true); complete { // the checks log a lasting failure
			run.Sleep(ctx, userSweepInterval)
		} else {
			run.Sleep(ctx, userSweepRetry)
		}
	}
}

// checkUsers reports whether a sweep has had an answer for every user.
func (s *userSync) checkUsers(ctx context.Context, sweep bool) (complete bool, _ error) {
	known, request := phonelink.UserStates{}, phonelink.UserStates{}
	addUser := func(user, state string) {
		if earlier, seen := known[user]; seen && earlier != state {
			state = "" // the user's entries disagree
		}
		if known[user], request[user] = state, state; sweep {
			request[user] = ""
		}
	}
	settings := s.store.Snapshot()
	for _, a := range settings.Accounts {
		if a.User != "" {
			addUser(a.User, a.UserState)
		}
	}
	for _, e := range settings.Extensions {
		addUser(e.User, e.UserState)
	}
	changed, err := s.link.CheckUsers(ctx, request)
	complete = len(changed) == len(request)
	maps.DeleteFunc(changed, func(user, state string) bool { return state == known[user] })
	if len(changed) == 0 {
		return complete, err
	}
	s.store.Fallback.SuspendUsers(store.UserStates(changed))
	if failure := store.UserStates(changed).Save(ctx, s.store); failure != nil {
		return false, errors.Join(err, failure)
	}
	for user, state := range changed {
		s.log.Info("sip: state of a user applied to its accounts", "user", user, "state", state)
	}
	return complete, err
}
