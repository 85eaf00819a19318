package gossip

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
)

// Errors of changes to the membership.
var (
	ErrNameTaken = errors.New("the name is taken")
	ErrNoMember  = errors.New("no such member")
)

// publishTimeout bounds one round of roster exchanges, and so the delay that a lost host adds.
const publishTimeout = 2 * time.Second

// publishRoster exchanges rosters with the other members, except those in skip. It returns the
// members that it did not reach or skipped; they catch up when they are back.
func (m *Members) publishRoster(ctx context.Context, skip []node.ID) (unreached []node.ID) {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	return slices.DeleteFunc(forEachPeer(m, func(peer node.Info) node.ID {
		if !peer.Reachable() && slices.Contains(skip, peer.ID) || m.syncRoster(ctx, peer.ID, peer.Link) != nil {
			return peer.ID
		}
		return ""
	}), func(id node.ID) bool { return id == "" })
}

// Admit adds a member and returns the resulting roster. It calls authorize last, so that a request
// that fails for another reason does not use up its token.
func (m *Members) Admit(ctx context.Context, member roster.Member, authorize func() error) (roster.State, error) {
	unreached := m.publishRoster(ctx, nil) // a peer may just have admitted the same name
	member.Admitted = time.Now().UnixMilli()
	err := m.updateRoster(func(s roster.State) (roster.State, error) {
		if _, taken := s.Named(member.Name); taken {
			return s, ErrNameTaken
		}
		if _, known := s.Find(member.Key); known {
			return s, errors.New("the key was used before")
		}
		next := s.With(member)
		if err := next.Validate(); err != nil {
			return s, err
		}
		return next, authorize()
	})
	if err != nil {
		return roster.State{}, err
	}
	m.publishRoster(ctx, append(unreached, member.Name))
	return m.cfg.Roster.State(), nil
}

// Remove removes another member for good: every node refuses its certificate, and the gossip key is
// rotated. It returns the remaining members that it did not reach.
func (m *Members) Remove(ctx context.Context, name node.ID) (unreached []node.ID, err error) {
	if name == m.cfg.Identity.Name() {
		return nil, errors.New("gossip: a node cannot remove itself")
	}
	if err := m.updateRoster(withRemoved(name)); err != nil {
		return nil, err
	}
	return m.RotateKey(ctx)
}

func withRemoved(name node.ID) func(roster.State) (roster.State, error) {
	return func(s roster.State) (roster.State, error) {
		member, ok := s.Named(name)
		if !ok {
			return s, ErrNoMember
		}
		member.Removed = true
		return s.With(member), nil
	}
}

// Resign asks a peer to remove this node, which also works without Start. It fails if there are other
// members and none of them can be reached.
func (m *Members) Resign(ctx context.Context) error {
	var errs []error
	for _, peer := range forEachPeer(m, func(peer node.Info) exchangeAttempt {
		_, err := m.exchange(ctx, peer.ID, peer.Link, exchangeRequest{})
		return exchangeAttempt{peer, err}
	}) {
		if peer.err == nil {
			_, peer.err = m.exchange(ctx, peer.ID, peer.Link, exchangeRequest{Resign: true})
		}
		var refusal *link.Refusal
		if peer.err == nil || errors.As(peer.err, &refusal) && refusal.Reason == link.Removed {
			return nil
		}
		errs = append(errs, peer.err)
	}
	if len(errs) > 0 {
		return fmt.Errorf("no other node can be reached: %w", errs[0])
	}
	return nil
}

type exchangeAttempt struct {
	node.Info
	err error
}

// RotateKey replaces the gossip key in three rounds, so that running nodes can always decrypt each
// other's messages: all accept the new key, all send with it, all drop the old ones. It returns the
// members that it did not reach, which get the key over a link when they are back.
func (m *Members) RotateKey(ctx context.Context) (unreached []node.ID, err error) {
	m.rotation.Lock()
	defer m.rotation.Unlock()
	unreached = m.publishRoster(ctx, nil)
	key := roster.NewKey()
	for _, round := range []func(old [][]byte) [][]byte{
		func(old [][]byte) [][]byte { return slices.Concat(old[:1], [][]byte{key}, old[1:]) },
		func(old [][]byte) [][]byte { return slices.Concat([][]byte{key}, old) },
		func([][]byte) [][]byte { return [][]byte{key} },
	} {
		if err := m.updateRoster(func(s roster.State) (roster.State, error) { return s.WithKeys(round(s.Keyring.Keys)...), nil }); err != nil {
			return nil, err
		}
		unreached = m.publishRoster(ctx, unreached)
	}
	return unreached, nil
}
