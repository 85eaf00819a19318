package federation

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// blockPollInterval is how often a node reads the policy while that blocks a peer.
	blockPollInterval = time.Second
	// membershipPagesPerSecond is the rate at which a node serves one peer. A page can scan all members.
	membershipPagesPerSecond = 20
)

// membershipsQuery is the body of POST /memberships, and membershipList that of its response.
type (
	membershipsQuery struct {
		After membership `json:"after"`
	}
	membershipList struct {
		Memberships []membership `json:"memberships"`
	}
)

// serveMemberships returns a page of the memberships of a peer's accounts. Like the resync entries of
// a batch, it ignores a block, so that the spaces return when the block is lifted.
func (h handler) serveMemberships(w http.ResponseWriter, r *http.Request, p *peer) error {
	var in membershipsQuery
	if err := readJSON(w, r, &in); err != nil {
		return err
	}
	if in.After != (membership{}) && !(wire.IsAccount(in.After.Account) && wire.IsSpaceID(in.After.Space)) {
		return wire.Errorf(wire.CodeBadRequest, "after must be empty, or the last membership of the previous page")
	}
	if p.pageLimiter.Wait(r.Context()) != nil {
		return wire.Errorf(wire.CodeRateLimited, "too many requests; the limit is %d pages per second", membershipPagesPerSecond)
	}
	page, err := h.routes.listGuests(r.Context(), p.domain, in.After)
	if err == nil {
		writeJSON(w, membershipList{page})
	}
	return err
}

// Resync repeats the exchange of memberships with all peers, and makes the members of shared spaces
// catch up. Call it when the database has lost transactions. It does not block.
func (s *Service) Resync() {
	for _, p := range s.peers {
		p.requestResync()
	}
}

func (p *peer) requestResync() {
	p.backlog.markLost()
	signal(p.routesStale)
}

// recoverRoutes fetches the memberships of local accounts from a peer, at the start and after each
// requestResync. It does so at every start, because a process cannot tell whether its database was
// restored, or whether its predecessor had finished.
func (s *Service) recoverRoutes(ctx context.Context, p *peer) {
	backoff := run.Backoff{Shortest: firstRetryDelay, Longest: maxRetryDelay}
	for {
		err := s.fetchRoutes(ctx, p)
		if err == nil {
			err = s.resyncGuests(ctx, p)
		}
		var retry <-chan time.Time
		if err != nil {
			s.cfg.Log.Debug("fetching the memberships at a federated installation failed", "peer", p.domain, "err", err)
			retry = time.After(backoff.Next(0))
		} else {
			backoff.Reset()
		}
		select {
		case <-p.routesStale:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

func (s *Service) fetchRoutes(ctx context.Context, p *peer) error {
	var query membershipsQuery
	for range maxRoutesPerPeer / membershipsPage {
		var page membershipList
		if err := p.exchange(ctx, http.MethodPost, "/memberships", "", query, &page); err != nil || len(page.Memberships) == 0 {
			return err
		}
		memberships := page.Memberships[:min(len(page.Memberships), membershipsPage)]
		query.After = memberships[len(memberships)-1]
		if err := s.addRoutes(ctx, p, memberships); err != nil {
			return err
		}
	}
	return nil
}

// resyncGuests sends a resync event to the local accounts that have a space at a peer.
func (s *Service) resyncGuests(ctx context.Context, p *peer) error {
	accounts, err := s.routes.listAccounts(ctx, p.domain)
	for recipients := range slices.Chunk(accounts, membershipsPage) {
		s.cfg.Clients.Publish(recipients, wire.Event{Type: wire.TypeResync})
	}
	return err
}

// followBlock resynchronizes both sides when the local policy stops blocking a peer. It polls only
// after this node has refused something, so it also covers a change that was made on another node.
func (s *Service) followBlock(ctx context.Context, p *peer) {
	for {
		select {
		case <-p.refused:
		case <-ctx.Done():
			return
		}
		for allowed := false; !allowed; {
			if !run.Sleep(ctx, blockPollInterval) {
				return
			}
			drain(p.refused) // the resync covers the refusals so far
			allowed = s.checkPolicy(ctx, p) == nil
		}
		p.requestResync()
	}
}

// FindDirect implements api.Federation. It asks the peer, because the routes are incomplete until
// recoverRoutes has finished.
func (s *Service) FindDirect(ctx context.Context, actor string, in wire.NewSpace) (space wire.Space, found bool, err error) {
	if in.Kind != wire.Direct || len(in.Members) != 1 || !isAccountOf(actor, s.cfg.Domain) {
		return space, false, nil
	}
	other := in.Members[0].Account
	p := s.peers[wire.DomainOf(other)]
	if p == nil {
		return space, false, nil
	}
	states, err := p.fetchSpaces(ctx, actor, "")
	if err != nil {
		return space, false, err
	}
	for _, state := range states {
		if state.Peer != other {
			continue
		}
		m := membership{actor, state.ID}
		if err := s.addRoutes(ctx, p, []membership{m}); err != nil {
			return space, false, err
		}
		home, _, err := s.findHome(ctx, m)
		if err != nil || home != p {
			return space, false, err
		}
		s.cfg.Clients.Publish([]string{actor}, wire.Event{Type: wire.TypeSpace, Space: state.ID})
		return state, true, nil
	}
	return space, false, nil
}
