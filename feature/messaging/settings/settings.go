// Package settings stores the messaging settings of each organization.
//
// A feature declares a [Section] and reads it in the transaction that it governs, so a change
// applies at once on all nodes.
package settings

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package.
var Domain = store.NewDomain("messaging_settings", migrations)

var (
	getSetting = Domain.Query(`SELECT value FROM msg_setting WHERE domain = ? AND name = ?`)
	putSetting = Domain.Query(`INSERT INTO msg_setting (domain, name, value) VALUES (?, ?, ?) ON CONFLICT (domain, name) DO UPDATE SET value = excluded.value`)
)

// Section is a named group of settings. T is a struct whose JSON form is stored and served.
type Section[T any] struct {
	Name    string
	Summary string
	// Default returns the value of an organization that has stored none. It also supplies the fields
	// that a stored value lacks.
	Default func() T
	// Validate checks a value before it is stored, and may normalize it. It may be nil.
	Validate func(*T) error
	// ListAccounts returns the accounts that a value names, which must exist. It may be nil.
	ListAccounts func(T) []string
	// AfterChange runs when the admin API has stored a value, before it answers. It may be nil.
	AfterChange func(context.Context)
}

// Read returns the settings of an organization.
func (s Section[T]) Read(tx *store.Tx, domain string) (T, error) {
	value := s.Default()
	var stored string
	switch err := tx.One(getSetting, []any{domain, s.Name}, &stored); {
	case errors.Is(err, store.ErrNone):
		return value, nil
	case err != nil:
		return value, err
	}
	if err := json.Unmarshal([]byte(stored), &value); err != nil {
		return value, fmt.Errorf("settings: decode %s of %s: %w", s.Name, domain, err)
	}
	return value, nil
}

// Write replaces the settings of an organization. An invalid value fails with a *wire.Problem.
func (s Section[T]) Write(tx *store.Tx, domain string, value T) error {
	if s.Validate != nil {
		if err := s.Validate(&value); err != nil {
			return wire.Errorf(wire.CodeBadRequest, "%s: %v", s.Name, err)
		}
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = tx.Exec(putSetting, domain, s.Name, string(encoded))
	return err
}
