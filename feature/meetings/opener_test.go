package meetings

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/credential"
)

// unstoredGrants issues credentials as during an outage of the database.
type unstoredGrants struct{ credential.Grants }

func (unstoredGrants) Issue(_ context.Context, caller grant.Caller, g grant.Grant) (grant.Lineage, time.Time) {
	return caller.Lineage, g.ExpiresAt
}

func TestNamedOpenerTokenNeedsAStoredGrant(t *testing.T) {
	a := Admin{grants: unstoredGrants{}}
	for _, parent := range []string{"", "gr_parent"} {
		caller := grant.Caller{Name: "operator", Lineage: grant.Lineage{Grant: parent}}
		_, err := a.OpenerToken(t.Context(), caller, admin.OpenerGrant{Name: "Ben", Lifetime: time.Hour})
		if _, ok := errors.AsType[*admin.UnavailableError](err); !ok {
			t.Errorf("with the parent %q: %v", parent, err)
		}
	}
}
