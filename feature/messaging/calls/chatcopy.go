package calls

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	insertAuthor  = Domain.Query(`INSERT INTO msg_call_author (space, sequence, author) VALUES (?, ?, ?) ON CONFLICT DO NOTHING`)
	listCopies    = Domain.Query(`SELECT space, sequence FROM msg_call_author WHERE author = ?`)
	deleteAuthors = Domain.Query(`DELETE FROM msg_call_author WHERE space = ? AND sequence = ?`)
	deleteAuthor  = Domain.Query(`DELETE FROM msg_call_author WHERE author = ?`)
)

// PostChat stores a copy of a call's chat or transcript, and marks a chat as read for the members who saw it.
func (s *Service) PostChat(ctx context.Context, actor, space string, card int64, in wire.ChatCopy) (wire.Message, error) {
	for _, author := range in.Authors {
		if !wire.IsAccount(wire.AccountName(author, wire.DomainOf(actor))) {
			return wire.Message{}, wire.Errorf(wire.CodeBadRequest, "each author must be a user ID")
		}
	}
	var parties []party
	isTranscript := strings.HasPrefix(in.ID, spaces.TranscriptPrefix)
	stored, err := s.cfg.Messages.WithObserver(func(tx *store.Tx, change spaces.Change) error {
		if change.Previous != nil { // the card, which counts its replies
			if isTranscript && change.Message.DeletedBy != "" {
				return wire.Errorf(wire.CodeForbidden, "the recording's message has been deleted")
			}
			return nil
		}
		if !isTranscript { // which replies to a recording
			c, err := readCall(tx, space, card)
			if err != nil {
				return err
			}
			parties = c.parties
		}
		for _, author := range in.Authors {
			if _, err := tx.Exec(insertAuthor, space, change.Message.Sequence, author); err != nil {
				return err
			}
		}
		return nil
	}).Send(ctx, actor, space, wire.NewMessage{ID: in.ID, Epoch: in.Epoch, Thread: card, Content: in.Content})
	if err != nil {
		return stored, err
	}
	if s.cfg.OnChatCopy != nil {
		s.cfg.OnChatCopy(space, stored.Sequence)
	}
	until := in.Until * 1000
	for _, p := range parties {
		if p.account != actor && (p.attended > until || p.is(wire.PartyJoined, until)) {
			s.markSeen(context.WithoutCancel(ctx), p.account, space, card, stored.Sequence)
		}
	}
	return stored, nil
}

// markSeen marks a message as read unless an unread one precedes it in its thread. After a failure,
// as for a former member, the message only stays unread.
func (s *Service) markSeen(ctx context.Context, account, space string, thread, sequence int64) {
	state, err := s.cfg.Spaces.Get(ctx, account, space)
	if err == nil && slices.ContainsFunc(state.Unread.Threads, func(t wire.UnreadThread) bool { return t.First == sequence }) {
		_ = s.cfg.Spaces.MarkThread(ctx, account, space, wire.ReadMark{Thread: thread, Read: sequence})
	}
}

// ListCopies returns the sequence numbers of the copies with chat messages of an account, by space.
func ListCopies(tx *store.Tx, account string) (map[string][]int64, error) {
	copies := map[string][]int64{}
	_, err := store.All(tx, listCopies, []any{trimDomain(account)}, func(row store.Row) (sequence int64, err error) {
		var space string
		err = row.Scan(&space, &sequence)
		copies[space] = append(copies[space], sequence)
		return sequence, err
	})
	return copies, err
}

func trimDomain(account string) string {
	user, _, _ := strings.Cut(account, "@")
	return user
}
