package catalog

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getKeyless = Domain.Query(`SELECT d.recording, d.owner, d.room, coalesce(k.title, ''), coalesce(k.space, ''), coalesce(k.message, '')
		FROM rec_directory d LEFT JOIN rec_keyless k ON k.recording = d.recording
		WHERE d.id = ? AND d.deleted = 0 AND d.owner <> '' AND NOT EXISTS (SELECT 1 FROM rec_entry e WHERE e.recording = d.recording)`)
	listSharedRooms   = Domain.Query(`SELECT DISTINCT d.room FROM rec_share s JOIN rec_directory d ON d.recording = s.entry WHERE s.account = ? AND d.deleted = 0`)
	getTitle          = Domain.Query(`SELECT title FROM rec_keyless WHERE recording = ?`)
	upsertTitle       = Domain.Query(`INSERT INTO rec_keyless (recording, title) VALUES (?, ?) ON CONFLICT (recording) DO UPDATE SET title = excluded.title`)
	upsertKeylessPost = Domain.Query(`INSERT INTO rec_keyless (recording, space, message) VALUES (?, ?, ?)
		ON CONFLICT (recording) DO UPDATE SET space = excluded.space, message = excluded.message`)
	removeKeyless = Domain.Query(`DELETE FROM rec_keyless WHERE recording = ?`)
)

// Keyless is a recording that has an owner but no file key, and so no Entry. AddShare and
// RemoveShare take its ID.
type Keyless struct {
	ID, Owner, Room, Title string
	Post                   Post // zero: none
	SharedWith             []string
}

// GetKeyless returns the recording that has a part with this ID, or admin.ErrNotFound. It does not
// check access.
func GetKeyless(tx *store.Tx, part string) (Keyless, error) {
	k, err := first(store.All(tx, getKeyless, []any{part}, func(row store.Row) (k Keyless, err error) {
		err = row.Scan(&k.ID, &k.Owner, &k.Room, &k.Title, &k.Post.Space, &k.Post.Message)
		return k, err
	}))
	if err == nil {
		k.SharedWith, err = ListShares(tx, k.ID)
	}
	return k, err
}

// IsAccessible reports whether an account owns the recording or has a share of it.
func (k Keyless) IsAccessible(account string) bool {
	return account != "" && (k.Owner == account || slices.Contains(k.SharedWith, account))
}

// ListSharedRooms returns the rooms of the keyless recordings that are shared with an account.
func ListSharedRooms(tx *store.Tx, account string) ([]string, error) {
	return store.All(tx, listSharedRooms, []any{account}, scanValue[string])
}

// FindKeylessTitle returns the plaintext title of a recording, or "".
func FindKeylessTitle(tx *store.Tx, id string) (string, error) {
	title, err := first(store.All(tx, getTitle, []any{id}, scanValue[string]))
	return title, ignoreMissing(err)
}

// SetKeylessTitle stores a title in plaintext.
func SetKeylessTitle(tx *store.Tx, id, title string) error {
	_, err := tx.Exec(upsertTitle, id, title)
	return err
}

// SetKeylessPost replaces the post of a keyless recording. The zero Post removes it.
func SetKeylessPost(tx *store.Tx, id string, p Post) error {
	_, err := tx.Exec(upsertKeylessPost, id, p.Space, p.Message)
	return err
}
