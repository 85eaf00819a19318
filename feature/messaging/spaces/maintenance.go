package spaces

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getSpaceState = Domain.Query(`SELECT domain, pair IS NOT NULL, moderated, members, external, epoch, sequence, version, expired FROM msg_space WHERE id = ?`)
	setExpired    = Domain.Query(`UPDATE msg_space SET expired = ? WHERE id = ?`)
	deleteExpired = Domain.Query(`DELETE FROM msg_message WHERE space = ? AND sequence <= ? AND (replies = 0 OR NOT EXISTS (
		SELECT 1 FROM msg_message r WHERE r.space = msg_message.space AND r.thread = msg_message.sequence AND r.sequence > ?))`)
	listExpiredRoots = Domain.Query(`SELECT sequence FROM msg_message WHERE space = ? AND sequence > ? AND sequence <= ? ORDER BY sequence`)
	listInSequence   = newPageQuery(`sequence > ? ORDER BY sequence LIMIT ?`)
)

// ListAll returns the messages after a sequence number, replies included.
func (s Messages) ListAll(ctx context.Context, actor, space string, after int64, limit int) (out wire.Messages, err error) {
	err = s.cfg.view(ctx, actor, space, func(tx *store.Tx, state wire.Space) error {
		out, err = listInSequence.read(tx, state, actor, limit, after)
		return err
	})
	return out, err
}

// Editor changes a space on behalf of its organization, in one transaction. Observers and members
// learn of the changes as they do of a member's.
type Editor struct{ t *transaction }

// Maintain calls f with an Editor of a space. It checks no membership. f may run several times.
func (s Spaces) Maintain(ctx context.Context, id string, f func(Editor) error) error {
	return s.cfg.transact(ctx, "", func(t *transaction) error {
		var direct bool
		state := &t.space
		err := t.One(getSpaceState, []any{id}, &state.Domain, &direct, &state.Moderated, &state.Members, &state.External, &state.Epoch,
			&state.Sequence, &state.Version, &state.Expired)
		if errors.Is(err, store.ErrNone) {
			return wire.Errorf(wire.CodeNotFound, "no such space")
		} else if err != nil {
			return err
		}
		if state.ID, state.Kind = id, wire.Group; direct {
			state.Kind = wire.Direct
		}
		return f(Editor{t})
	})
}

// Edit is Maintain for a member of the space, whose view Editor.Space then returns. Afterwards
// the members' clients read the space again.
func (s Spaces) Edit(ctx context.Context, actor, id string, f func(Editor) error) error {
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		if err := f(Editor{t}); err != nil {
			return err
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}

// Tx returns the transaction.
func (e Editor) Tx() *store.Tx { return e.t.Tx }

// Space returns the state of the space, without its title and the fields of a member.
func (e Editor) Space() wire.Space { return e.t.space }

// FindMessage returns the message with an ID, and reports whether there is one.
func (e Editor) FindMessage(id string) (wire.Message, bool, error) {
	found, err := store.All(e.t.Tx, findMessage, []any{e.t.space.ID, id}, scanMessage)
	if err != nil || len(found) == 0 {
		return wire.Message{}, false, err
	}
	return found[0], true, nil
}

// Delete removes the content and the reactions of a text message, unless it is deleted already.
func (e Editor) Delete(m wire.Message, deletedBy string) error {
	return e.deleteMessage(m, deletedBy, false)
}

// DeleteByRule is Delete for a verdict of data loss prevention, of which the sender is told.
func (e Editor) DeleteByRule(m wire.Message) error {
	return e.deleteMessage(m, wire.DeletedByPolicy, true)
}

func (e Editor) deleteMessage(m wire.Message, deletedBy string, byRule bool) error {
	if m.Kind != wire.Text || m.DeletedBy != "" {
		return nil
	}
	deleted := m
	deleted.DeletedByRule = byRule
	deleted.Content, deleted.Accounts, deleted.Reactions, deleted.ReactionsVersion, deleted.DeletedBy = nil, keepBots(m.Accounts), nil, 0, deletedBy
	_, err := e.t.replaceMessage(m, deleted)
	return err
}

// Expire removes all messages up to a sequence number. The first message of a thread with later
// replies remains as a deleted message, because clients reach the replies through it.
func (e Editor) Expire(through int64) error {
	t := e.t
	if through <= t.space.Expired {
		return nil
	}
	if err := keepChangeTimes(t.Tx, t.space.ID, through); err != nil {
		return err
	}
	if _, err := t.Exec(deleteExpired, t.space.ID, through, through); err != nil {
		return err
	}
	roots, err := store.All(t.Tx, listExpiredRoots, []any{t.space.ID, t.space.Expired, through}, func(row store.Row) (sequence int64, err error) {
		err = row.Scan(&sequence)
		return sequence, err
	})
	if err != nil {
		return err
	}
	for _, sequence := range roots {
		root, err := ReadMessage(t.Tx, t.space.ID, sequence)
		if err != nil {
			return err
		}
		if err := e.Delete(root, wire.DeletedByPolicy); err != nil {
			return err
		}
	}
	if _, err := t.Exec(deleteExpiredPositions, t.space.ID); err != nil {
		return err
	}
	t.space.Expired = through
	if _, err := t.Exec(setExpired, through, t.space.ID); err != nil {
		return err
	}
	return t.broadcast(wire.Event{Type: wire.TypeSpace})
}
