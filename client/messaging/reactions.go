package messaging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// maxReactionCopies is the number of messages of a space whose further reactions a Watcher keeps.
const maxReactionCopies = 16

// reactionCopy holds the decrypted further reactions of a message: those that it does not carry.
type reactionCopy struct {
	message  wire.Message
	version  int64 // of the space, up to which the copy has all changes
	accounts []string
	emoji    map[string][]string // by account
}

// reactionCopies holds copies by sequence number. A nil map keeps none.
type reactionCopies map[int64]*reactionCopy

func (copies reactionCopies) keep(c *reactionCopy) {
	if copies == nil {
		return
	}
	if copies[c.message.Sequence] = c; len(copies) > maxReactionCopies {
		oldest := slices.MinFunc(slices.Collect(maps.Values(copies)), func(a, b *reactionCopy) int { return cmp.Compare(a.message.Version, b.message.Version) })
		delete(copies, oldest.message.Sequence)
	}
}

// openReactions returns no emoji for absent or unreadable content.
func (d decrypter) openReactions(ctx context.Context, m wire.Message, sender string, sealed *wire.Sealed) ([]string, error) {
	if sealed == nil {
		return nil, nil
	}
	var content envelope.Reactions
	err := d.client.keys.open(ctx, reactionsContext(d.resource, sender, Message{Sender: m.Sender, ID: m.ID}), *sealed, &content)
	if errors.Is(err, ErrUnreadable) {
		return nil, nil
	}
	return slices.Compact(slices.Sorted(slices.Values(content.Emoji))), err
}

// collectReactions returns the accounts by emoji. What a message carries overrides a further reaction.
func (d decrypter) collectReactions(ctx context.Context, m wire.Message) (reactions map[string][]string, _ error) {
	add := func(account string, emoji []string) {
		for _, one := range emoji {
			if reactions == nil {
				reactions = map[string][]string{}
			}
			reactions[one] = append(reactions[one], account)
		}
	}
	carried := make(map[string]bool, len(m.Reactions))
	for _, r := range m.Reactions {
		emoji, err := d.openReactions(ctx, m, r.Sender, &r.Content)
		if err != nil {
			return nil, err
		}
		carried[r.Sender] = true
		add(r.Sender, emoji)
	}
	if m.ReactionsVersion == 0 {
		delete(d.copies, m.Sequence)
		return reactions, nil
	}
	further, err := d.fetchFurtherReactions(ctx, m)
	for _, account := range further.accounts {
		if !carried[account] {
			add(account, further.emoji[account])
		}
	}
	return reactions, err
}

// fetchFurtherReactions fetches the changes that the copy lacks.
func (d decrypter) fetchFurtherReactions(ctx context.Context, m wire.Message) (*reactionCopy, error) {
	c := d.copies[m.Sequence]
	if c == nil {
		c = &reactionCopy{emoji: map[string][]string{}}
	}
	for more := c.version < m.ReactionsVersion; more; {
		var page wire.ReactionChanges
		path := fmt.Sprintf("/spaces/%s/messages/%d/reactions?after=%d", d.id, m.Sequence, c.version)
		err := d.client.api.call(ctx, http.MethodGet, path, nil, &page)
		if hasCode(err, wire.CodeNotFound) { // the message has expired
			return c, nil
		} else if err != nil {
			return c, err
		}
		more = page.More && page.Version > c.version
		if err := d.applyReactions(ctx, c, m, page); err != nil {
			return c, err
		}
	}
	c.message = m
	d.copies.keep(c)
	return c, nil
}

func (d decrypter) applyReactions(ctx context.Context, c *reactionCopy, m wire.Message, page wire.ReactionChanges) error {
	contents := make([]*wire.Sealed, len(page.Changes))
	for i, r := range page.Changes {
		contents[i] = r.Content
	}
	d.client.keys.prefetchKeys(ctx, contents)
	for _, r := range page.Changes {
		emoji, err := d.openReactions(ctx, m, r.Sender, r.Content)
		if err != nil {
			return err
		}
		if _, known := c.emoji[r.Sender]; !known {
			c.accounts = append(c.accounts, r.Sender)
		}
		c.emoji[r.Sender] = emoji
	}
	c.version = page.Version
	return nil
}

// handleReactions reports the changed message without a request, if the watcher has its previous version.
func (w *Watcher) handleReactions(ctx context.Context, client *Client, f *followed, e wire.Event) error {
	change, c := e.Reactions, f.copies[e.Sequence]
	if change == nil || change.Version <= f.Version {
		return nil
	}
	if change.Version != f.Version+1 || c == nil || c.message.Version != change.Previous {
		w.markBehind(e.Space)
		return nil
	}
	m := c.message
	if m.Version, m.ReactionsVersion = change.Version, change.Version; c.version < change.Version {
		page := wire.ReactionChanges{Changes: []wire.ReactionChange{change.ReactionChange}, Version: change.Version}
		d := f.space.newDecrypter()
		d.client = client
		if err := d.applyReactions(ctx, c, m, page); err != nil {
			return err
		}
	}
	return w.queue(ctx, client, f, []wire.Message{m}, m.Version)
}
