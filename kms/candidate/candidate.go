// Package candidate lists the service keys that officers can approve in the console: those that the
// services beside any instance of the KMS have published (see package servicekey).
package candidate

import (
	"context"
	"crypto/ed25519"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	// ContentSource is the key of Registry.Files for the content process.
	ContentSource = "content"
	// ShareInterval is how often Share must run if instances share the database.
	ShareInterval = 10 * time.Second

	lifetime = 5 * time.Minute
)

var (
	selectShared = keyring.Domain.Query(`SELECT name, service, public FROM kr_candidate WHERE org = ? AND seen > ? ORDER BY name LIMIT 200`)
	deleteStale  = keyring.Domain.Query(`DELETE FROM kr_candidate WHERE org = ? AND seen <= ?`)
	upsertShared = keyring.Domain.Query(`INSERT INTO kr_candidate (org, name, service, public, seen) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (org, name) DO UPDATE SET service = excluded.service, public = excluded.public, seen = excluded.seen`)
)

// Registry lists the candidates of one organization.
type Registry struct {
	decision.Ledger
	// Files has the published keys, by connector type or ContentSource. A file can list only keys of
	// its own types, so a connector cannot apply for access to content keys.
	Files map[string]string
}

func (r Registry) readLocal() (keys []servicekey.Key) {
	for source, file := range r.Files {
		published, _ := servicekey.Read(file) // the service may be turned off
		for _, k := range published {
			ownType := k.Type == source || source == ContentSource && !connectorcert.IsType(k.Type) && !isInbound(k)
			if ownType && strings.HasPrefix(k.Name, source+"-") && len(k.Key) == ed25519.PublicKeySize {
				keys = append(keys, k)
			}
		}
	}
	return keys
}

// List returns the candidates, ordered by name.
func (r Registry) List(ctx context.Context) ([]servicekey.Key, error) {
	keys, err := r.listPublished(ctx)
	return slices.DeleteFunc(keys, isInbound), err
}

// ListInbound returns the accounts of the inbound services beside the KMS, which need no approval.
func (r Registry) ListInbound(ctx context.Context) (accounts []keyring.Account, _ error) {
	keys, err := r.listPublished(ctx)
	for _, k := range keys {
		if isInbound(k) {
			accounts = append(accounts, keyring.Account{Name: k.Name, Type: keyring.Inbound, Key: k.Key})
		}
	}
	return accounts, err
}

func isInbound(k servicekey.Key) bool { return k.Type == string(keyring.Inbound) }

func (r Registry) listPublished(ctx context.Context) (keys []servicekey.Key, err error) {
	err = r.Store.View(ctx, func(tx *store.Tx) (err error) {
		keys, err = store.All(tx, selectShared, []any{r.Host, store.Micros(time.Now().Add(-lifetime))}, func(row store.Row) (k servicekey.Key, err error) {
			err = row.Scan(&k.Name, &k.Type, (*[]byte)(&k.Key))
			return k, err
		})
		return err
	})
	keys = append(r.readLocal(), keys...)
	slices.SortStableFunc(keys, func(a, b servicekey.Key) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(keys, func(a, b servicekey.Key) bool { return a.Name == b.Name }), err
}

// Share stores this machine's candidates for the other instances.
func (r Registry) Share(ctx context.Context) error {
	keys, now := r.readLocal(), time.Now()
	if len(keys) == 0 {
		return nil
	}
	return r.Store.Update(ctx, func(tx *store.Tx) error {
		for _, k := range keys {
			if _, err := tx.Exec(upsertShared, r.Host, k.Name, k.Type, []byte(k.Key), store.Micros(now)); err != nil {
				return err
			}
		}
		_, err := tx.Exec(deleteStale, r.Host, store.Micros(now.Add(-lifetime)))
		return err
	})
}
