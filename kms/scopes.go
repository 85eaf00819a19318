package kms

import (
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

const causeScope Cause = "token lacks the scope of the operation"

// listScopes returns the scopes that each let an OAuth client request an operation. An operation
// that is not listed is closed to OAuth clients.
func listScopes(op wire.Op) []string {
	switch op {
	case wire.OpPing:
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite, token.ScopeMembers, confirmation.Scope}
	case wire.OpResource, wire.OpResourceChanges, wire.OpResourceMembers, wire.OpCertifyRoles:
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite, token.ScopeMembers}
	case wire.OpKey, wire.OpKeys, wire.OpResourceKeys: // a sender needs the current key too
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite}
	case wire.OpCreateKeys, wire.OpBindKey, wire.OpCreateResource:
		return []string{token.ScopeMessagesWrite}
	case wire.OpCreateAuthorization, wire.OpDemoteModerator:
		return []string{token.ScopeMembers}
	case wire.OpDeleteAuthorization, wire.OpMarkResource, wire.OpMarkResources: // see wire.Caller.LeaveOnly
		return []string{token.ScopeMembers, token.ScopeMessagesWrite}
	}
	return nil
}
