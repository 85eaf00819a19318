package whiteboards

import (
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Procedures of the content link, for eDiscovery.
const (
	// ListCards returns the sequence numbers of a space's messages that have a whiteboard.
	ListCards contentlink.Procedure[string, []int64] = "whiteboards/cards"
	// ReadRetained returns entries, including those that only a legal hold keeps.
	ReadRetained contentlink.Procedure[Cursor, wire.WhiteboardPage] = "whiteboards/entries"
)

// hasDeletedCard matches a whiteboard that a legal hold, or a node before 0.6.0, has left behind.
const hasDeletedCard = `(SELECT m.deleted_by FROM msg_message m WHERE m.space = msg_board.space AND m.sequence = msg_board.sequence) <> ''`

var (
	listCards       = Domain.Query(`SELECT sequence FROM msg_board WHERE space = ?`)
	deleteBoard     = Domain.Query(`DELETE FROM msg_board` + inBoard)
	subtractCreated = Domain.Query(`UPDATE msg_board SET bytes = msg_board.bytes - e.total
		FROM (SELECT space, sequence, sum(bytes) AS total FROM msg_board_entry WHERE replaced = 0 AND creator = ? GROUP BY space, sequence) AS e
		WHERE e.space = msg_board.space AND e.sequence = msg_board.sequence`)
	hideCreated    = Domain.Query(`UPDATE msg_board_entry SET replaced = 1 WHERE replaced = 0 AND creator = ?`)
	deleteViewer   = Domain.Query(`DELETE FROM msg_board_viewer WHERE account = ?`)
	expireViewers  = Domain.Query(`DELETE FROM msg_board_viewer WHERE expires < ?`)
	listPreserving = Domain.Query(`SELECT id, domain FROM msg_space WHERE id IN (SELECT space FROM msg_board_entry WHERE replaced = 1
		UNION SELECT space FROM msg_board WHERE ` + hasDeletedCard + `)`)
	deleteOrphans  = Domain.Query(`DELETE FROM msg_board WHERE space = ? AND ` + hasDeletedCard)
	deleteReplaced = Domain.Query(`DELETE FROM msg_board_entry WHERE replaced = 1 AND space = ?`)
)

// RegisterLink serves the procedures, also while whiteboards are turned off.
func (s *Service) RegisterLink(router *contentlink.Router) {
	ListCards.Handle(router, contentlink.View(s.Database, func(tx *store.Tx, space string) ([]int64, error) {
		return store.All(tx, listCards, []any{space}, scanValue[int64])
	}))
	ReadRetained.Handle(router, contentlink.View(s.Database, func(tx *store.Tx, c Cursor) (wire.WhiteboardPage, error) {
		return readPage(tx, c, true)
	}))
}

// Remove deletes the whiteboards of deleted or expired messages. It is a retention.Remover.
func Remove(tx *store.Tx, space string, sequences ...int64) error {
	for _, sequence := range sequences {
		if _, err := tx.Exec(deleteBoard, space, sequence); err != nil {
			return err
		}
	}
	return nil
}

// Forget erases the elements that an account has created, whoever changed them last.
func Forget(tx *store.Tx, account string) error {
	for _, query := range []store.Query{subtractCreated, hideCreated, deleteViewer} {
		if _, err := tx.Exec(query, account); err != nil {
			return err
		}
	}
	return Expire(tx, time.Now())
}

// Expire deletes ended subscriptions and, unless a legal hold covers them, replaced entries and the
// whiteboards of deleted cards.
func Expire(tx *store.Tx, now time.Time) error {
	preserving, err := store.All(tx, listPreserving, nil, func(row store.Row) (space wire.Space, err error) {
		err = row.Scan(&space.ID, &space.Domain)
		return space, err
	})
	if err != nil {
		return err
	}
	for _, space := range preserving {
		held, err := retention.IsHeld(tx, space)
		for _, query := range []store.Query{deleteReplaced, deleteOrphans} {
			if err == nil && !held {
				_, err = tx.Exec(query, space.ID)
			}
		}
		if err != nil {
			return err
		}
	}
	_, err = tx.Exec(expireViewers, store.Micros(now))
	return err
}
