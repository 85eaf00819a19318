package spaces

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	insertFavorite  = Domain.Query(`INSERT INTO msg_favorite (account, space) VALUES (?, ?) ON CONFLICT DO NOTHING`)
	deleteFavorite  = Domain.Query(`DELETE FROM msg_favorite WHERE account = ? AND space = ?`)
	deleteFavorites = Domain.Query(`DELETE FROM msg_favorite WHERE account = ?`)
)

// SetFavorite adds a space to the actor's favorites or removes it, and tells the actor's devices.
func (s Spaces) SetFavorite(ctx context.Context, actor, id string, favorite bool) error {
	query := deleteFavorite
	if favorite {
		query = insertFavorite
	}
	return s.cfg.update(ctx, actor, id, func(t *transaction) error {
		t.notify([]string{actor}, wire.Event{Type: wire.TypeSpace})
		_, err := t.Exec(query, actor, id)
		return err
	})
}

// ForgetFavorites deletes the favorites of an erased account.
func ForgetFavorites(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteFavorites, account)
	return err
}
