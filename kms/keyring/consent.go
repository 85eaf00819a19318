package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/store"
)

// ConsentReader implements kms.Consents.
type ConsentReader struct{ Keyring *Keyring }

// HasConsent reports whether the organization consents to a type of service.
func (r ConsentReader) HasConsent(ctx context.Context, service string) (allowed bool, err error) {
	k := r.Keyring
	err = k.cfg.Store.View(ctx, func(tx *store.Tx) error { return tx.One(getConsent, []any{k.cfg.Host, service}, &allowed, new(string)) })
	if err != nil && !errors.Is(err, store.ErrNone) {
		return false, k.answer(ctx, err)
	}
	return allowed, nil
}
