package spaces

import (
	"bytes"
	"context"
	"math"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Messages writes and reads the messages of spaces.
type Messages struct{ cfg *Config }

// Send appends a message. Repeating its ID returns the stored message.
func (s Messages) Send(ctx context.Context, actor, space string, in wire.NewMessage) (out wire.Message, err error) {
	err = s.cfg.update(ctx, actor, space, func(t *transaction) error {
		switch stored, err := store.All(t.Tx, findMessage, []any{space, in.ID}, scanMessage); {
		case err != nil:
			return err
		case len(stored) > 0 && stored[0].Sender != actor:
			return wire.Errorf(wire.CodeConflict, "another member has used this message ID")
		case len(stored) > 0: // the first attempt may have failed between the commit and its event
			out = stored[0]
			return t.broadcast(wire.Event{Type: wire.TypeMessage, Message: &stored[0]})
		}
		if err := t.checkContent(in.Content, in.Epoch, wire.MaxMessageBytes); err != nil {
			return err
		}
		mentioned, err := t.recordMentions(in.Mentions, nil, t.space.Sequence+1)
		if err != nil {
			return err
		}
		if err := t.countReply(in.Thread); err != nil {
			return err
		}
		t.files = in.Files
		out, err = t.appendMessage(wire.Message{ID: in.ID, Kind: wire.Text, Thread: in.Thread, Content: &in.Content, Accounts: mentioned})
		return err
	})
	return out, err
}

func (t *transaction) countReply(thread int64) error {
	if thread == 0 {
		return nil
	}
	root, err := ReadMessage(t.Tx, t.space.ID, thread)
	if err != nil {
		return err
	}
	if root.Thread != 0 || root.Kind != wire.Text {
		return wire.Errorf(wire.CodeBadRequest, "a thread starts at a text message that is not a reply")
	}
	if err := t.followOnReply(root); err != nil {
		return err
	}
	counted := root
	counted.Replies++
	_, err = t.replaceMessage(root, counted)
	return err
}

// readChangeable returns a text message that the actor can see, unless the space is read-only.
func (t *transaction) readChangeable(sequence int64) (wire.Message, error) {
	if err := checkArchived(t.space); err != nil {
		return wire.Message{}, err
	}
	m, err := ReadVisibleMessage(t.Tx, t.space, t.actor, sequence)
	if err == nil && m.Kind != wire.Text {
		err = wire.Errorf(wire.CodeBadRequest, "only text messages can be changed")
	}
	return m, err
}

// modify stores what f makes of a text message, unless f reports that nothing changed.
func (s Messages) modify(ctx context.Context, actor, space string, sequence int64, f func(*transaction, *wire.Message) (changed bool, err error)) (out wire.Message, err error) {
	err = s.cfg.update(ctx, actor, space, func(t *transaction) error {
		previous, err := t.readChangeable(sequence)
		if err != nil {
			return err
		}
		out = previous
		if changed, err := f(t, &out); err != nil || !changed {
			return err
		}
		out, err = t.replaceMessage(previous, out)
		return err
	})
	return out, err
}

func errDeleted() error { return wire.Errorf(wire.CodeConflict, "the message has been deleted") }

// Edit replaces the content of the actor's own message.
func (s Messages) Edit(ctx context.Context, actor, space string, sequence int64, in wire.Edit) (wire.Message, error) {
	return s.modify(ctx, actor, space, sequence, func(t *transaction, m *wire.Message) (bool, error) {
		switch {
		case m.Sender != actor:
			return false, wire.Errorf(wire.CodeForbidden, "only the sender can edit a message")
		case m.DeletedBy != "":
			return false, errDeleted()
		case in.Revision == m.Revision && bytes.Equal(in.Content.Data, m.Content.Data):
			return false, nil
		case in.Revision != m.Revision+1:
			return false, wire.Errorf(wire.CodeConflict, "the message is at revision %d", m.Revision)
		}
		if err := t.checkContent(in.Content, in.Epoch, wire.MaxMessageBytes); err != nil {
			return false, err
		}
		mentioned, err := t.recordMentions(in.Mentions, m.Accounts, sequence)
		m.Revision, m.Content, m.Accounts = in.Revision, &in.Content, mentioned
		return true, err
	})
}

// Delete removes the content and the reactions of a message. The sender and the moderators of a
// group may do so.
func (s Messages) Delete(ctx context.Context, actor, space string, sequence int64) (wire.Message, error) {
	return s.modify(ctx, actor, space, sequence, func(t *transaction, m *wire.Message) (bool, error) {
		if m.Sender != actor && (t.space.Role != wire.Moderator || t.space.Kind == wire.Direct) {
			return false, wire.Errorf(wire.CodeForbidden, "only the sender or a moderator can delete a message")
		}
		if m.DeletedBy != "" {
			return false, nil
		}
		m.Content, m.Accounts, m.Reactions, m.ReactionsVersion, m.DeletedBy = nil, keepBots(m.Accounts), nil, 0, actor
		return true, nil
	})
}

// Get returns one message.
func (s Messages) Get(ctx context.Context, actor, space string, sequence int64) (out wire.Message, err error) {
	err = s.cfg.view(ctx, actor, space, func(tx *store.Tx, state wire.Space) (err error) {
		out, err = ReadVisibleMessage(tx, state, actor, sequence)
		return err
	})
	return out, err
}

// Range selects a page of a thread, or of the messages that are not replies.
type Range struct {
	Thread int64
	// After selects the first messages after a sequence number, Before the last ones before it. With
	// neither, the page has the latest messages.
	After, Before int64
	Limit         int
}

// List returns a page of messages. Except for a bot, its cost does not depend on the length of the history.
func (s Messages) List(ctx context.Context, actor, space string, r Range) (out wire.Messages, err error) {
	query, bound := listBefore, r.Before
	switch {
	case r.After > 0 && r.Before > 0:
		return out, wire.Errorf(wire.CodeBadRequest, "give after or before, not both")
	case r.After > 0:
		query, bound = listAfter, r.After
	case r.Before == 0:
		bound = math.MaxInt64
	}
	err = s.cfg.view(ctx, actor, space, func(tx *store.Tx, state wire.Space) error {
		out, err = query.read(tx, state, actor, r.Limit, r.Thread, bound)
		return err
	})
	if r.After == 0 {
		slices.Reverse(out.Messages)
	}
	return out, err
}

// Changes returns the messages that were added or changed after a version, in the order of their
// last change.
func (s Messages) Changes(ctx context.Context, actor, space string, after int64, limit int) (out wire.Messages, err error) {
	err = s.cfg.view(ctx, actor, space, func(tx *store.Tx, state wire.Space) (err error) {
		if out, err = readChanges(tx, state, actor, after, limit); err == nil {
			out.ReusedFrom, err = findReusedSequence(tx, state, after)
		}
		return err
	})
	return out, err
}

// ReadChanges is Changes without the access check.
func ReadChanges(tx *store.Tx, space wire.Space, after int64, limit int) (wire.Messages, error) {
	return readChanges(tx, space, "", after, limit)
}

func readChanges(tx *store.Tx, space wire.Space, account string, after int64, limit int) (wire.Messages, error) {
	page, err := listChanges.read(tx, space, account, limit, after)
	if page.More {
		page.Version = page.Messages[len(page.Messages)-1].Version
	}
	return page, err
}
