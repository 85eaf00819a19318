package store

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/storage/store"
)

// activeLeaseAge is the age up to which a lease shows that its gateway is running.
const activeLeaseAge = 10 * time.Second

// ErrInUse means that a gateway is running on a shared database.
var ErrInUse = errors.New("sip store: a gateway still uses the database; stop every gateway, wait ten seconds, and repeat the command")

var (
	updateKeyCheck       = Domain.Query(`UPDATE sip_state SET key_check = ?, revision = revision + 1 WHERE id = 1`)
	selectAllCheckpoints = Domain.Query(`SELECT id, body FROM sip_checkpoints`)
	updateCheckpointBody = Domain.Query(`UPDATE sip_checkpoints SET body = ? WHERE id = ?`)
)

func newCipher(key [32]byte) cipher.AEAD {
	block, _ := aes.NewCipher(key[:])              // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block) // the block is AES
	return aead
}

// keyChange moves ciphertexts from any of the previous keys to the next one.
type keyChange struct {
	previous [][32]byte
	next     cipher.AEAD
}

// reencrypt returns nil if no previous key opens the ciphertext.
func (c keyChange) reencrypt(sealed, label []byte) []byte {
	for _, key := range c.previous {
		if text, err := newCipher(key).Open(nil, nil, sealed, label); err == nil {
			return c.next.Seal(nil, nil, text, label)
		}
	}
	return nil
}

// ReplaceKey encrypts the database under cfg.Key in one transaction, and then the spooled CDRs in cfg.Dir.
// It deletes the local copies. The database must have cfg.Key or one of the previous keys, so an
// interrupted call can be repeated. The caller must have locked cfg.Dir.
func ReplaceKey(ctx context.Context, cfg Config, previous ...[32]byte) error {
	database, err := db.Open(ctx, db.Config{Database: cfg.Database, Domains: Domains(), Log: cfg.Log})
	if err != nil {
		return err
	}
	change := keyChange{previous, newCipher(cfg.Key)}
	err = database.Update(ctx, func(tx *db.Tx) error { return change.updateDatabase(tx, db.Remote(cfg.Database)) })
	if err = errors.Join(err, database.Close()); err != nil {
		return err
	}
	if err := change.updateSpool(cfg.Dir); err != nil {
		return err
	}
	_, err = localcopy.Open(cfg.Dir, cfg.Key, 0) // deletes them
	return err
}

func (c keyChange) updateDatabase(tx *db.Tx, shared bool) error {
	var check []byte
	if err := tx.One(selectState, nil, new(int64), &check); err != nil {
		return fmt.Errorf("sip store: read the state, which the gateway creates at its first start: %w", err)
	}
	if _, err := c.next.Open(nil, nil, check, []byte(keyCheckLabel)); err == nil {
		return nil
	}
	if check = c.reencrypt(check, []byte(keyCheckLabel)); check == nil {
		return ErrWrongKey
	}
	leases, err := db.All(tx, selectLeases, []any{""}, scanLease)
	if err != nil {
		return err
	}
	for _, lease := range leases {
		if shared && lease.State != LeaseReleased && time.Since(lease.RenewedAt).Abs() < activeLeaseAge {
			return ErrInUse
		}
	}
	// The new revision makes a gateway that has no current lease check its key before it changes a setting.
	if _, err := tx.Exec(updateKeyCheck, check); err != nil {
		return err
	}
	settings, err := c.updateSettings(tx)
	if err != nil {
		return err
	}
	if err := c.updateCheckpoints(tx); err != nil {
		return err
	}
	if err := c.updateSharedValues(tx, peerPrefix, func(owner string) []byte { return labelPeerMessage(peerPrefix + owner) }); err != nil {
		return err
	}
	return c.updateSharedValues(tx, bindingPrefix, func(name string) []byte {
		_, user, _ := strings.Cut(name, "/")
		return labelBindings(settings, user)
	})
}

// updateSettings fails for a row that was modified outside the gateway, as Open does.
func (c keyChange) updateSettings(tx *db.Tx) (*Snapshot, error) {
	rows, err := readSettingRows(tx)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		row.secret = c.reencrypt(row.secret, row.additionalData())
	}
	settings, err := decodeSettings(c.next, 0, rows)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if _, err := tx.Exec(upsertSetting, row.kind, row.name, row.body, row.secret); err != nil {
			return nil, err
		}
	}
	return settings, nil
}

// updateCheckpoints leaves a damaged row to the gateway that claims it.
func (c keyChange) updateCheckpoints(tx *db.Tx) error {
	stored, err := db.All(tx, selectAllCheckpoints, nil, func(r db.Row) (sealed Checkpoint, err error) {
		err = r.Scan(&sealed.ID, &sealed.Body)
		return sealed, err
	})
	if err != nil {
		return err
	}
	for _, sealed := range stored {
		if body := c.reencrypt(sealed.Body, labelCheckpoint(sealed.ID)); body != nil {
			if _, err := tx.Exec(updateCheckpointBody, body, sealed.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// updateSharedValues deletes a value that it cannot open, such as the bindings of a former password.
func (c keyChange) updateSharedValues(tx *db.Tx, prefix string, label func(name string) []byte) error {
	names, err := sharedstate.ListPermanent(tx, prefix)
	if err != nil {
		return err
	}
	for _, name := range names {
		var sealed []byte
		if _, err := sharedstate.Get(tx, prefix+name, time.Time{}, &sealed); err != nil {
			return err
		}
		if sealed = c.reencrypt(sealed, label(name)); sealed == nil {
			_, err = sharedstate.Delete(tx, prefix+name)
		} else {
			err = sharedstate.Put(tx, prefix+name, sealed, time.Time{})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// updateSpool leaves a file that has the next key already, or is damaged.
func (c keyChange) updateSpool(dataDir string) error {
	spool, err := openSpool(nil, dataDir)
	if err != nil {
		return err
	}
	for _, file := range spool.files {
		sealed, err := atomicfile.Read(file, maxSpooledBytes)
		if sealed = c.reencrypt(sealed, []byte(spoolLabel)); sealed != nil {
			err = atomicfile.Put(file, sealed, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
