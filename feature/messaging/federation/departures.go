package federation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// departedState replaces the state of a route whose account has left the space, until the home knows.
	departedState = "departed"
	// departureSweepInterval is how often a node looks for the departures that a failed node has stored.
	departureSweepInterval = 5 * time.Minute
	// maxLeaveBytes is far more than a request to leave needs.
	maxLeaveBytes = 4 << 10
)

var (
	listDeparted   = Domain.Query(`SELECT account, space FROM msg_foreign_space WHERE domain = ? AND state = '` + departedState + `'`)
	clearDeparture = Domain.Query(`UPDATE msg_foreign_space SET state = '' WHERE account = ? AND space = ? AND state = '` + departedState + `'`)
)

// proxyOrDismiss is proxy, except that an account can leave or hide a space whose home is unavailable,
// which it may be for good. A hidden space is listed again when its home is back.
func (s *Service) proxyOrDismiss(w http.ResponseWriter, r *http.Request, p *peer, path string, m membership) error {
	var state string
	switch operation := r.Method + " " + strings.TrimPrefix(path, "/spaces/"+m.Space); {
	case operation == "PATCH /members" && isLeaveRequest(r, m.Account):
		state = departedState
	case operation != "PUT /settings/hidden":
		return p.proxy(w, r, path, m.Account)
	}
	if err := p.proxy(w, r, path, m.Account); !hasCode(err, wire.CodeUnavailable) {
		return err
	}
	if err := s.cfg.Database.Update(r.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(setState, state, m.Account, m.Space, p.domain)
		return err
	}); err != nil {
		return err
	}
	signal(p.departed)
	s.cfg.Clients.Publish([]string{m.Account}, wire.Event{Type: wire.TypeResync})
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// isLeaveRequest reports whether a change of the members only removes the account. The body stays readable.
func isLeaveRequest(r *http.Request, account string) bool {
	head, err := io.ReadAll(io.LimitReader(r.Body, maxLeaveBytes))
	r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(head), r.Body))
	var change wire.MemberChange
	return err == nil && json.Unmarshal(head, &change) == nil && change.IsLeave(account)
}

// followDepartures reports the stored departures to a peer until the context ends.
func (s *Service) followDepartures(ctx context.Context, p *peer) {
	backoff := run.Backoff{Shortest: firstRetryDelay, Longest: maxRetryDelay}
	for {
		delay := departureSweepInterval
		if err := s.sendDepartures(ctx, p); err != nil {
			s.cfg.Log.Debug("reporting departures to a federated installation failed", "peer", p.domain, "err", err)
			delay = backoff.Next(0)
		} else {
			backoff.Reset()
		}
		select {
		case <-p.departed:
		case <-time.After(delay):
		case <-ctx.Done():
			return
		}
	}
}

func (s *Service) sendDepartures(ctx context.Context, p *peer) error {
	if p.down.Load() {
		return p.reportFailure(nil)
	}
	var departed []membership
	err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		departed, err = store.All(tx, listDeparted, []any{p.domain}, scanMembership)
		return err
	})
	if err == nil && len(departed) > 0 {
		err = s.checkPolicy(ctx, p)
	}
	if err != nil {
		return err
	}
	for _, m := range departed {
		err = errors.Join(err, s.sendDeparture(ctx, p, m))
	}
	return err
}

// sendDeparture keeps the route without a state, because the home may already have added the account
// again. The next list of the account's spaces deletes it otherwise.
func (s *Service) sendDeparture(ctx context.Context, p *peer, m membership) error {
	err := p.call(ctx, http.MethodPatch, "/spaces/"+m.Space+"/members", m.Account, wire.MemberChange{Remove: []string{m.Account}}, nil)
	if err != nil && !hasCode(err, wire.CodeNotFound) && !hasCode(err, wire.CodeBadRequest) {
		return err
	}
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(clearDeparture, m.Account, m.Space)
		return err
	})
}
