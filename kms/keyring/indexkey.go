package keyring

import (
	"context"
	"crypto/sha256"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The index key is an unbound key, so backups and rotation cover it. Its creator is no user's subject,
// so no other operation releases or binds it. The column bound has the time of its enforcement.
const indexKeyCreator = "index service"

var enforceIndexKey = Domain.Query(`UPDATE kr_key SET bound = ? WHERE id = ?`)

// ReleaseIndexKey returns the key that authenticates the search index, and creates it at the first
// call. Only an Index service with consent may call it. Enforcement cannot be undone.
func (m *Memberships) ReleaseIndexKey(ctx context.Context, caller wire.Caller, enforce bool) (key wire.Key, enforced bool, err error) {
	k := m.ring
	digest := sha256.Sum256([]byte("sotto kms 1 index key " + k.cfg.Host))
	uri := wire.URI{Host: k.cfg.Host, Kind: wire.Keys, ID: wire.ID(digest[:])}
	err = k.update(ctx, func(tx *store.Tx) error {
		key.Wipe() // of an earlier attempt
		e := k.entry(caller, "key.release", uri)
		if caller.Service != string(Index) || caller.Domain != k.cfg.Host {
			return refuse(e, forbidden, "only an index service may fetch the index key")
		}
		if err := k.consented(tx, caller, e); err != nil {
			return err
		}
		row, err := m.ensureIndexKey(tx, uri.ID.String())
		if err != nil {
			return err
		}
		if e.Reason, enforced = "index key", enforce || row.bound != 0; enforce && row.bound == 0 {
			e.Reason = "index key, now enforced"
			if _, err := tx.Exec(enforceIndexKey, store.Micros(k.now()), row.id); err != nil {
				return err
			}
		}
		if key, err = k.open(tx, row); err == nil {
			_, err = k.log.Append(tx, e)
		}
		return err
	})
	if err != nil {
		key.Wipe()
		return wire.Key{}, false, k.answer(ctx, err)
	}
	return key, enforced, nil
}

func (m *Memberships) ensureIndexKey(tx *store.Tx, id string) (row keyRow, err error) {
	k := m.ring
	if found, err := store.All(tx, getKey, []any{id, k.cfg.Host}, scanKey); err != nil {
		return row, err
	} else if len(found) > 0 {
		return found[0], nil
	}
	key := seal.RandomKey()
	defer key.Wipe()
	row = keyRow{id: id, creator: indexKeyCreator, created: store.Micros(k.now())}
	if row.box, err = k.cfg.Barrier.Wrap(tx, k.keyPlace(id), key); err == nil {
		_, err = tx.Exec(addKey, id, k.cfg.Host, row.creator, "", row.created, "", 0, 0, row.box.KEK, row.box.Bytes)
	}
	return row, err
}
