package catalog

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getPost    = Domain.Query(`SELECT space, message FROM rec_post WHERE entry = ?`)
	upsertPost = Domain.Query(`INSERT INTO rec_post (entry, space, message) VALUES (?, ?, ?)
		ON CONFLICT (entry) DO UPDATE SET space = excluded.space, message = excluded.message`)
	removePost = Domain.Query(`DELETE FROM rec_post WHERE entry = ?`)
)

// Post names the message of a space that carries the file key of an entry.
type Post struct{ Space, Message string }

// GetEntry returns an entry without checking access, or admin.ErrNotFound.
func GetEntry(tx *store.Tx, id string) (Entry, error) {
	return first(store.All(tx, getEntry, []any{id}, scanEntry))
}

// FindPost returns the post of an entry, and reports whether it has one.
func FindPost(tx *store.Tx, id string) (p Post, found bool, err error) {
	if err = tx.One(getPost, []any{id}, &p.Space, &p.Message); errors.Is(err, store.ErrNone) {
		return p, false, nil
	}
	return p, err == nil, err
}

// PutPost sets or replaces the post of an entry.
func PutPost(tx *store.Tx, id string, p Post) error {
	_, err := tx.Exec(upsertPost, id, p.Space, p.Message)
	return err
}

// RemovePost ends the access through the post of an entry, if it has one.
func RemovePost(tx *store.Tx, id string) error {
	_, err := tx.Exec(removePost, id)
	return err
}

// FindRecordingPost returns the post of a recording, or the zero Post, and the ID by which the
// post names it.
func FindRecordingPost(tx *store.Tx, recording string) (_ Post, id string, _ error) {
	e, err := FindEntry(tx, recording)
	if err == nil {
		post, _, err := FindPost(tx, e.ID)
		return post, e.ID, err
	} else if ignoreMissing(err) != nil {
		return Post{}, "", err
	}
	k, err := GetKeyless(tx, recording)
	return k.Post, k.ID, ignoreMissing(err)
}
