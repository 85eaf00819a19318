package devices

import (
	"strings"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxGroupsInToken is the number of groups that a cloud token lists. A token never lists only some
// groups, because a rule that names a missing one would silently not apply.
const maxGroupsInToken = 48

// signCloudToken signs claims with all their groups if these fit, and otherwise with none.
func signCloudToken(signer *token.Signer, claims token.Claims, a core.Account, d core.Device) (string, error) {
	if strings.Count(claims.Groups, " ") < maxGroupsInToken {
		if text, err := signForDevice(signer, claims, a, d); err == nil {
			return text, nil
		}
	}
	claims.Groups, claims.GroupsOmitted = "", true
	return signForDevice(signer, claims, a, d)
}

// signForDevice signs a cloud or KMS token. Every token of a session passes through it, so the
// device of an OAuth grant never obtains one without scopes. Without a messaging scope it gets no KMS token.
func signForDevice(signer *token.Signer, claims token.Claims, a core.Account, d core.Device) (string, error) {
	if !d.IsApplication() {
		return signer.Sign(claims)
	}
	claims.Scope, claims.Role = d.Scope, ""
	if claims.Audience == token.KMS {
		if !token.HasScope(d.Scope, token.ScopeMessagesRead, token.ScopeMessagesWrite, token.ScopeMembers) {
			return "", nil
		}
		claims.Audience = token.ApplicationKMS
		return signer.Sign(claims)
	}
	if token.HasScope(d.Scope, token.ScopeMeetings) && a.Roles.May(policy.Meetings) {
		claims.Role = issuer.Moderator
	}
	claims.Audience = token.Application
	return signer.Sign(claims)
}

// addAssurance marks the role claim of an administrator whose session has proved a second factor.
func addAssurance(tx *store.Tx, role string, d core.Device) (string, error) {
	if !strings.Contains(role, issuer.RolePrefix) {
		return role, nil
	}
	proved, err := core.ReadAssurance(tx, d)
	if proved.MultiFactor {
		role += " " + issuer.MultiFactor
	}
	return role, err
}
