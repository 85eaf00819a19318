package spaces

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

var (
	selectEpochOrZero = Domain.Query(`SELECT coalesce(max(epoch), 0) FROM msg_space WHERE id = ?`)

	messageIDSyntax = lazyregexp.New(`^[A-Za-z0-9_-]{16,64}$`)
)

// LookUpEpoch returns the epoch of a space without an access check, or 0 for an unknown space.
func LookUpEpoch(ctx context.Context, database Database, space string) (epoch int64, err error) {
	err = database.View(ctx, func(tx *store.Tx) error { return tx.One(selectEpochOrZero, []any{space}, &epoch) })
	return epoch, err
}

// Sources stores the messages of incoming webhooks and mail.
type Sources struct{ Messages Messages }

// HasMessage reports whether a space of the owner has a message with the ID, even a deleted one.
func (s Sources) HasMessage(ctx context.Context, in wire.SourceMessage) (found bool, err error) {
	err = s.Messages.cfg.view(ctx, in.Owner, in.Space, func(tx *store.Tx, space wire.Space) error {
		stored, err := store.All(tx, findMessage, []any{in.Space, in.ID}, scanMessage)
		if found = len(stored) > 0; found || err != nil {
			return err
		}
		return checkArchived(space)
	})
	return found, err
}

// SendMessage appends the message of a source, which is no member, if its owner could write to the group.
// Repeating its ID changes nothing.
func (s Sources) SendMessage(ctx context.Context, in wire.SourceMessage) error {
	if !kmswire.IsSource(in.Source) || !wire.IsAccount(in.Source) || !messageIDSyntax().MatchString(in.ID) || len(in.Files) > 2*wire.MaxFiles {
		return wire.Errorf(wire.CodeBadRequest, "malformed source or message ID, or too many files")
	}
	return s.Messages.cfg.update(ctx, in.Owner, in.Space, func(t *transaction) error {
		if t.space.Kind != wire.Group || wire.DomainOf(in.Source) != t.space.Domain {
			return wire.Errorf(wire.CodeForbidden, "a source writes only to a group of its organization")
		}
		if stored, err := store.All(t.Tx, findMessage, []any{in.Space, in.ID}, scanMessage); err != nil || len(stored) > 0 {
			return err
		}
		if err := t.checkContent(in.Content, in.Epoch, wire.MaxMessageBytes); err != nil {
			return err
		}
		t.files, t.uploader = in.Files, in.Owner
		t.actor, t.space.Read = in.Source, t.space.Sequence // a source has no read positions to keep
		_, err := t.appendMessage(wire.Message{ID: in.ID, Kind: wire.Text, Content: &in.Content})
		return err
	})
}
