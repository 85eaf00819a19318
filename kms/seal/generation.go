package seal

import (
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Generation is which of its kind a wrapping key is, and since when.
type Generation struct {
	Version int64     `json:"version"` // from 1; 0: there is none yet
	Made    time.Time `json:"made"`
	Keeper  string    `json:"keeper,omitempty"` // what opens it, of a root key
}

var (
	rootGeneration = Domain.Query(`SELECT version, at, keeper FROM seal_root ORDER BY version DESC LIMIT 1`)
	kekGeneration  = Domain.Query(`SELECT version, at FROM seal_kek WHERE org = ? ORDER BY version DESC LIMIT 1`)
)

// Generations returns the newest root key and the newest KEK of an organisation.
func Generations(tx *store.Tx, org string) (root, kek Generation, err error) {
	var made int64
	switch err := tx.One(rootGeneration, nil, &root.Version, &made, &root.Keeper); {
	case err == nil:
		root.Made = store.Time(made)
	case !errors.Is(err, store.ErrNone):
		return root, kek, err
	}
	switch err := tx.One(kekGeneration, []any{org}, &kek.Version, &made); {
	case err == nil:
		kek.Made = store.Time(made)
	case !errors.Is(err, store.ErrNone):
		return root, kek, err
	}
	return root, kek, nil
}
