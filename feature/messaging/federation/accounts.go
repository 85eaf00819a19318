package federation

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	maxQueriedAccounts = 200
	guestSweepInterval = time.Hour
	// guestSweepPause bounds the work that a peer causes by announcing changes.
	guestSweepPause = time.Second
)

// accountsQuery is the body of POST /accounts, and accountStates that of its response.
type (
	accountsQuery struct {
		Accounts []string `json:"accounts"`
	}
	accountStates struct {
		States map[string]issuer.AccountState `json:"states"`
	}
)

// serveAccounts tells a peer the state of local accounts whose IDs it knows.
func (h handler) serveAccounts(w http.ResponseWriter, r *http.Request, p *peer) error {
	var in accountsQuery
	if err := readJSON(w, r, &in); err != nil {
		return err
	}
	if len(in.Accounts) > maxQueriedAccounts || slices.ContainsFunc(in.Accounts, func(a string) bool { return wire.DomainOf(a) != h.cfg.Domain }) {
		return wire.Errorf(wire.CodeBadRequest, "accounts must be at most %d accounts of %s", maxQueriedAccounts, h.cfg.Domain)
	}
	if err := h.checkPolicy(r.Context(), p); err != nil {
		return err
	}
	statuses, err := h.cfg.LookUpAccounts(r.Context(), in.Accounts)
	if err != nil {
		return wire.Errorf(wire.CodeUnavailable, "the identity service of %s is unavailable; repeat the request", h.cfg.Domain)
	}
	out := accountStates{map[string]issuer.AccountState{}}
	for account, status := range statuses {
		out.States[account] = status.State
	}
	writeJSON(w, out)
	return nil
}

// LookUpGuests returns the states of the peers' accounts. It omits those of a peer that a policy
// blocks.
func (s *Service) LookUpGuests(ctx context.Context, accounts []string) (map[string]issuer.AccountState, error) {
	states := map[string]issuer.AccountState{}
	for _, p := range s.peers {
		for chunk := range slices.Chunk(p.selectAccounts(accounts), maxQueriedAccounts) {
			var answer accountStates
			err := s.checkPolicy(ctx, p)
			if err == nil {
				err = p.call(ctx, http.MethodPost, "/accounts", "", accountsQuery{chunk}, &answer)
			}
			if err != nil && !hasCode(err, wire.CodeForbidden) {
				return nil, err
			}
			maps.DeleteFunc(answer.States, func(account string, _ issuer.AccountState) bool { return !slices.Contains(chunk, account) })
			maps.Copy(states, answer.States)
		}
	}
	return states, nil
}

func (p *peer) selectAccounts(accounts []string) []string {
	return slices.DeleteFunc(slices.Clone(accounts), func(account string) bool { return wire.DomainOf(account) != p.domain })
}

// FollowAccounts exchanges the state of accounts with the peers until the context ends. changed
// returns a channel that is closed when the state of a local account changes.
func (s *Service) FollowAccounts(ctx context.Context, leavers spaces.Leavers, changed func() <-chan struct{}) error {
	group := run.NewGroup(ctx)
	for _, p := range s.peers {
		group.Go("guests of "+p.domain, func(ctx context.Context) error { return s.followGuests(ctx, p, leavers) })
	}
	for ctx.Err() == nil {
		next := changed()
		for _, p := range s.peers {
			p.backlog.add(0, func(b *batch) { b.AccountsChanged = true })
		}
		select {
		case <-next:
		case <-ctx.Done():
		}
	}
	return group.Wait()
}

func (s *Service) followGuests(ctx context.Context, p *peer, leavers spaces.Leavers) error {
	for run.Sleep(ctx, guestSweepPause) {
		delay := guestSweepInterval
		if err := s.sweepGuests(ctx, p, leavers); err != nil {
			s.cfg.Log.Debug("checking the accounts of a federated installation failed", "peer", p.domain, "err", err)
			delay = maxRetryDelay
		}
		select {
		case <-p.accountsChanged:
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}
	return nil
}

// sweepGuests applies the state of a peer's accounts to their memberships in local spaces.
func (s *Service) sweepGuests(ctx context.Context, p *peer, leavers spaces.Leavers) error {
	if p.down.Load() {
		return p.reportFailure(nil)
	}
	present, suspended, err := leavers.ListAccounts(ctx)
	if err != nil {
		return err
	}
	states, err := s.LookUpGuests(ctx, p.selectAccounts(slices.Concat(present, suspended)))
	for account, state := range states {
		switch {
		case state == issuer.AccountGone:
			err = leavers.RemoveGuest(ctx, account)
		case state != issuer.AccountActive:
			err = leavers.SuspendGuest(ctx, account)
		case slices.Contains(suspended, account):
			err = leavers.ResumeAccount(ctx, account)
		}
		if err != nil {
			return err
		}
	}
	return err
}
