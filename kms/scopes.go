package kms

import (
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

const causeScope Cause = "token lacks the scope of the operation"

// listScopes returns the scopes that each let an OAuth client request an operation. An operation
// that is not listed is closed to OAuth clients.
func listScopes(op wire.Op) []string {
	switch op {
	case wire.OpPing, wire.OpKey, wire.OpResource, wire.OpResourceKeys: // a sender needs the current key too
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite}
	case wire.OpCreateKeys, wire.OpBindKey, wire.OpCreateResource, wire.OpCreateAuthorization, wire.OpDeleteAuthorization:
		return []string{token.ScopeMessagesWrite}
	}
	return nil
}
