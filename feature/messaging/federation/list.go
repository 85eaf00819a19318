package federation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// listTimeout is how long a list of spaces waits for a peer before it uses the stored states.
	listTimeout = 3 * time.Second
	// maxListPages bounds the spaces of one account at one peer.
	maxListPages = 10
)

// adoptState validates what the peer says about one of its spaces. A direct space with an account
// of any other organization would put a conversation that is not the peer's under the peer's keys.
func (p *peer) adoptState(state wire.Space) (wire.Space, bool) {
	state.External, state.Unreachable = true, false
	if u := state.Unread; u != nil && (u.Threads == nil || u.Mentions == nil || len(u.Threads)+len(u.Mentions)+len(u.Followed) > 6*wire.MaxUnread) {
		state.Unread = nil
	}
	validTitle := state.Title == nil || wire.IsAccount(state.Title.Sender) && wire.IsKeyOf(state.Title.Content.Key, p.domain) && len(state.Title.Content.Data) <= wire.MaxTitleBytes
	validKind := state.Kind == wire.Group && state.Peer == "" || state.Kind == wire.Direct && isAccountOf(state.Peer, p.domain)
	return state, state.Domain == p.domain && validTitle && validKind && len(state.Role)+len(state.Notify) < 64
}

// fetchSpace returns the current state of a foreign space, and stores it.
func (s *Service) fetchSpace(ctx context.Context, p *peer, account string, known route) (state wire.Space, err error) {
	if err = p.call(ctx, http.MethodGet, "/spaces/"+known.space, account, nil, &state); hasCode(err, wire.CodeNotFound) {
		return state, errors.Join(err, s.routes.saveStates(ctx, account, []route{known}, nil))
	} else if err != nil {
		return state, err
	}
	state, valid := p.adoptState(state)
	if !valid || state.ID != known.space {
		return state, wire.Errorf(wire.CodeNotFound, "%s described the space incorrectly", p.domain)
	}
	return state, s.routes.saveStates(ctx, account, []route{known}, map[string]wire.Space{state.ID: state})
}

// MergeSpaces implements api.Federation. It asks only the peers at which the account has a space.
func (s *Service) MergeSpaces(ctx context.Context, account string, local wire.Spaces, after string, limit int) (wire.Spaces, error) {
	known, err := s.routes.list(ctx, account)
	if err != nil {
		return local, err
	}
	byPeer := map[*peer][]route{}
	for _, r := range known {
		if p := s.peers[r.domain]; p != nil && r.space > after {
			byPeer[p] = append(byPeer[p], r)
		}
	}
	var (
		mu       sync.Mutex
		requests sync.WaitGroup
		all      = local.Spaces
	)
	for p, hosted := range byPeer {
		requests.Go(func() {
			states, listErr := s.listSpaces(ctx, p, account, after, hosted)
			mu.Lock()
			defer mu.Unlock()
			all, err = append(all, states...), errors.Join(err, listErr)
		})
	}
	requests.Wait()
	slices.SortFunc(all, func(a, b wire.Space) int { return strings.Compare(a.ID, b.ID) })
	return wire.Spaces{Spaces: all[:min(limit, len(all))], More: local.More || len(all) > limit}, err
}

// listSpaces returns the states of the routes to a peer. It fails only for a local cause.
func (s *Service) listSpaces(ctx context.Context, p *peer, account, after string, hosted []route) (out []wire.Space, err error) {
	var states map[string]wire.Space
	if err = s.checkPolicy(ctx, p); err == nil {
		states, err = p.fetchSpaces(ctx, account, after)
	} else if !hasCode(err, wire.CodeForbidden) {
		return nil, err
	}
	if hasCode(err, wire.CodeForbidden) { // by the policy of either organization
		return nil, nil
	}
	for _, r := range hosted {
		state, present := states[r.space]
		if err != nil {
			present = json.Unmarshal([]byte(r.state), &state) == nil
			state.Unreachable = true
		}
		if present {
			out = append(out, state)
		}
	}
	if err != nil {
		return out, nil
	}
	return out, s.routes.saveStates(ctx, account, hosted, states)
}

func (p *peer) fetchSpaces(ctx context.Context, account, after string) (map[string]wire.Space, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	states := map[string]wire.Space{}
	for range maxListPages {
		var page wire.Spaces
		if err := p.call(ctx, http.MethodGet, fmt.Sprintf("/spaces?limit=%d&after=%s", wire.MaxPageSize, after), account, nil, &page); err != nil {
			return nil, err
		}
		for _, state := range page.Spaces {
			if state, valid := p.adoptState(state); valid && wire.IsSpaceID(state.ID) {
				states[state.ID], after = state, state.ID
			}
		}
		if !page.More {
			break
		}
	}
	return states, nil
}
