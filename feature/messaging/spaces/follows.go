package spaces

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A member of a group follows the threads that they have started, answered or chosen. Both members
// of a direct space follow all its threads, without rows.

var (
	insertFollow = Domain.Query(`INSERT INTO msg_follow (space, account, thread)
		SELECT m.space, m.account, g.sequence FROM msg_member m CROSS JOIN msg_message g
		WHERE m.space = ? AND m.account = ? AND g.space = m.space AND g.sequence = ? ON CONFLICT DO NOTHING`)
	deleteFollow        = Domain.Query(`DELETE FROM msg_follow WHERE space = ? AND account = ? AND thread = ?`)
	deleteFormerFollows = Domain.Query(`DELETE FROM msg_follow` + ofFormerMembers)
	// Each reply raises the version of the thread's first message.
	listFollowedThreads = Domain.Query(`SELECT f.thread FROM msg_follow f CROSS JOIN msg_message g
		WHERE f.space = ? AND f.account = ? AND g.space = f.space AND g.sequence = f.thread ORDER BY g.version DESC LIMIT ?`)
	listThreadFollowers = Domain.Query(`SELECT account FROM msg_follow WHERE space = ? AND thread = ?
		UNION ALL SELECT m.account FROM msg_space s CROSS JOIN msg_member m WHERE s.id = ? AND s.pair IS NOT NULL AND m.space = s.id`)
)

// followThread ignores an account that is not a member, such as a webhook.
func (t *transaction) followThread(account string, thread int64) error {
	if t.space.Kind == wire.Direct || wire.IsBot(account) {
		return nil
	}
	_, err := t.Exec(insertFollow, t.space.ID, account, thread)
	return err
}

// followOnReply adds the thread's author only at the first reply, so that they can stop following.
func (t *transaction) followOnReply(root wire.Message) error {
	if err := t.followThread(t.actor, root.Sequence); err != nil || root.Replies > 0 {
		return err
	}
	return t.followThread(root.Sender, root.Sequence)
}

// changeFollowing also follows a thread that is marked as unread, which no badge would count otherwise.
func (t *transaction) changeFollowing(in wire.ReadMark) error {
	if in.Follow == nil {
		if in.Unread == 0 || in.Thread == 0 {
			return nil
		}
		return t.followThread(t.actor, in.Thread)
	}
	if in.Thread == 0 || t.space.Kind == wire.Direct {
		return wire.Errorf(wire.CodeBadRequest, "follow applies only to a thread of a group")
	}
	if *in.Follow {
		return t.followThread(t.actor, in.Thread)
	}
	_, err := t.Exec(deleteFollow, t.space.ID, t.actor, in.Thread)
	return err
}

// readFollowedThreads returns nil only for a direct space.
func readFollowedThreads(tx *store.Tx, space wire.Space, account string) ([]int64, error) {
	if space.Kind == wire.Direct {
		return nil, nil
	}
	threads, err := store.All(tx, listFollowedThreads, []any{space.ID, account, wire.MaxUnread}, func(row store.Row) (thread int64, err error) {
		err = row.Scan(&thread)
		return thread, err
	})
	return append([]int64{}, threads...), err
}

// ReadThreadFollowers returns the accounts that follow a thread.
func ReadThreadFollowers(tx *store.Tx, space string, thread int64) ([]string, error) {
	return store.All(tx, listThreadFollowers, []any{space, thread, space}, func(row store.Row) (account string, err error) {
		err = row.Scan(&account)
		return account, err
	})
}
