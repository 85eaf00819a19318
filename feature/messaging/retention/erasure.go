package retention

import (
	"context"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listContributions = Domain.Query(`SELECT sequence FROM msg_message WHERE space = ? AND sequence > ? AND key_uri <> ''
	AND (sender = ? OR reactions LIKE ? ESCAPE '\' OR reactions_version <> 0 AND EXISTS (SELECT 1 FROM msg_reaction r
		WHERE r.space = msg_message.space AND r.sequence = msg_message.sequence AND r.sender = ? AND r.key_uri <> '')) ORDER BY sequence LIMIT ?`)

// Erasure is the result of erasing an account's content.
type Erasure struct {
	Messages  int64 `json:"messages" doc:"Messages that were deleted."`
	Reactions int64 `json:"reactions" doc:"Messages of other members from which reactions were removed."`
}

// Eraser erases the content of accounts.
type Eraser struct {
	Database spaces.Database
	Spaces   spaces.Spaces
	// ListCopies returns, by space, the messages in which others have copied an account's content.
	// They are deleted whole, because only members could rewrite them. It may be nil.
	ListCopies func(tx *store.Tx, account string) (map[string][]int64, error)
	// Hooks delete what other features store about an account.
	Hooks []func(tx *store.Tx, account string) error
}

// Erase deletes an account's messages and reactions in all spaces, including those that it has
// left. Members lose them at once; a legal hold preserves them until its release. Repeating an
// interrupted call continues it.
func (r *Eraser) Erase(ctx context.Context, account string) (result Erasure, err error) {
	if !wire.IsAccountWithID(account) {
		return result, wire.Errorf(wire.CodeBadRequest, "the account must have the form USER@DOMAIN, with the user ID and not an email address")
	}
	reacted := `%"` + strings.ReplaceAll(account, "_", `\_`) + `"%`
	err = visitSpaces(ctx, r.Database, func(space spaceSummary) error {
		for after := int64(0); ; {
			var sequences []int64
			if err := r.Database.View(ctx, func(tx *store.Tx) (err error) {
				sequences, err = store.All(tx, listContributions, []any{space.id, after, account, reacted, account, batchSize}, scanValue[int64])
				return err
			}); err != nil || len(sequences) == 0 {
				return err
			}
			var batch Erasure
			if err := r.Spaces.Maintain(ctx, space.id, func(e spaces.Editor) (err error) {
				batch, err = eraseBatch(e, account, sequences)
				return err
			}); err != nil {
				return err
			}
			result.Messages += batch.Messages
			result.Reactions += batch.Reactions
			after = sequences[len(sequences)-1]
		}
	})
	if err == nil && r.ListCopies != nil {
		err = r.eraseCopies(ctx, account, &result)
	}
	if err != nil {
		return result, err
	}
	return result, r.Database.Update(ctx, func(tx *store.Tx) error {
		for _, erase := range r.Hooks {
			if err := erase(tx, account); err != nil {
				return err
			}
		}
		return nil
	})
}

func (r *Eraser) eraseCopies(ctx context.Context, account string, result *Erasure) error {
	var copies map[string][]int64
	if err := r.Database.View(ctx, func(tx *store.Tx) (err error) {
		copies, err = r.ListCopies(tx, account)
		return err
	}); err != nil {
		return err
	}
	for space, sequences := range copies {
		for _, sequence := range sequences {
			var deleted bool
			if err := r.Spaces.Maintain(ctx, space, func(e spaces.Editor) error {
				m, err := spaces.ReadMessage(e.Tx(), space, sequence)
				if deleted = err == nil && m.DeletedBy == ""; deleted {
					return e.Delete(m, wire.DeletedByPolicy)
				} else if _, expired := errors.AsType[*wire.Problem](err); expired {
					return nil
				}
				return err
			}); err != nil {
				return err
			}
			if deleted {
				result.Messages++
			}
		}
	}
	return nil
}

func eraseBatch(e spaces.Editor, account string, sequences []int64) (result Erasure, _ error) {
	for _, sequence := range sequences {
		m, err := spaces.ReadMessage(e.Tx(), e.Space().ID, sequence)
		if _, expired := errors.AsType[*wire.Problem](err); expired || m.DeletedBy != "" {
			continue
		}
		var removed bool
		switch {
		case err != nil:
		case m.Sender == account:
			err = e.Delete(m, wire.DeletedByPolicy)
			result.Messages++
		default:
			if removed, err = e.RemoveReactions(m, account); removed {
				result.Reactions++
			}
		}
		if err != nil {
			return result, err
		}
	}
	return result, nil
}
