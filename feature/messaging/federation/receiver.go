package federation

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxBatchItems bounds the recipients, memberships, rings and typing events of one batch.
const maxBatchItems = maxBacklogBytes / itemBytes

var relayedTypes = []string{wire.TypeMessage, wire.TypeReactions, wire.TypeSpace, wire.TypeRead, wire.TypeTyping, wire.TypeCall, wire.TypeWhiteboard}

// receiveBatch records the announced memberships, and passes the events on to the local clients.
func (s *Service) receiveBatch(ctx context.Context, p *peer, b batch) error {
	items := len(b.Resync) + len(b.Typing) + len(b.Rings)
	announced := slices.Clone(b.Resync)
	for _, d := range b.Deliveries {
		if items += 1 + len(d.Recipients); items > maxBatchItems {
			break
		}
		if d.Event.Type == wire.TypeSpace {
			for _, account := range d.Recipients {
				announced = append(announced, membership{account, d.Event.Space})
			}
		}
	}
	if items > maxBatchItems {
		return wire.Errorf(wire.CodeTooLarge, "a batch has at most %d items", maxBatchItems)
	}
	// Routes are kept even while a policy blocks the peer, so that the spaces return with the policy.
	if err := s.addRoutes(ctx, p, announced); err != nil {
		return err
	}
	if err := s.checkPolicy(ctx, p); hasCode(err, wire.CodeForbidden) {
		s.refusedEvents.Add(int64(len(b.Deliveries)))
		return nil
	} else if err != nil {
		return err
	}
	for _, d := range b.Deliveries {
		if err := s.deliver(ctx, p, d); err != nil {
			return err
		}
	}
	var behind []string
	for _, m := range b.Resync {
		if s.isLocal(m) {
			behind = append(behind, m.Account)
		}
	}
	if behind = slices.Compact(behind); len(behind) > 0 {
		s.cfg.Clients.Publish(behind, wire.Event{Type: wire.TypeResync})
	}
	return s.receiveRings(ctx, p, b.Rings)
}

// addRoutes records those memberships at a peer that are of local accounts. It modifies the slice.
func (s *Service) addRoutes(ctx context.Context, p *peer, memberships []membership) error {
	return s.routes.add(ctx, p.domain, slices.DeleteFunc(memberships, func(m membership) bool { return !s.isLocal(m) }))
}

func (s *Service) isLocal(m membership) bool {
	return isAccountOf(m.Account, s.cfg.Domain) && wire.IsSpaceID(m.Space)
}

// deliver publishes an event to those of its recipients for whom the peer hosts the space.
func (s *Service) deliver(ctx context.Context, p *peer, d delivery) error {
	var recipients []string
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		recipients = nil
		for _, account := range d.Recipients {
			if m := (membership{account, d.Event.Space}); s.isLocal(m) {
				if r, err := readRoute(tx, m); err != nil {
					return err
				} else if r.domain == p.domain {
					recipients = append(recipients, account)
				}
			}
		}
		return nil
	}); err != nil {
		return err
	}
	in := d.Event
	e := wire.Event{Type: in.Type, Space: in.Space, Message: in.Message, Account: in.Account, Sequence: in.Sequence, Thread: in.Thread, Whiteboard: in.Whiteboard, Reactions: in.Reactions}
	frame, err := json.Marshal(e)
	isWellFormed := (e.Type == wire.TypeMessage) == (e.Message != nil) && (e.Type == wire.TypeReactions) == (e.Reactions != nil)
	if len(recipients) == 0 || !slices.Contains(relayedTypes, e.Type) || !isWellFormed || err != nil || len(frame) > maxEventBytes {
		s.refusedEvents.Add(1)
		return nil
	}
	s.cfg.Clients.Publish(recipients, e)
	return nil
}

// maxEventBytes holds the largest message with the reactions that it carries, and a notice about all members.
const maxEventBytes = 512 << 10
