package xmpp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	maxWait = 24 * time.Hour
	// delayedAfter is the wait from which a stanza carries the time of its message.
	delayedAfter = 30 * time.Second
	// maxPassTime is how soon a failed conversation is retried while others keep the outbox busy.
	maxPassTime = 3 * time.Second
)

var errUnchecked = errors.New("the message awaits DLP")

// outbox forwards users' messages one at a time, so that a lost connection can repeat at most one.
type outbox struct {
	store      *conversationStore
	unfinished *xmpplink.Outcome // that the appliance has yet to record
}

// outboxPass is the state of one call of forwardMessages.
type outboxPass struct {
	conn       *component.Conn
	failed     map[string]bool // by space
	firstError error
	awaitsDLP  bool // the KMS has confirmed that unchecked messages wait
	progressed bool // a message has left the outbox in this round
}

// forwardMessages takes one message from each conversation in turn, so that each keeps its order and
// none waits for another's backlog. Without a connection, it only expires messages.
func (o *outbox) forwardMessages(ctx context.Context, conn *component.Conn) error {
	pass := outboxPass{conn: conn, failed: map[string]bool{}, progressed: true}
	err := o.recordOutcome(ctx)
	for start := time.Now(); err == nil && pass.progressed && time.Since(start) < maxPassTime; {
		pass.progressed = false
		err = o.forwardRound(ctx, &pass)
	}
	return cmp.Or(err, pass.firstError)
}

func (o *outbox) forwardRound(ctx context.Context, pass *outboxPass) error {
	for after := ""; ; {
		page, err := xmpplink.ListOutgoing.Call(ctx, o.store.env.Core, after)
		if err != nil {
			return err
		}
		for _, m := range page {
			if err := o.advanceConversation(ctx, pass, m); err != nil {
				return err
			}
			after = m.Space
		}
		if len(page) < xmpplink.OutboxPage {
			return nil
		}
	}
}

// advanceConversation sends a conversation's oldest message, fails it, or leaves it waiting.
func (o *outbox) advanceConversation(ctx context.Context, pass *outboxPass, m xmpplink.Outgoing) error {
	expired := time.Since(m.Queued) > maxWait
	if pass.failed[m.Space] || !expired && (pass.conn == nil || pass.awaitsDLP && m.Unchecked) {
		return nil
	}
	sent, err := o.forwardMessage(ctx, pass.conn, m, expired)
	if findRefusal(err) != nil {
		err = o.notifySender(ctx, m, err)
	}
	switch {
	case errors.Is(err, errUnchecked):
		pass.awaitsDLP = true
		return nil
	case findRefusal(err) != nil: // of the notice: the space is gone, or its members are others
		o.store.undelivered.Add(1)
		o.store.env.Log.Warn("message to an XMPP contact dropped", "space", m.Space, "sequence", m.Message.Sequence, "err", err)
	case err != nil:
		pass.failed[m.Space], pass.firstError = true, cmp.Or(pass.firstError, err)
		return nil
	}
	pass.progressed = true
	o.unfinished = &xmpplink.Outcome{Space: m.Space, Sequence: m.Message.Sequence, Revision: m.Message.Revision, Sent: sent}
	return o.recordOutcome(ctx)
}

// notifySender reports a permanent failure. It does not open the conversation, which may be closed.
func (o *outbox) notifySender(ctx context.Context, m xmpplink.Outgoing, failure error) (err error) {
	cause := findRefusal(failure)
	if errors.Is(failure, content.ErrUnreadable) {
		cause = errUnreadable
	} else if cause == errNoRecipient {
		cause = errClosed
	}
	var c conversation
	c.User, c.Contact, c.Space, c.Epoch = m.Message.Sender, m.Contact, m.Space, m.Epoch
	if c.resource, err = o.store.fetchResource(ctx, c.Conversation); err != nil {
		return err
	}
	return o.store.reportFailure(ctx, c, m.Message, cause)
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
		return false, cmp.Or(refusal, errExpired)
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
		return false, errTooLarge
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
