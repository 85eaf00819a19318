package identity_test

import (
	"testing"

	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// newDatabase returns the address of a migrated, empty database. TestQueries and
// TestKilledAmidWrites run the migrations themselves.
func newDatabase(t *testing.T, e storetest.Engine) string {
	t.Helper()
	return e.Migrated(t, identity.Domain, sharedstate.Domain)
}
