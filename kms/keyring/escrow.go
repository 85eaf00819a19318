package keyring

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

// createEscrowKey creates a resource with one key and no members, which only services with the
// organization's consent can fetch. The recorder gets the key this once, so a repeated request
// creates another; the first then protects nothing.
func createEscrowKey(ctx context.Context, k *Keyring, who wire.Caller) ([]wire.Key, error) {
	var created wire.Key
	err := k.update(ctx, func(tx *store.Tx) error {
		created.Wipe() // of an earlier attempt
		e := k.entry(who, "escrow.create", wire.URI{})
		if who.Domain != k.cfg.Host {
			return refuse(e, forbidden, "a service of another organisation")
		}
		if err := k.consented(tx, who, e); err != nil {
			return err
		}
		r := resourceRow{id: wire.NewID().String()}
		if _, err := tx.Exec(addResource, r.id, k.cfg.Host, k.subject(who.User, who.Domain), store.Micros(k.now()), true); err != nil {
			return err
		}
		row, key, err := k.draw(tx, who, &r)
		defer key.Wipe()
		if err != nil {
			return err
		}
		if created, err = k.describe(row, key); err != nil {
			return err
		}
		e.Object, e.Resource = created.URI.String(), created.Resource.String()
		_, err = k.log.Append(tx, e)
		return err
	})
	if err != nil {
		created.Wipe()
		return nil, k.answer(ctx, err)
	}
	return []wire.Key{created}, nil
}
