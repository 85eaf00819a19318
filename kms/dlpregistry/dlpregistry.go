// Package dlpregistry stores the DLP providers that officers approve in the console. A provider
// receives every message in plaintext, so the list is in the KMS, where the appliance cannot write.
package dlpregistry

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// FetchCommand is the KMS command with which the DLP service reads the approved providers.
const FetchCommand = "fetch-dlp-providers"

var (
	// The request of an officer who has since been removed does not count.
	selectProviders = keyring.Domain.Query(`SELECT id, settings, asked, agreed FROM kr_provider p WHERE org = ?
		AND (agreed <> '' OR EXISTS (SELECT 1 FROM kr_officer o WHERE o.org = p.org AND o.name = p.asked AND o.removed = 0)) ORDER BY name`)
	upsertProvider = keyring.Domain.Query(`INSERT INTO kr_provider (org, name, id, settings, asked, agreed) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (org, name) DO UPDATE SET id = excluded.id, settings = excluded.settings, asked = excluded.asked, agreed = excluded.agreed`)
	approveProvider = keyring.Domain.Query(`UPDATE kr_provider SET agreed = ? WHERE org = ? AND id = ?`)
	deleteProvider  = keyring.Domain.Query(`DELETE FROM kr_provider WHERE org = ? AND id = ?`)
)

// Provider is the configuration of one DLP provider.
type Provider struct {
	Name   string `json:"name"`
	URL    string `json:"url"`
	Secret string `json:"secret"`          // signs the requests
	Roots  string `json:"roots,omitempty"` // PEM; empty: the system's
	// MayDelete lets a verdict delete a message. Otherwise such a verdict flags it.
	MayDelete bool `json:"mayDelete"`
	// History makes a new provider check the existing messages too.
	History bool `json:"history"`
	// FileBytes is the total size of the file contents that one request includes.
	FileBytes int64 `json:"fileBytes"`
}

// Entry is a provider with its approvals. It cannot be edited, so its ID stands for its settings.
type Entry struct {
	Provider
	ID     string `json:"id"`
	Asked  string `json:"asked"`
	Agreed string `json:"agreed"` // empty: a second officer must approve
}

// Registry holds the providers of one organization.
type Registry struct {
	decision.Ledger
	// Prepare gives a new provider its secret, and validates it together with the existing ones.
	Prepare func(added Provider, existing []Provider) (Provider, error)
}

func (r Registry) readEntries(tx *store.Tx) ([]Entry, error) {
	return store.All(tx, selectProviders, []any{r.Host}, func(row store.Row) (e Entry, err error) {
		var settings string
		if err = row.Scan(&e.ID, &settings, &e.Asked, &e.Agreed); err == nil {
			err = json.Unmarshal([]byte(settings), &e.Provider)
		}
		return e, err
	})
}

// List returns the requested and the approved providers, with their secrets.
func (r Registry) List(ctx context.Context) (entries []Entry, err error) {
	err = r.Store.View(ctx, func(tx *store.Tx) (err error) {
		entries, err = r.readEntries(tx)
		return err
	})
	return entries, err
}

func describeChange(event, actor string, p Provider) audit.Entry {
	return audit.Entry{
		Event: event, Outcome: audit.Done, Actor: actor, Object: p.Name,
		Reason: fmt.Sprintf("%s, may delete %t, history %t", p.URL, p.MayDelete, p.History),
	}
}

// Request adds a provider with one officer's approval.
func (r Registry) Request(ctx context.Context, officer string, p Provider) (added Entry, err error) {
	err = r.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		record := describeChange("provider.ask", officer, p)
		entries, err := r.readEntries(tx)
		if err != nil {
			return record, err
		}
		var existing []Provider
		for _, e := range entries {
			existing = append(existing, e.Provider)
		}
		added = Entry{ID: id.Secret(), Asked: officer}
		if added.Provider, err = r.Prepare(p, existing); err != nil {
			return record, wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("bad_provider: %.120v", err))
		}
		if single, err := r.HasSingleAdministrator(tx); err != nil {
			return record, err
		} else if single {
			added.Agreed, record.Event = officer, "provider.add"
		}
		settings, err := json.Marshal(added.Provider)
		if err == nil {
			_, err = tx.Exec(upsertProvider, r.Host, p.Name, added.ID, string(settings), added.Asked, added.Agreed)
		}
		return record, err
	})
	return added, err
}

// Approve adds the second officer's approval.
func (r Registry) Approve(ctx context.Context, officer, entryID string) error {
	return r.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		e, err := r.findEntry(tx, entryID)
		if err != nil || e.Agreed != "" {
			return audit.Entry{}, err
		}
		if err = r.CheckIndependence(tx, e.Asked, officer); err == nil {
			_, err = tx.Exec(approveProvider, officer, r.Host, entryID)
		}
		return describeChange("provider.add", officer, e.Provider), err
	})
}

// Remove removes a provider or its request.
func (r Registry) Remove(ctx context.Context, actor, entryID string) error {
	return r.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		e, err := r.findEntry(tx, entryID)
		if err == nil {
			_, err = tx.Exec(deleteProvider, r.Host, entryID)
		}
		return describeChange("provider.remove", actor, e.Provider), err
	})
}

func (r Registry) findEntry(tx *store.Tx, entryID string) (Entry, error) {
	entries, err := r.readEntries(tx)
	if err != nil {
		return Entry{}, err
	}
	if i := slices.IndexFunc(entries, func(e Entry) bool { return e.ID == entryID }); i >= 0 {
		return entries[i], nil
	}
	return Entry{}, wire.Refuse(wire.StatusBadRequest, "not_found: no such DLP provider")
}
