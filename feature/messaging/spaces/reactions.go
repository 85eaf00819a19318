package spaces

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectReactions = `SELECT sender, version, key_uri, content FROM msg_reaction WHERE space = ? AND sequence = ? AND `

var (
	getReactions  = Domain.Query(selectReactions + `sender = ? AND key_uri <> ''`)
	listReactions = Domain.Query(selectReactions + `version > ? ORDER BY version LIMIT ?`)
	putReactions  = Domain.Query(`INSERT INTO msg_reaction (space, sequence, sender, version, key_uri, content) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (space, sequence, sender) DO UPDATE SET version = excluded.version, key_uri = excluded.key_uri, content = excluded.content`)
	setReactionsVersion = Domain.Query(`UPDATE msg_message SET version = ?, reactions_version = ? WHERE space = ? AND sequence = ?`)
)

func scanReactions(row store.Row) (r wire.ReactionChange, err error) {
	var content wire.Sealed
	if err = row.Scan(&r.Sender, &r.Version, &content.Key, &content.Data); content.Key != "" {
		r.Content = &content
	}
	return r, err
}

// React replaces the actor's reactions to a message.
func (s Messages) React(ctx context.Context, actor, space string, sequence int64, in wire.Replacement) (out wire.Message, err error) {
	err = s.cfg.update(ctx, actor, space, func(t *transaction) error {
		m, err := t.readChangeable(sequence)
		switch {
		case err != nil:
		case m.DeletedBy != "":
			err = errDeleted()
		case in.Content != nil:
			err = t.checkContent(*in.Content, in.Epoch, wire.MaxReactionsBytes)
		}
		if err == nil {
			out, err = t.replaceReactions(m, actor, in.Content)
		}
		return err
	})
	return out, err
}

// RemoveReactions removes an account's reactions to a message, and reports whether it had any.
func (e Editor) RemoveReactions(m wire.Message, account string) (bool, error) {
	changed, err := e.t.replaceReactions(m, account, nil)
	return changed.Version != m.Version, err
}

// replaceReactions sets or removes an account's reactions. A message that has further reactions
// carries those of no new account, so that each change is an event of constant size.
func (t *transaction) replaceReactions(m wire.Message, account string, content *wire.Sealed) (_ wire.Message, err error) {
	others := slices.DeleteFunc(slices.Clone(m.Reactions), func(r wire.Reactions) bool { return r.Sender == account })
	isCarried := len(others) < len(m.Reactions) || content != nil && m.ReactionsVersion == 0 && len(others) < wire.MaxCarriedReactions
	if !isCarried {
		return t.replaceFurtherReactions(m, account, content)
	}
	// An earlier release may have stored the account's reactions in both places.
	if m, err = t.replaceFurtherReactions(m, account, nil); err != nil {
		return m, err
	}
	changed := m
	if changed.Reactions = others; content != nil {
		changed.Reactions = append(others, wire.Reactions{Sender: account, Content: *content})
	}
	return t.replaceMessage(m, changed)
}

func (t *transaction) replaceFurtherReactions(previous wire.Message, account string, content *wire.Sealed) (m wire.Message, err error) {
	m = previous
	var stored []wire.ReactionChange
	if m.ReactionsVersion != 0 {
		stored, err = store.All(t.Tx, getReactions, []any{t.space.ID, m.Sequence, account}, scanReactions)
	}
	if err != nil || content == nil && len(stored) == 0 {
		return m, err
	}
	t.space.Version++
	m.Version, m.ReactionsVersion = t.space.Version, t.space.Version
	var sealed wire.Sealed
	if content != nil {
		sealed = *content
	}
	if _, err := t.Exec(setVersion, m.Version, t.space.ID); err != nil {
		return m, err
	}
	if _, err := t.Exec(setReactionsVersion, m.Version, m.Version, t.space.ID, m.Sequence); err != nil {
		return m, err
	}
	if _, err := t.Exec(putReactions, t.space.ID, m.Sequence, account, m.Version, sealed.Key, sealed.Data); err != nil {
		return m, err
	}
	if previous.ReactionsVersion == 0 { // the whole message tells clients that it has further reactions
		return m, t.announce(&previous, m)
	}
	change := Change{Space: t.space, Previous: &previous, Message: m}
	if len(stored) > 0 && (stored[0].Content.Key != sealed.Key || !slices.Equal(stored[0].Content.Data, sealed.Data)) {
		change.LostReactions = &wire.Reactions{Sender: account, Content: *stored[0].Content}
	}
	if err := t.observe(change); err != nil {
		return m, err
	}
	accounts, err := readAccounts(t.Tx, t.space.ID)
	event := wire.ReactionEvent{ReactionChange: wire.ReactionChange{Sender: account, Version: m.Version, Content: content}, Previous: previous.Version}
	t.notify(filterRecipients(t.space, accounts, m), wire.Event{Type: wire.TypeReactions, Sequence: m.Sequence, Reactions: &event})
	return m, err
}

// ListReactions returns the further reactions to a message that have changed after a version.
func (s Messages) ListReactions(ctx context.Context, actor, space string, sequence, after int64) (out wire.ReactionChanges, err error) {
	err = s.cfg.view(ctx, actor, space, func(tx *store.Tx, state wire.Space) error {
		m, err := ReadVisibleMessage(tx, state, actor, sequence)
		// A legal hold keeps the reactions of a deleted message, but not for members.
		if out = (wire.ReactionChanges{Changes: []wire.ReactionChange{}}); err == nil && m.DeletedBy == "" {
			out, err = ReadReactions(tx, space, sequence, after)
		}
		if !out.More {
			out.Version = state.Version
		}
		return err
	})
	return out, err
}

// ReadReactions is ListReactions without the access check, and also for a deleted message.
func ReadReactions(tx *store.Tx, space string, sequence, after int64) (wire.ReactionChanges, error) {
	changes, err := store.All(tx, listReactions, []any{space, sequence, after, wire.MaxReactionChanges + 1}, scanReactions)
	page := wire.ReactionChanges{Changes: []wire.ReactionChange{}, Version: after}
	for size := 0; len(changes) > 0 && len(page.Changes) < wire.MaxReactionChanges && size < maxPageBytes; changes = changes[1:] {
		r := changes[0]
		if page.Changes, page.Version = append(page.Changes, r), r.Version; r.Content != nil {
			size += len(r.Sender) + len(r.Content.Key) + len(r.Content.Data)
		}
	}
	page.More = len(changes) > 0
	return page, err
}
