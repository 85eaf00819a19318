package keyring_test

import (
	"bytes"
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestOnlyIndexServicesGetTheIndexKey(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, indexer := start(t, e.Fresh(t), nil), service(keyring.Index)
		r.consent(keyring.API)
		callers := []wire.Caller{indexer, service(keyring.API), user("index service"), peer("bob")}
		for _, caller := range callers {
			if _, _, err := r.Memberships.ReleaseIndexKey(t.Context(), caller, true); status(t, err) != wire.StatusForbidden {
				t.Errorf("%+v: %v", caller, err)
			}
		}
		r.consent(keyring.Index)
		var first wire.Key
		for i, account := range []string{"node-1", "node-2", "node-3"} {
			indexer.User = account
			key, enforced, err := r.Memberships.ReleaseIndexKey(t.Context(), indexer, i == 1)
			if i == 0 {
				first = key
			}
			if err != nil || enforced != (i > 0) || !bytes.Equal(key.Material.Expose(), first.Material.Expose()) {
				t.Fatalf("%s: another key, or enforced %t, %v", account, enforced, err)
			}
		}
		for _, caller := range callers {
			r.refused(wire.StatusForbidden, caller, first.URI)
		}
	})
}
