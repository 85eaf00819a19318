package spaces

import (
	"context"

	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The row of a deleted space stays, so that its ID is not registered again and that feeds see the expiry.
var deleteSpace = []store.Query{
	Domain.Query(`UPDATE msg_space SET deleted = TRUE, archived = TRUE, pair = NULL, title_sender = '', title_key = '', title = NULL,
		pinned = '[]', creator = '', incumbency = '' WHERE id = ?`),
	Domain.Query(`DELETE FROM msg_member WHERE space = ?`),
	Domain.Query(`DELETE FROM msg_leaver WHERE space = ?`),
	Domain.Query(`DELETE FROM msg_departure WHERE space = ?`),
	Domain.Query(`DELETE FROM msg_favorite WHERE space = ?`),
	Domain.Query(`DELETE FROM msg_read WHERE space = ?`),
	Domain.Query(`DELETE FROM msg_expired_change WHERE space = ?`),
	deleteListing,
}

// Delete calls expireBatch, each time in a new transaction, until all messages of a space have expired.
// The last transaction also removes the members and the title.
func (a Administration) Delete(ctx context.Context, id string, expireBatch func(Editor) error) (err error) {
	for done := false; !done && err == nil; {
		err = a.Spaces.Maintain(ctx, id, func(e Editor) error {
			err := expireBatch(e)
			if done = e.t.space.Expired >= e.t.space.Sequence; err != nil || !done {
				return err
			}
			members, err := deleteRows(e.Tx(), id)
			if err != nil {
				return err
			}
			return e.startEpoch(members...)
		})
	}
	return err
}

// deleteRows returns the former members.
func deleteRows(tx *store.Tx, space string) ([]string, error) {
	members, err := readAccounts(tx, space)
	if err != nil {
		return nil, err
	}
	for _, query := range deleteSpace {
		if _, err := tx.Exec(query, space); err != nil {
			return nil, err
		}
	}
	return members, GroupTable.SaveLink(tx, groupsync.Link{Space: space})
}
