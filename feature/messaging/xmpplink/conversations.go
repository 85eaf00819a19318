package xmpplink

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectConversation = Domain.Query(`SELECT id, epoch FROM msg_space WHERE pair = ?`)
	selectSequence     = Domain.Query(`SELECT sequence FROM msg_message WHERE space = ? AND id = ?`)
)

// checkSender refuses a pair that the gateway does not serve, or whose user has blocked the contact.
func (cfg Config) checkSender(tx *store.Tx, p Pair) error {
	if wire.DomainOf(p.User) != cfg.Organization || wire.IsBot(p.User) || !xmppaddr.IsContact(p.Contact) {
		return wire.Errorf(wire.CodeForbidden, "only the people of %s can write to XMPP contacts", cfg.Organization)
	}
	settings, err := readSettings(tx, p)
	if err == nil && settings.Blocked {
		return wire.Errorf(wire.CodeForbidden, "you have blocked this contact")
	}
	return err
}

func readConversation(tx *store.Tx, p Pair) (Conversation, error) {
	c := Conversation{Pair: p}
	err := tx.One(selectConversation, []any{min(p.User, p.Contact) + " " + max(p.User, p.Contact)}, &c.Space, &c.Epoch)
	if errors.Is(err, store.ErrNone) {
		return c, nil
	}
	return c, err
}

// conversations writes to spaces on behalf of contacts.
type conversations struct {
	cfg      Config
	service  *spaces.Service
	notices  spaces.Messages // exempt from the contact rules
	received *atomic.Int64
}

func (c conversations) findConversation(ctx context.Context, p Pair) (found Conversation, err error) {
	if allowed, err := c.cfg.CanMessage(ctx, p.User); err != nil {
		return found, err
	} else if !allowed {
		return found, wire.Errorf(wire.CodeForbidden, "the account cannot use messaging")
	}
	err = c.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		if err := c.cfg.checkSender(tx, p); err != nil {
			return err
		}
		if err := c.cfg.Contacts.CheckAccounts(tx, p.User, p.Contact); err != nil {
			return err
		}
		found, err = readConversation(tx, p)
		return err
	})
	return found, err
}

func (c conversations) createConversation(ctx context.Context, in Conversation) (Conversation, error) {
	if found, err := c.findConversation(ctx, in.Pair); err != nil || found.Space != "" {
		return found, err
	}
	space, err := c.service.Spaces.Create(ctx, in.User, wire.NewSpace{ID: in.Space, Kind: wire.Direct, Members: []wire.Member{{Account: in.Contact, Role: wire.Participant}}})
	return Conversation{in.Pair, space.ID, space.Epoch}, err
}

func findMessage(tx *store.Tx, in Incoming) (*wire.Message, error) {
	var sequence int64
	if err := tx.One(selectSequence, []any{in.Space, in.ID}, &sequence); errors.Is(err, store.ErrNone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	m, err := spaces.ReadMessage(tx, in.Space, sequence)
	return &m, err
}

func (c conversations) postMessage(ctx context.Context, in Incoming) (_ struct{}, err error) {
	switch {
	case !xmppaddr.IsContact(in.Contact):
		err = wire.Errorf(wire.CodeForbidden, "the gateway writes only for XMPP contacts")
	case in.Undelivered > 0:
		err = c.postNotice(ctx, in)
	case in.Revision > 0:
		_, err = c.service.Messages.Edit(ctx, in.Contact, in.Space, in.Sequence, wire.Edit{Epoch: in.Epoch, Revision: in.Revision, Content: in.Content})
	default:
		_, err = c.service.Messages.Send(ctx, in.Contact, in.Space, wire.NewMessage{ID: in.ID, Epoch: in.Epoch, Content: in.Content})
	}
	if err == nil {
		c.received.Add(1)
	}
	return struct{}{}, err
}

// postNotice skips the contact rules while the failed message is in the outbox, because they may be
// the cause of its failure.
func (c conversations) postNotice(ctx context.Context, in Incoming) error {
	var waiting bool
	if err := c.cfg.Database.View(ctx, func(tx *store.Tx) error {
		return tx.One(selectWaiting, []any{in.Space, in.Undelivered}, &waiting)
	}); err != nil {
		return err
	}
	messages := c.service.Messages
	if waiting {
		messages = c.notices
	}
	_, err := messages.Send(ctx, in.Contact, in.Space, wire.NewMessage{ID: in.ID, Epoch: in.Epoch, Content: in.Content})
	return err
}
