package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Other features attach their objects, such as calls and recordings, to messages.

var checkReader = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_space s
	JOIN msg_member m ON m.space = s.id JOIN msg_message g ON g.space = s.id
	WHERE s.id = ? AND g.id = ? AND g.deleted_by = '' AND m.account = ? || s.domain)`)

// TranscriptPrefix begins the ID of a reply that copies the transcript of a recording, and is deleted
// with the recording's message. The recording's ID, an underscore and a number from 0 follow it.
const TranscriptPrefix = "transcript_"

var listPrefixedReplies = Domain.Query(selectMessages + `thread = ? AND substr(id, 1, CAST(? AS INTEGER)) = ? ORDER BY sequence`)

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

func (e Editor) deleteTranscript(thread int64) error {
	parts, err := store.All(e.t.Tx, listPrefixedReplies, []any{e.t.space.ID, thread, len(TranscriptPrefix), TranscriptPrefix}, scanMessage)
	for i := 0; i < len(parts) && err == nil; i++ {
		err = e.Delete(parts[i], wire.DeletedByPolicy)
	}
	return err
}
