package xmpplink

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxQueued is the number of waiting messages of one conversation.
const maxQueued = 500

var (
	// A message is never queued before an earlier one of its space, whatever the clocks of the nodes say.
	selectQueue    = Domain.Query(`SELECT count(*), coalesce(max(queued), 0) FROM msg_xmpp_outbox WHERE space = ?`)
	insertOutgoing = Domain.Query(`INSERT INTO msg_xmpp_outbox (space, sequence, contact, revision, correction, queued) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (space, sequence) DO UPDATE SET revision = excluded.revision`)
	selectOutgoing = Domain.Query(`SELECT o.space, coalesce(s.epoch, 0), o.sequence, o.contact, o.revision, o.correction, o.queued, EXISTS (
		SELECT 1 FROM msg_subscriber u LEFT JOIN msg_cursor c ON c.service = u.name AND c.space = o.space
		WHERE u.domain = s.domain AND u.name LIKE '` + wire.DLPService + `/%' AND coalesce(c.version, 0) < m.version)
		FROM (SELECT space, min(queued) AS queued FROM msg_xmpp_outbox WHERE space > ? GROUP BY space ORDER BY space LIMIT ?) oldest
		JOIN msg_xmpp_outbox o ON o.space = oldest.space AND o.queued = oldest.queued LEFT JOIN msg_space s ON s.id = o.space
		LEFT JOIN msg_message m ON m.space = o.space AND m.sequence = o.sequence ORDER BY o.space`)
	selectWaiting  = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_xmpp_outbox WHERE space = ? AND sequence = ?)`)
	deleteOutgoing = Domain.Query(`DELETE FROM msg_xmpp_outbox WHERE space = ? AND sequence = ? AND revision <= ?`)
	markCorrection = Domain.Query(`UPDATE msg_xmpp_outbox SET correction = TRUE WHERE space = ? AND sequence = ?`)
	countStalled   = Domain.Query(`SELECT count(*) FROM msg_xmpp_outbox WHERE queued < ?`)
)

// queueMessage adds a user's new or edited message to the outbox, in the transaction that stores it.
func queueMessage(tx *store.Tx, change spaces.Change) error {
	m, previous := change.Message, change.Previous
	if !xmppaddr.IsContact(change.Space.Peer) || m.Content == nil || previous != nil && previous.Revision == m.Revision {
		return nil
	}
	if len(change.Files) > 0 {
		return wire.Errorf(wire.CodeForbidden, "files cannot be sent to an XMPP contact")
	}
	var count, latest int64
	if err := tx.One(selectQueue, []any{change.Space.ID}, &count, &latest); err != nil {
		return err
	} else if count >= maxQueued {
		return wire.Errorf(wire.CodeRateLimited, "%d messages to this contact are waiting for the XMPP gateway", maxQueued)
	}
	_, err := tx.Exec(insertOutgoing, change.Space.ID, m.Sequence, change.Space.Peer, m.Revision, previous != nil, max(latest+1, store.Micros(time.Now())))
	return err
}

// listOutgoing returns a deleted or expired message without content.
func listOutgoing(tx *store.Tx, after string) ([]Outgoing, error) {
	page, err := store.All(tx, selectOutgoing, []any{after, OutboxPage}, func(row store.Row) (o Outgoing, err error) {
		var queued int64
		err = row.Scan(&o.Space, &o.Epoch, &o.Message.Sequence, &o.Contact, &o.Message.Revision, &o.Correction, &queued, &o.Unchecked)
		o.Queued = store.Time(queued)
		return o, err
	})
	for i, o := range page {
		if m, err := spaces.ReadMessage(tx, o.Space, o.Message.Sequence); err == nil {
			page[i].Message = m
		} else if !contentlink.HasCode(err, wire.CodeNotFound) {
			return nil, err
		}
	}
	return page, err
}

// outbox removes the messages that the gateway has handled.
type outbox struct {
	database spaces.Database
	sent     atomic.Int64
}

// finishMessage keeps a message that was edited meanwhile, as a correction.
func (o *outbox) finishMessage(ctx context.Context, in Outcome) (struct{}, error) {
	err := o.database.Update(ctx, func(tx *store.Tx) error {
		deleted, err := tx.Exec(deleteOutgoing, in.Space, in.Sequence, in.Revision)
		if err == nil && deleted == 0 && in.Sent {
			_, err = tx.Exec(markCorrection, in.Space, in.Sequence)
		}
		return err
	})
	if err == nil && in.Sent {
		o.sent.Add(1)
	}
	return struct{}{}, err
}
