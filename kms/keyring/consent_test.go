package keyring_test

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var countStoredConsents = keyring.Domain.Query(`SELECT count(*) FROM kr_consent WHERE service = ?`)

// Version 0.5 looks up a consent by the account's type, and would release every key to a later type
// that an account can have.
func TestConfinedTypesHaveNoConsentAfterRollback(t *testing.T) {
	released := strings.Fields("media documents api index ediscovery calendar interop assistant recorder archive dlp telephone streaming")
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		for _, kind := range keyring.Services() {
			account := keyring.Account{Name: string(kind), Type: kind, Key: make([]byte, ed25519.PublicKeySize), Officer: "olga"}
			if slices.Contains(released, string(kind)) || errors.Is(r.AddAccount(t.Context(), account), keyring.ErrService) {
				continue
			}
			r.consent(kind)
			var rows int
			must.Succeed(t, r.store.View(t.Context(), func(tx *store.Tx) error { return tx.One(countStoredConsents, []any{string(kind)}, &rows) }))
			if given, _, err := r.Consents(t.Context()); err != nil || rows != 0 || !slices.Contains(given, kind) {
				t.Errorf("%s: %d rows under its name, consents %q, error %v", kind, rows, given, err)
			}
		}
	})
}
