package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/store"
)

// Other features attach their objects, such as calls and recordings, to messages.

var checkReader = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_space s
	JOIN msg_member m ON m.space = s.id JOIN msg_message g ON g.space = s.id
	WHERE s.id = ? AND g.id = ? AND g.deleted_by = '' AND m.account = ? || s.domain)`)

// WithObserver returns Messages whose changes first pass one more observer.
func (s Messages) WithObserver(observe func(*store.Tx, Change) error) Messages {
	cfg := *s.cfg
	cfg.Observers = slices.Insert(slices.Clone(cfg.Observers), 0, observe)
	return Messages{&cfg}
}

// CanUserRead reports whether a user ID of a space's organization is a member, and the space has a
// message with this ID that is not deleted.
func CanUserRead(tx *store.Tx, user, space, message string) (can bool, err error) {
	err = tx.One(checkReader, []any{space, message, user + "@"}, &can)
	return can, err
}
