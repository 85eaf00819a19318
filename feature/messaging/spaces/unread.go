package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const unreadInMain = ` FROM msg_message WHERE space = ? AND thread = 0 AND sequence > ? AND sender <> ? AND kind = 'text' AND deleted_by = '' ORDER BY sequence`

var (
	hasPositions  = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_read WHERE space = ? AND account = ?)`)
	summarizeMain = Domain.Query(`SELECT coalesce(min(sequence), 0), coalesce((SELECT sequence` + unreadInMain + ` DESC LIMIT 1), 0), count(*)
		FROM (SELECT sequence` + unreadInMain + ` LIMIT 100) unread`)
	// CROSS JOIN and "+ 0" keep SQLite from scanning the whole space. The second part needs no filter
	// on the sender, because sending advances the position of the space.
	summarizeThreads = Domain.Query(`SELECT r.thread, min(g.sequence), max(g.sequence), count(*) FROM msg_read r CROSS JOIN msg_message g
		WHERE r.space = ? AND r.account = ? AND r.thread <> 0
		AND g.space = r.space AND g.thread = r.thread AND g.sequence > r.last_read AND g.sender <> r.account AND g.deleted_by = '' GROUP BY r.thread
		UNION ALL SELECT thread + 0, min(sequence), max(sequence), count(*) FROM msg_message WHERE space = ? AND thread <> 0 AND sequence > ? AND deleted_by = ''
		AND thread NOT IN (SELECT thread FROM msg_read WHERE space = ? AND account = ?) GROUP BY thread + 0
		ORDER BY 3 DESC`)
	listUnreadMentions = Domain.Query(`SELECT g.thread, g.sequence FROM msg_message g
		LEFT JOIN msg_read r ON r.space = g.space AND r.account = ? AND r.thread = g.thread
		WHERE g.space = ? AND g.accounts <> '' AND g.sequence >= ? AND g.sequence > coalesce(r.last_read, ?) AND g.kind = 'text' AND g.sender <> ?
		AND replace(replace(' ' || g.accounts || ' ', ?, ''), ' ` + wire.MentionAll + ` ', '') <> ' ' || g.accounts || ' '
		AND NOT EXISTS (SELECT 1 FROM msg_read_mention k WHERE k.space = g.space AND k.sequence = g.sequence AND k.account = ?)
		ORDER BY g.sequence DESC LIMIT ?`)
)

// attachUnread sets space.Unread, except for a bot, which must not learn of filtered messages.
func attachUnread(tx *store.Tx, space *wire.Space, account string) error {
	if wire.IsBot(account) {
		return nil
	}
	unread, _, err := readUnread(tx, *space, account)
	if space.Unread = &unread; len(unread.Mentions) > 0 { // wire.MentionAll in a large space updates no member
		space.Mentioned = max(space.Mentioned, unread.Mentions[0].Sequence)
	}
	return err
}

// readUnread derives the unread state from the messages, so that sending writes nothing per member.
// It also returns the threads beyond wire.MaxUnread.
func readUnread(tx *store.Tx, space wire.Space, account string) (out wire.Unread, omitted []wire.UnreadThread, err error) {
	out = wire.Unread{Threads: []wire.UnreadThread{}, Mentions: []wire.UnreadMention{}}
	threads, err := readUnreadThreads(tx, space, account)
	if err != nil {
		return out, nil, err
	}
	if out.Followed, err = readFollowedThreads(tx, space, account); err != nil {
		return out, nil, err
	}
	first := space.Sequence + 1
	for _, thread := range threads {
		first = min(first, thread.First)
	}
	if space.Mentioned >= first || space.IsLarge() && len(threads) > 0 {
		args := []any{account, space.ID, first, space.Read, account, " " + account + " ", account, wire.MaxUnread}
		mentions, err := store.All(tx, listUnreadMentions, args, func(row store.Row) (m wire.UnreadMention, err error) {
			err = row.Scan(&m.Thread, &m.Sequence)
			return m, err
		})
		if err != nil {
			return out, nil, err
		}
		out.Mentions = append(out.Mentions, mentions...)
	}
	for i, thread := range threads {
		isInThread := func(m wire.UnreadMention) bool { return m.Thread == thread.Thread }
		if i < wire.MaxUnread || thread.Thread == 0 || slices.Contains(out.Followed, thread.Thread) || slices.ContainsFunc(out.Mentions, isInThread) {
			out.Threads = append(out.Threads, thread)
		} else {
			omitted = append(omitted, thread)
		}
	}
	return out, omitted, nil
}

// readUnreadThreads returns the most recently active thread first, and thread 0 last.
func readUnreadThreads(tx *store.Tx, space wire.Space, account string) ([]wire.UnreadThread, error) {
	if space.Read >= space.Sequence {
		var found bool
		if err := tx.One(hasPositions, []any{space.ID, account}, &found); err != nil || !found {
			return nil, err
		}
	}
	args := []any{space.ID, account, space.ID, space.Read, space.ID, account}
	threads, err := store.All(tx, summarizeThreads, args, func(row store.Row) (t wire.UnreadThread, err error) {
		err = row.Scan(&t.Thread, &t.First, &t.Last, &t.Count)
		return t, err
	})
	if err != nil {
		return nil, err
	}
	position, err := readPosition(tx, space, account, 0)
	if err != nil {
		return nil, err
	}
	var main wire.UnreadThread
	err = tx.One(summarizeMain, []any{space.ID, position, account, space.ID, position, account}, &main.First, &main.Last, &main.Count)
	if main.Count > 0 {
		threads = append(threads, main)
	}
	return threads, err
}
