package store

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	db "github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	upsertSetting = Domain.Query(`INSERT INTO sip_settings (kind, name, body, secret) VALUES (?, ?, ?, ?)
		ON CONFLICT (kind, name) DO UPDATE SET body = excluded.body, secret = excluded.secret`)
	deleteSetting = Domain.Query(`DELETE FROM sip_settings WHERE kind = ? AND name = ?`)
)

// settingsTx is a transaction that changes settings. It makes the same changes to a copy of the rows,
// so that the next snapshot needs no other row to be read or decrypted.
type settingsTx struct {
	*db.Tx
	rows []*settingRow // in the order of compareRows
}

// changeSettings runs change on the latest settings and publishes the result.
func (s *Store) changeSettings(ctx context.Context, change func(*settingsTx, *Snapshot) error, checks ...Check) error {
	var revision int64
	var edit settingsTx
	err := s.db.Update(ctx, func(tx *db.Tx) error {
		current, err := s.loadSnapshot(tx)
		if err != nil {
			return err
		}
		for _, check := range checks {
			if err := check(current); err != nil {
				return err
			}
		}
		revision, edit = current.Revision+1, settingsTx{tx, slices.Clone(current.rows)}
		if err := change(&edit, current); err != nil {
			return err
		}
		_, err = tx.Exec(bumpRevision)
		return err
	})
	if err == nil {
		s.publishSnapshot(buildSnapshot(revision, edit.rows))
	}
	return err
}

func (s *Store) writeSetting(tx *settingsTx, kind, name string, value any, secret passwords) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	plaintext, err := json.Marshal(secret)
	if err != nil {
		return err
	}
	row := &settingRow{kind: kind, name: name, body: string(body)}
	row.secret = s.aead.Seal(nil, nil, plaintext, row.additionalData())
	if err := row.decode(s.aead); err != nil {
		return err
	}
	if i, exists := slices.BinarySearchFunc(tx.rows, row, compareRows); exists {
		tx.rows[i] = row
	} else {
		tx.rows = slices.Insert(tx.rows, i, row)
	}
	_, err = tx.Exec(upsertSetting, kind, name, row.body, row.secret)
	return err
}

func removeSetting(tx *settingsTx, kind, name string) error {
	i, exists := slices.BinarySearchFunc(tx.rows, &settingRow{kind: kind, name: cleanText(name)}, compareRows)
	if !exists {
		return fmt.Errorf("%s %q %w", kind, name, ErrNotFound)
	}
	tx.rows = slices.Delete(tx.rows, i, i+1)
	_, err := tx.Exec(deleteSetting, kind, cleanText(name))
	return err
}

func compareRows(a, b *settingRow) int {
	return cmp.Or(strings.Compare(a.name, b.name), strings.Compare(a.kind, b.kind))
}
