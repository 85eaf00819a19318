package keyring

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

// It includes resources that await deletion, because that can be cancelled.
var listKeyedResources = Domain.Query(`SELECT id, bound FROM kr_resource
	WHERE org = ? AND id > ? AND state <> 'destroyed' AND current <> '' ORDER BY id LIMIT 100`)

// RotateAllResources replaces the current key of every resource, and returns their number. It commits
// page by page, so that key releases continue. After an error, call it again.
func (k *Keyring) RotateAllResources(ctx context.Context, officer string) (rotated int, err error) {
	caller := wire.Caller{User: officer, Domain: k.cfg.Host}
	for after := ""; ; {
		var page []resourceRow
		err := k.update(ctx, func(tx *store.Tx) (err error) {
			page, err = store.All(tx, listKeyedResources, []any{k.cfg.Host, after}, func(row store.Row) (r resourceRow, err error) {
				err = row.Scan(&r.id, &r.bound)
				return r, err
			})
			for i := 0; err == nil && i < len(page); i++ {
				err = k.renew(tx, caller, &page[i])
			}
			return err
		})
		if err != nil || len(page) == 0 {
			return rotated, explainRotationError(err)
		}
		rotated, after = rotated+len(page), page[len(page)-1].id
	}
}
