package xmpp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	maxWait = 24 * time.Hour
	// delayedAfter is the wait from which a stanza carries the time of its message.
	delayedAfter = 30 * time.Second
)

var errUnchecked = errors.New("the message awaits DLP")

// outbox forwards users' messages one at a time, so that a lost connection can repeat at most one.
type outbox struct {
	store      *conversationStore
	unfinished *xmpplink.Outcome // that the appliance has yet to record
}

// forwardPage keeps the order of each conversation. Without a connection, it only expires messages.
func (o *outbox) forwardPage(ctx context.Context, conn *component.Conn) (failure error) {
	if err := o.recordOutcome(ctx); err != nil {
		return err
	}
	page, err := xmpplink.ListOutgoing.Call(ctx, o.store.env.Core, struct{}{})
	if err != nil {
		return err
	}
	held, awaitsDLP := map[string]bool{}, false
	for _, m := range page {
		expired := time.Since(m.Queued) > maxWait
		if held[m.Space] || !expired && (conn == nil || awaitsDLP && m.Unchecked) {
			held[m.Space] = true
			continue
		}
		sent, err := o.forwardMessage(ctx, conn, m, expired)
		switch {
		case errors.Is(err, errUnchecked):
			held[m.Space], awaitsDLP = true, true
			continue
		case findRefusal(err) != nil: // the conversation is closed, also to a notice
			o.store.undelivered.Add(1)
			o.store.env.Log.Warn("message to an XMPP contact dropped", "space", m.Space, "sequence", m.Message.Sequence, "err", err)
		case err != nil:
			held[m.Space], failure = true, cmp.Or(failure, err)
			continue
		}
		o.unfinished = &xmpplink.Outcome{Space: m.Space, Sequence: m.Message.Sequence, Revision: m.Message.Revision, Sent: sent}
		if err := o.recordOutcome(ctx); err != nil {
			return err
		}
	}
	return failure
}

// recordOutcome outlasts the context, because the next process would send the message again.
func (o *outbox) recordOutcome(ctx context.Context) error {
	if o.unfinished == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	_, err := xmpplink.FinishOutgoing.Call(ctx, o.store.env.Core, *o.unfinished)
	if err == nil {
		o.unfinished = nil
	}
	return err
}

func (o *outbox) forwardMessage(ctx context.Context, conn *component.Conn, m xmpplink.Outgoing, expired bool) (sent bool, err error) {
	s := o.store
	if m.Message.Content == nil {
		return false, nil
	}
	c, err := s.openConversation(ctx, s.selectUser(m.Message.Sender), m.Contact, false)
	if err != nil {
		return false, err
	}
	if refusal := findRefusal(s.checkRoute(c.route)); refusal != nil || expired {
		return false, s.reportFailure(ctx, c, m.Message, cmp.Or(refusal, errExpired))
	}
	if m.Unchecked && slices.Contains(c.resource.Services, string(keyring.DLP)) {
		return false, errUnchecked
	}
	plaintext, err := s.env.Keys.OpenMessage(ctx, c.Space, m.Message) // not m.Space, which is unverified
	if err != nil {
		return false, err
	}
	body := formatBody(plaintext, c)
	if len(body) > maxOutgoingBytes {
		return false, s.reportFailure(ctx, c, m.Message, errTooLarge)
	} else if body == "" {
		return false, nil
	}
	// A stalled server could read the message after the gateway has given up, and then get it again.
	if err = conn.SendConfirmed(); err == nil {
		err = conn.SendConfirmed(newMessageStanza(c.route, m, body))
	}
	return err == nil, err
}

func formatStanzaID(m wire.Message) string { return fmt.Sprintf("%s.%d", m.ID, m.Revision) }

func newMessageStanza(r route, m xmpplink.Outgoing, body string) component.Element {
	id, children := m.Message.ID, []component.Element{{Name: "body", Text: body}}
	if m.Correction {
		id, children = formatStanzaID(m.Message), append(children, component.NewElement(nsCorrection, "replace", "id", m.Message.ID))
	}
	if time.Since(m.Queued) > delayedAfter {
		children = append(children, component.NewElement(nsDelay, "delay", "stamp", m.Queued.UTC().Format(time.RFC3339)))
	}
	stanza := component.NewElement("", "message", "type", "chat", "id", id, "from", r.user.String()+userResource, "to", r.contact.String())
	return stanza.WithChildren(append(children, component.NewElement(nsStanzaID, "origin-id", "id", id))...)
}
