package spaces

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A member has one read position for the space, which never moves backwards and gives the read
// receipts. It applies to each thread that has no position of its own in msg_read.

const ofFormerMembers = ` WHERE space = ? AND account NOT IN (SELECT account FROM msg_member WHERE space = ? UNION SELECT account FROM msg_leaver WHERE space = ?)`

var (
	getPosition = Domain.Query(`SELECT last_read FROM msg_read WHERE space = ? AND account = ? AND thread = ?`)
	setPosition = Domain.Query(`INSERT INTO msg_read (space, account, thread, last_read) VALUES (?, ?, ?, ?)
		ON CONFLICT (space, account, thread) DO UPDATE SET last_read = excluded.last_read`)
	// "+ 0" keeps SQLite from scanning the whole space in the order of its threads.
	keepPositions = Domain.Query(`INSERT INTO msg_read (space, account, thread, last_read)
		SELECT DISTINCT m.space, m.account, g.thread + 0, m.last_read FROM msg_member m CROSS JOIN msg_message g
		WHERE m.space = ? AND m.account = ? AND g.space = m.space AND g.sequence > m.last_read AND g.sequence <= ? ON CONFLICT DO NOTHING`)
	advancePositions         = Domain.Query(`UPDATE msg_read SET last_read = ? WHERE space = ? AND account = ? AND last_read < ?`)
	deletePosition           = Domain.Query(`DELETE FROM msg_read WHERE space = ? AND account = ? AND thread = ?`)
	deleteRedundantPositions = Domain.Query(`DELETE FROM msg_read WHERE space = ? AND account = ? AND last_read <= ? AND NOT EXISTS (
		SELECT 1 FROM msg_message g WHERE g.space = msg_read.space AND g.thread = msg_read.thread
		AND g.sequence > msg_read.last_read AND g.sequence <= ? AND g.sender <> msg_read.account AND g.deleted_by = '')`)
	deleteExpiredPositions = Domain.Query(`DELETE FROM msg_read WHERE space = ? AND thread <> 0 AND NOT EXISTS (
		SELECT 1 FROM msg_message g WHERE g.space = msg_read.space AND g.sequence = msg_read.thread)`)
	deleteFormerPositions = Domain.Query(`DELETE FROM msg_read` + ofFormerMembers)

	insertReadMention  = Domain.Query(`INSERT INTO msg_read_mention (space, account, sequence) VALUES (?, ?, ?)`)
	deleteReadMentions = Domain.Query(`DELETE FROM msg_read_mention WHERE space = ? AND account = ? AND sequence > ? AND sequence <= ? AND EXISTS (
		SELECT 1 FROM msg_message g WHERE g.space = msg_read_mention.space AND g.sequence = msg_read_mention.sequence AND g.thread = ?)`)
	deleteFormerMentions = Domain.Query(`DELETE FROM msg_read_mention` + ofFormerMembers)
)

// maxReceiptMembers is the size above which read events go to the reader's own devices only: their
// number grows with the square of the members.
const maxReceiptMembers = 50

func readPosition(tx *store.Tx, space wire.Space, account string, thread int64) (position int64, err error) {
	if err = tx.One(getPosition, []any{space.ID, account, thread}, &position); errors.Is(err, store.ErrNone) {
		return space.Read, nil
	}
	return max(position, space.Expired), err
}

// MarkThread changes the actor's read state in one thread, and in no other.
func (s Spaces) MarkThread(ctx context.Context, actor, id string, in wire.ReadMark) error {
	switch {
	case wire.IsBot(actor):
		return wire.Errorf(wire.CodeForbidden, "a bot has one read position for a space")
	case in.Unread > 0 && (in.Read > 0 || len(in.Mentions) > 0):
		return wire.Errorf(wire.CodeBadRequest, "unread cannot be combined with read or mentions")
	}
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		w, before := readWriter{t.Tx, &t.space, actor}, t.space.Read
		if err := w.moveThread(in); err != nil {
			return err
		}
		if err := t.changeFollowing(in); err != nil {
			return err
		}
		unread, omitted, err := readUnread(t.Tx, t.space, actor)
		if err != nil {
			return err
		}
		if err := w.markMentions(unread.Mentions, in.Mentions); err != nil {
			return err
		}
		if len(unread.Threads) == 0 {
			err = w.advanceSpace(t.space.Sequence)
		} else if len(unread.Mentions) < wire.MaxUnread { // otherwise an omitted thread may have one
			err = w.forgetThreads(omitted)
		}
		if err != nil {
			return err
		}
		return t.finishReadChange(before)
	})
}

// readWriter changes the read state of one member.
type readWriter struct {
	tx      *store.Tx
	space   *wire.Space
	account string
}

func (w readWriter) moveThread(in wire.ReadMark) error {
	if in.Thread != 0 {
		if _, err := ReadMessage(w.tx, w.space.ID, in.Thread); err != nil {
			return err
		}
	}
	before, err := readPosition(w.tx, *w.space, w.account, in.Thread)
	if err != nil {
		return err
	}
	position := max(before, min(in.Read, w.space.Sequence))
	after, through := before, position // the range whose mentions follow the position again
	if in.Unread > 0 {
		position, after, through = min(before, in.Unread-1), in.Unread-1, w.space.Sequence
	}
	if _, err := w.tx.Exec(deleteReadMentions, w.space.ID, w.account, after, through, in.Thread); err != nil {
		return err
	}
	if _, err := w.tx.Exec(setPosition, w.space.ID, w.account, in.Thread, position); err != nil || in.Thread != 0 {
		return err
	}
	return w.advanceSpace(position)
}

func (w readWriter) markMentions(unread []wire.UnreadMention, read []int64) error {
	for _, m := range unread {
		if slices.Contains(read, m.Sequence) {
			if _, err := w.tx.Exec(insertReadMention, w.space.ID, w.account, m.Sequence); err != nil {
				return err
			}
		}
	}
	return nil
}

// forgetThreads bounds the rows of a member who never opens threads.
func (w readWriter) forgetThreads(threads []wire.UnreadThread) error {
	for _, thread := range threads {
		if thread.Last <= w.space.Read {
			if _, err := w.tx.Exec(deletePosition, w.space.ID, w.account, thread.Thread); err != nil {
				return err
			}
		}
	}
	return nil
}

// advanceSpace advances the position of the space. The messages that it passes stay unread.
func (w readWriter) advanceSpace(position int64) error {
	if position <= w.space.Read {
		return nil
	}
	if _, err := w.tx.Exec(keepPositions, w.space.ID, w.account, position); err != nil {
		return err
	}
	w.space.Read = position
	_, err := w.tx.Exec(setRead, position, w.space.ID, w.account)
	return err
}

// markSpace marks all threads as read up to a sequence number.
func (w readWriter) markSpace(position int64) (changed bool, err error) {
	position = min(position, w.space.Sequence)
	if moved, err := w.tx.Exec(advancePositions, position, w.space.ID, w.account, position); err != nil || position <= w.space.Read {
		return moved > 0, err
	}
	w.space.Read = position
	_, err = w.tx.Exec(setRead, position, w.space.ID, w.account)
	return true, err
}

// finishReadChange deletes the positions that no longer differ from that of the space. It tells the
// actor's devices, and the other members if the position of the space has moved.
func (t *transaction) finishReadChange(before int64) error {
	if _, err := t.Exec(deleteRedundantPositions, t.space.ID, t.actor, t.space.Read, t.space.Read); err != nil {
		return err
	}
	event := wire.Event{Type: wire.TypeRead, Account: t.actor, Sequence: t.space.Read}
	if t.space.Read == before || t.space.Members > maxReceiptMembers {
		t.notify([]string{t.actor}, event)
		return nil
	}
	return t.broadcast(event)
}

// deleteFormerReads deletes the read state of the accounts that have left a space for good.
func deleteFormerReads(tx *store.Tx, space string) error {
	if _, err := tx.Exec(deleteFormerPositions, space, space, space); err != nil {
		return err
	}
	if _, err := tx.Exec(deleteFormerFollows, space, space, space); err != nil {
		return err
	}
	_, err := tx.Exec(deleteFormerMentions, space, space, space)
	return err
}
