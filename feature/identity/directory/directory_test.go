package directory

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var (
	insertTestOrganization = core.Domain.Query(`INSERT INTO id_organisation (domain, name, created, claim, policy) VALUES ('example.org', '', 0, '', '{}')`)
	insertTestAccount      = core.Domain.Query(`INSERT INTO id_account (id, organisation, email, name, roles, state, created, seen)
		VALUES (?, 'example.org', ?, '髙橋 健', '', 'active', 0, 0)`)
)

// SQL cannot rule out a Japanese name, so a search for words reads each of these accounts.
func TestAddressSearchReadsOneAccount(t *testing.T) {
	const accounts, address = 1000, "user7@example.org"
	db := storetest.Open(t, filepath.Join(t.TempDir(), "identity.db"), core.Domain)
	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(insertTestOrganization)
		for i := 0; i < accounts && err == nil; i++ {
			_, err = tx.Exec(insertTestAccount, fmt.Sprintf("u_%d", i), fmt.Sprintf("user%d@example.org", i))
		}
		return err
	}))
	var found []core.Account
	allocations := testing.AllocsPerRun(1, func() {
		must.Succeed(t, db.View(t.Context(), func(tx *store.Tx) (err error) {
			found, err = findAccounts(tx, "example.org", policy.Default(), search.ParseQuery(address), 20)
			return err
		}))
	})
	if len(found) != 1 || found[0].Email != address {
		t.Errorf("found %+v, want only %s", found, address)
	}
	if allocations >= accounts {
		t.Errorf("%.0f allocations among %d accounts, want fewer than one for each", allocations, accounts)
	}
}
