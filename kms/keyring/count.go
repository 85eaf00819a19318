package keyring

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CountKeys returns the number of a domain's keys that are not destroyed. It needs no seal key.
func CountKeys(ctx context.Context, s *store.Store, domain string) (n int, err error) {
	err = s.View(ctx, func(tx *store.Tx) error { return tx.One(countKeys, []any{domain}, &n) })
	return n, err
}
