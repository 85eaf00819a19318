package servicesettings

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The key of a service's settings is an unbound key of the keyring, so every version of the KMS rewraps
// it in a rotation. Its creator is no user's subject, so no operation releases or binds it.
var (
	selectKey = keyring.Domain.Query(`SELECT kek, wrapped FROM kr_key WHERE id = ?`)
	upsertKey = keyring.Domain.Query(`INSERT INTO kr_key (id, org, creator, client, created, resource, bound, place, kek, wrapped)
		VALUES (?, ?, 'service settings', '', ?, '', 0, 0, ?, ?)
		ON CONFLICT (id) DO UPDATE SET created = excluded.created, kek = excluded.kek, wrapped = excluded.wrapped`)
)

func (r Registry) locateKey(service string) seal.Place {
	digest := sha256.Sum256([]byte("sotto kms 1 settings key " + r.Host + " " + service))
	return seal.Place{Org: r.Host, Kind: "key", ID: wire.ID(digest[:]).String()}
}

// replaceKey makes the service's earlier rows undecryptable.
func (r Registry) replaceKey(tx *store.Tx, service string) (cipher.AEAD, error) {
	key, place := seal.RandomKey(), r.locateKey(service)
	defer key.Wipe()
	box, err := r.Barrier.Wrap(tx, place, key)
	if err != nil {
		return nil, err
	}
	if _, err := tx.Exec(upsertKey, place.ID, r.Host, store.Micros(time.Now()), box.KEK, box.Bytes); err != nil {
		return nil, err
	}
	return newAEAD(key)
}

func (r Registry) loadKey(tx *store.Tx, service string) (cipher.AEAD, error) {
	place, box := r.locateKey(service), seal.Box{}
	if err := tx.One(selectKey, []any{place.ID}, &box.KEK, &box.Bytes); errors.Is(err, store.ErrNone) {
		return nil, seal.ErrDamaged
	} else if err != nil {
		return nil, err
	}
	key, err := r.Barrier.Unwrap(tx, place, box)
	if err != nil {
		return nil, err
	}
	defer key.Wipe()
	return newAEAD(key)
}

func newAEAD(key seal.Key) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key.Expose())
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// formatAssociatedData covers the officers, so that an edit of the database cannot approve a request.
func (e *Entry) formatAssociatedData() []byte {
	return fmt.Appendf(nil, "sotto kms 1 settings\x00%s\x00%s\x00%s", e.ID, e.Asked, e.Agreed)
}

func (e *Entry) encryptValues(aead cipher.AEAD) (string, error) {
	plaintext, err := json.Marshal(e.Values)
	return base64.StdEncoding.EncodeToString(aead.Seal(nil, nil, plaintext, e.formatAssociatedData())), err
}

func (e *Entry) decryptValues(aead cipher.AEAD, stored string) error {
	data, err := base64.StdEncoding.DecodeString(stored)
	if err == nil {
		data, err = aead.Open(nil, nil, data, e.formatAssociatedData())
	}
	if err != nil {
		return seal.ErrDamaged
	}
	return json.Unmarshal(data, &e.Values)
}
