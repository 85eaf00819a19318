package compliance

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// fullPageBytes of attached reactions end a page.
	fullPageBytes = 1 << 20
	// maxAttachedBytes keeps a page within a response. It holds the largest reactions of 10 000 members.
	maxAttachedBytes = 16 << 20
)

// attachReactions makes a state of a message carry its further reactions, and returns their size. A
// content process before 1.2.0 cannot be recognized, and would export only those that are carried.
//
// Above maxAttachedBytes it leaves the state unchanged, for the process to call ReadReactions.
func attachReactions(tx *store.Tx, space string, m *wire.Message) (size int, err error) {
	all := slices.Clone(m.Reactions)
	for page := (wire.ReactionChanges{More: true}); page.More && page.Version < m.ReactionsVersion; {
		if page, err = spaces.ReadReactions(tx, space, m.Sequence, page.Version); err != nil {
			return 0, err
		}
		for _, r := range page.Changes {
			isCarried := slices.ContainsFunc(m.Reactions, func(carried wire.Reactions) bool { return carried.Sender == r.Sender })
			if r.Content != nil && r.Version <= m.ReactionsVersion && !isCarried {
				all = append(all, wire.Reactions{Sender: r.Sender, Content: *r.Content})
				size += len(r.Sender) + len(r.Content.Key) + len(r.Content.Data)
			}
		}
		if size > maxAttachedBytes {
			return size, nil
		}
	}
	m.Reactions, m.ReactionsVersion = all, 0
	return size, nil
}

// attachBatchReactions calls attachReactions for the states of a batch, and shortens the batch if it is full.
func attachBatchReactions(tx *store.Tx, batch *contentlink.Batch) error {
	states, attached := batch.Messages.Messages, 0
	for i := range states {
		if attached > fullPageBytes {
			batch.Messages.Messages, batch.More, batch.Version = states[:i], true, states[i-1].Version
			break
		}
		size, err := attachReactions(tx, batch.Space, &states[i])
		if err != nil {
			return err
		}
		attached += size
	}
	return nil
}
