package officer

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
)

// maxReactionBytes keeps a record within a response. It holds 20 emoji of each of 10 000 members.
const maxReactionBytes = 16 << 20

// listReactions returns the reactions that a state of a message carries, and the further ones that
// are not newer than it.
func listReactions(ctx context.Context, env content.Env, space string, m wire.Message) ([]wire.Reactions, error) {
	all := slices.Clone(m.Reactions)
	for page := (wire.ReactionChanges{More: true}); page.More && page.Version < m.ReactionsVersion; {
		var err error
		if page, err = compliance.ReadReactions.Call(ctx, env.Core, compliance.ReactionsRequest{Space: space, Sequence: m.Sequence, After: page.Version}); err != nil {
			return nil, err
		}
		for _, r := range page.Changes {
			isCarried := slices.ContainsFunc(m.Reactions, func(carried wire.Reactions) bool { return carried.Sender == r.Sender })
			if r.Content != nil && r.Version <= m.ReactionsVersion && !isCarried {
				all = append(all, wire.Reactions{Sender: r.Sender, Content: *r.Content})
			}
		}
	}
	return all, nil
}

// addReactions marks the record as unreadable if it has to leave some out.
func addReactions(ctx context.Context, env content.Env, r *wire.Record, m wire.Message) error {
	all, err := listReactions(ctx, env, r.Space, m)
	size := 0
	for _, sealed := range all {
		if size > maxReactionBytes {
			r.Unreadable = true
			break
		}
		var reactions envelope.Reactions
		in := envelope.Context{Purpose: envelope.ForReactions, Sender: sealed.Sender, Message: m.Sender + "/" + m.ID}
		if err := env.Keys.Open(ctx, r.Space, in, sealed.Content, &reactions); errors.Is(err, content.ErrUnreadable) {
			continue
		} else if err != nil {
			return err
		}
		for _, emoji := range slices.Compact(slices.Sorted(slices.Values(reactions.Emoji))) {
			if r.Reactions == nil {
				r.Reactions = map[string][]string{}
			}
			r.Reactions[emoji] = append(r.Reactions[emoji], sealed.Sender)
			size += len(emoji) + len(sealed.Sender)
		}
	}
	return err
}
