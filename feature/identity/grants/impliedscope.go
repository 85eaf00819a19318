package grants

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// These report whether a client or a grant predates the scope members:write.
var (
	clientImpliesMembers = core.Domain.Query(`SELECT implies_members FROM id_oauth_client WHERE integration = ?`)
	grantImpliesMembers  = core.Domain.Query(`SELECT implies_members FROM id_approval WHERE id = ?`)
)

// addImpliedScope adds members:write to a request for messages:write by a client or grant that has
// it but cannot know its name.
func addImpliedScope(tx *store.Tx, implies store.Query, id, scope, allowed string) (string, error) {
	if !token.HasScope(scope, token.ScopeMessagesWrite) || !token.HasScope(allowed, token.ScopeMembers) {
		return scope, nil
	}
	var implied bool
	if err := tx.One(implies, []any{id}, &implied); err != nil || !implied {
		return scope, err
	}
	return oauth.ResolveScope(scope+" "+token.ScopeMembers, allowed)
}
