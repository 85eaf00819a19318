package whiteboards

import (
	"embed"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package. Its queries also read those of spaces.Domain.
var Domain = store.NewDomain("messaging_whiteboards", migrations)

const (
	maxBoardBytes = 16 << 20
	entryOverhead = 512 // bounds the number of small entries
	pageBytes     = 512 << 10

	inBoard = ` WHERE space = ? AND sequence = ?`
	inPage  = inBoard + ` AND written > ? AND (replaced = 0 OR ?) ORDER BY written LIMIT ?`
)

var (
	insertBoard = Domain.Query(`INSERT INTO msg_board (space, sequence, latest, bytes) VALUES (?, ?, 0, 0) ON CONFLICT DO NOTHING`)
	getBoard    = Domain.Query(`SELECT latest, bytes FROM msg_board` + inBoard)
	updateBoard = Domain.Query(`UPDATE msg_board SET latest = ?, bytes = ?` + inBoard)
	insertEntry = Domain.Query(`INSERT INTO msg_board_entry (space, sequence, written, id, element, creator, sender, replaced, bytes, key_uri, content)
		VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?)`)
	listStates  = Domain.Query(`SELECT written, id, creator, bytes FROM msg_board_entry` + inBoard + ` AND element = ? AND replaced = 0`)
	deleteEntry = Domain.Query(`DELETE FROM msg_board_entry` + inBoard + ` AND written = ?`)
	hideEntry   = Domain.Query(`UPDATE msg_board_entry SET replaced = 1` + inBoard + ` AND written = ?`)
	listEntries = Domain.Query(`SELECT written, id, element, sender, key_uri, content FROM msg_board_entry` + inPage)
	listSizes   = Domain.Query(`SELECT bytes FROM msg_board_entry` + inPage)
	putViewer   = Domain.Query(`INSERT INTO msg_board_viewer (space, sequence, account, expires) VALUES (?, ?, ?, ?)
		ON CONFLICT (space, sequence, account) DO UPDATE SET expires = excluded.expires`)
	listViewers = Domain.Query(`SELECT v.account FROM msg_board_viewer v JOIN msg_member m ON m.space = v.space AND m.account = v.account
		WHERE v.space = ? AND v.sequence = ? AND v.expires > ? ORDER BY v.account`)
)

func scanValue[T any](row store.Row) (value T, err error) {
	err = row.Scan(&value)
	return value, err
}

// Cursor is a position in a whiteboard.
type Cursor struct {
	Board
	After int64
}

func readPage(tx *store.Tx, c Cursor, withReplaced bool) (wire.WhiteboardPage, error) {
	page, total := wire.WhiteboardPage{Entries: []wire.WhiteboardEntry{}, Position: c.After}, 0
	sizes, err := store.All(tx, listSizes, []any{c.Space, c.Sequence, c.After, withReplaced, pageBytes / entryOverhead}, scanValue[int])
	if err != nil || len(sizes) == 0 {
		return page, err
	}
	count := 0
	for ; count < len(sizes) && total < pageBytes; count++ {
		total += sizes[count]
	}
	page.More = total >= pageBytes
	page.Entries, err = store.All(tx, listEntries, []any{c.Space, c.Sequence, c.After, withReplaced, count}, func(row store.Row) (e wire.WhiteboardEntry, err error) {
		err = row.Scan(&page.Position, &e.ID, &e.Element, &e.Sender, &e.Content.Key, &e.Content.Data)
		return e, err
	})
	return page, err
}

// appender writes to one whiteboard in one transaction.
type appender struct {
	Board
	tx            *store.Tx
	sender        string
	remove        store.Query
	latest, bytes int64
}

func appendEntries(tx *store.Tx, space wire.Space, b Board, sender string, entries []wire.WhiteboardEntry) error {
	a := appender{Board: b, tx: tx, sender: sender, remove: deleteEntry}
	if held, err := retention.IsHeld(tx, space); err != nil {
		return err
	} else if held {
		a.remove = hideEntry
	}
	if _, err := tx.Exec(insertBoard, b.Space, b.Sequence); err != nil {
		return err
	}
	if err := tx.One(getBoard, []any{b.Space, b.Sequence}, &a.latest, &a.bytes); err != nil {
		return err
	}
	a.latest = max(a.latest, store.Micros(time.Now())) // so that a restored database reuses no position
	for _, e := range entries {
		if err := a.appendEntry(e); err != nil {
			return err
		}
	}
	if a.bytes > maxBoardBytes {
		return wire.Errorf(wire.CodeTooLarge, "the whiteboard is full: it holds %d MiB", maxBoardBytes>>20)
	}
	_, err := tx.Exec(updateBoard, a.latest, a.bytes, b.Space, b.Sequence)
	return err
}

func (a *appender) appendEntry(e wire.WhiteboardEntry) error {
	type state struct {
		position, bytes int64
		id, creator     string
	}
	states, err := store.All(a.tx, listStates, []any{a.Space, a.Sequence, e.Element}, func(row store.Row) (s state, err error) {
		err = row.Scan(&s.position, &s.id, &s.creator, &s.bytes)
		return s, err
	})
	if err != nil || slices.ContainsFunc(states, func(s state) bool { return s.id == e.ID }) {
		return err
	}
	creator := a.sender
	for _, s := range states {
		if creator = s.creator; slices.Contains(e.Replaces, s.id) {
			if _, err := a.tx.Exec(a.remove, a.Space, a.Sequence, s.position); err != nil {
				return err
			}
			a.bytes -= s.bytes
		}
	}
	bytes := int64(entryOverhead + len(e.Content.Data))
	a.latest, a.bytes = a.latest+1, a.bytes+bytes
	_, err = a.tx.Exec(insertEntry, a.Space, a.Sequence, a.latest, e.ID, e.Element, creator, a.sender, bytes, e.Content.Key, e.Content.Data)
	return err
}
