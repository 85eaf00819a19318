package catalog

import (
	"encoding/json"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/storage/retention"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// States of an Entry.
const (
	StateRecording = "recording"
	StatePreparing = "preparing"
	StateReady     = "ready"
	StateFailed    = "failed"
)

const (
	// MaxEntries bounds the entries that one account owns.
	MaxEntries = 10_000
	// MaxShares bounds the accounts with which one entry is shared.
	MaxShares = 200

	maxUnattached = 100 // per account and hour
	// unattachedLife exceeds the jump of the clock that the retention time follows at once.
	unattachedLife   = retention.Tolerance + time.Hour
	maxConnectorKeys = 16
)

// Entry is a recording that has a file key.
type Entry struct {
	ID, Owner, Room string
	Created         time.Time
	KeyURI, Sealed  string
	Author          string // the account that encrypted Sealed; empty: the owner
	Recording       string // empty until it has started
	State, Reason   string
	Notes           []string
	Duration        time.Duration
	Video           string // ID of the directory
	Bytes           int64  // of the video
	Parts           int    // number of parts that the last rendering had
	Pending         bool   // it is to be rendered
}

const (
	selectEntries = `SELECT id, owner, room, created, key_uri, sealed, recording, state, reason, notes, duration, video, bytes, parts, due, author FROM rec_entry WHERE `
	isSharedWith  = `id IN (SELECT entry FROM rec_share WHERE account = ?)`
)

var (
	getEntry      = Domain.Query(selectEntries + `id = ?`)
	getAccessible = Domain.Query(selectEntries + `id = ? AND recording <> '' AND (owner = ? OR ` + isSharedWith + `)`)
	findEntry     = Domain.Query(selectEntries + `recording = ?`)
	listEntries   = Domain.Query(selectEntries + `recording <> '' AND (owner = ? OR ` + isSharedWith + `) AND (? = '' OR room = ?) ORDER BY created DESC, id LIMIT ?`)
	countEntries  = Domain.Query(`SELECT count(*), count(CASE WHEN recording = '' AND created >= ? THEN 1 END) FROM rec_entry WHERE owner = ?`)
	listAbandoned = Domain.Query(`SELECT id FROM rec_entry WHERE recording = '' AND created < ?`)
	insertEntry   = Domain.Query(`INSERT INTO rec_entry (id, owner, room, created, key_uri, sealed, recording, state, reason, notes, duration, video, bytes, parts, due, lease)
		VALUES (?, ?, ?, ?, ?, ?, '', 'recording', '', '[]', 0, '', 0, 0, 0, '')`)
	attachEntry   = Domain.Query(`UPDATE rec_entry SET recording = ?, due = ? WHERE id = ?`)
	replaceOwner  = Domain.Query(`UPDATE rec_directory SET owner = ? WHERE recording = ? AND deleted = 0`)
	replaceSealed = Domain.Query(`UPDATE rec_entry SET key_uri = ?, sealed = ?, author = '' WHERE id = ?`)
	removeEntry   = Domain.Query(`DELETE FROM rec_entry WHERE id = ?`)

	listShares   = Domain.Query(`SELECT account FROM rec_share WHERE entry = ? ORDER BY account`)
	insertShare  = Domain.Query(`INSERT INTO rec_share (entry, account) VALUES (?, ?) ON CONFLICT DO NOTHING`)
	removeShare  = Domain.Query(`DELETE FROM rec_share WHERE entry = ? AND account = ?`)
	removeShares = Domain.Query(`DELETE FROM rec_share WHERE entry = ?`)

	listKeys   = Domain.Query(`SELECT connector, sealed FROM rec_connector_key WHERE entry = ?`)
	upsertKey  = Domain.Query(`INSERT INTO rec_connector_key (entry, connector, sealed) VALUES (?, ?, ?) ON CONFLICT (entry, connector) DO UPDATE SET sealed = excluded.sealed`)
	removeKeys = Domain.Query(`DELETE FROM rec_connector_key WHERE entry = ?`)
)

func scanEntry(row store.Row) (e Entry, err error) {
	var created, duration, due int64
	var notes string
	if err = row.Scan(&e.ID, &e.Owner, &e.Room, &created, &e.KeyURI, &e.Sealed, &e.Recording, &e.State, &e.Reason, &notes, &duration, &e.Video, &e.Bytes, &e.Parts, &due, &e.Author); err != nil {
		return e, err
	}
	e.Created, e.Duration, e.Pending = store.Time(created), time.Duration(duration)*time.Microsecond, due != 0
	return e, json.Unmarshal([]byte(notes), &e.Notes)
}

// CreateEntry adds an entry that no recording uses yet. It is idempotent.
func CreateEntry(tx *store.Tx, e Entry) error {
	switch known, err := first(store.All(tx, getEntry, []any{e.ID}, scanEntry)); {
	case err == nil && known.Owner == e.Owner && known.Sealed == e.Sealed:
		return nil
	case err == nil:
		return newRefusal("the ID is in use")
	case ignoreMissing(err) != nil:
		return err
	}
	var all, unattached int
	if err := tx.One(countEntries, []any{store.Micros(e.Created.Add(-time.Hour)), e.Owner}, &all, &unattached); err != nil {
		return err
	}
	if all >= MaxEntries {
		return newRefusal("an account can own at most %d recordings", MaxEntries)
	}
	if unattached >= maxUnattached {
		return newRefusal("%d recordings of this account have failed to start; try again in an hour", maxUnattached)
	}
	_, err := tx.Exec(insertEntry, e.ID, e.Owner, e.Room, store.Micros(e.Created), e.KeyURI, e.Sealed)
	return err
}

// GetRegistered returns an entry that an account has created for a room, or admin.ErrNotFound.
func GetRegistered(tx *store.Tx, id, room, owner string) (Entry, error) {
	e, err := first(store.All(tx, getEntry, []any{id}, scanEntry))
	if err == nil && (e.Room != room || e.Owner != owner) {
		return Entry{}, admin.ErrNotFound
	}
	return e, err
}

// AttachEntry gives an unused entry to the recording that has a registered part. It is idempotent.
func AttachEntry(tx *store.Tx, e Entry, part string, now time.Time) error {
	d, err := GetDirectory(tx, part)
	if err != nil || e.Recording == d.Recording {
		return err
	}
	if e.Recording != "" || d.Room != e.Room || d.Deleted {
		return admin.ErrNotFound
	}
	if _, err := FindEntry(tx, d.Recording); err == nil {
		return newRefusal("the recording has another file key")
	} else if ignoreMissing(err) != nil {
		return err
	}
	if _, err := tx.Exec(replaceOwner, e.Owner, d.Recording); err != nil {
		return err
	}
	return requireRow(tx.Exec(attachEntry, d.Recording, store.Micros(now), e.ID))
}

// GetAccessible returns an entry that an account owns or that is shared with it, or admin.ErrNotFound.
func GetAccessible(tx *store.Tx, id, account string) (Entry, error) {
	return first(store.All(tx, getAccessible, []any{id, account, account}, scanEntry))
}

// FindEntry returns the entry of a recording, or admin.ErrNotFound.
func FindEntry(tx *store.Tx, recording string) (Entry, error) {
	return first(store.All(tx, findEntry, []any{recording}, scanEntry))
}

// ListAccessible returns the newest entries of an account, in one room or in all if room is empty.
func ListAccessible(tx *store.Tx, account, room string, limit int) ([]Entry, error) {
	return store.All(tx, listEntries, []any{account, account, room, room, limit}, scanEntry)
}

// ReplaceSealed stores a new ciphertext of the title and the file key.
func ReplaceSealed(tx *store.Tx, id, keyURI, sealed string) error {
	return requireRow(tx.Exec(replaceSealed, keyURI, sealed, id))
}

// DeleteAbandoned removes the entries whose recordings never started.
func DeleteAbandoned(tx *store.Tx, systemTime time.Time) error {
	now, err := tx.RetentionTime(systemTime)
	if err != nil {
		return err
	}
	ids, err := store.All(tx, listAbandoned, []any{store.Micros(now.Add(-unattachedLife))}, scanValue[string])
	for _, id := range ids {
		if err == nil {
			err = deleteEntry(tx, id)
		}
	}
	return err
}

func deleteEntry(tx *store.Tx, id string) error {
	for _, q := range []store.Query{removeShares, removeKeys, removeEntry} {
		if _, err := tx.Exec(q, id); err != nil {
			return err
		}
	}
	return nil
}

// ListShares returns the accounts with which an entry is shared.
func ListShares(tx *store.Tx, id string) ([]string, error) {
	return store.All(tx, listShares, []any{id}, scanValue[string])
}

// AddShare shares an entry with an account. The transaction must be rolled back after an error.
func AddShare(tx *store.Tx, id, account string) error {
	if _, err := tx.Exec(insertShare, id, account); err != nil {
		return err
	}
	accounts, err := ListShares(tx, id)
	if len(accounts) > MaxShares {
		return newRefusal("a recording can be shared with at most %d accounts", MaxShares)
	}
	return err
}

// RemoveShare ends an account's access to an entry, if it has any.
func RemoveShare(tx *store.Tx, id, account string) error {
	_, err := tx.Exec(removeShare, id, account)
	return err
}

// ListConnectorKeys returns the encrypted file key of an entry for each connector.
func ListConnectorKeys(tx *store.Tx, id string) (map[string][]byte, error) {
	keys := map[string][]byte{}
	_, err := store.All(tx, listKeys, []any{id}, func(row store.Row) (connector string, err error) {
		var sealed []byte
		err = row.Scan(&connector, &sealed)
		keys[connector] = sealed
		return connector, err
	})
	return keys, err
}

// PutConnectorKey stores or replaces the encrypted file key of an entry for one connector.
func PutConnectorKey(tx *store.Tx, id, connector string, sealed []byte) error {
	if connector == "" || len(connector) > 64 || len(sealed) == 0 || len(sealed) > 256 {
		return newRefusal("the connector's key is malformed")
	}
	keys, err := ListConnectorKeys(tx, id)
	if err != nil {
		return err
	}
	if keys[connector] == nil && len(keys) >= maxConnectorKeys {
		return newRefusal("the file key has been given to %d connectors", maxConnectorKeys)
	}
	_, err = tx.Exec(upsertKey, id, connector, sealed)
	return err
}
