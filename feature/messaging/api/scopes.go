package api

import (
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// listScopes returns the scopes that each let an OAuth client call an operation. An operation that
// is not listed is closed to OAuth clients.
func listScopes(operationID string) []string {
	switch operationID {
	case "list-spaces", "get-space", "list-members", "list-member-times": // a sender needs them to find the key
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite, token.ScopeMembers}
	case "get-role-challenge", "copy-roles": // they only bring the KMS's word to the appliance
		return []string{token.ScopeMessagesRead, token.ScopeMessagesWrite, token.ScopeMembers}
	case "change-members": // see checkMemberScope
		return []string{token.ScopeMembers, token.ScopeMessagesWrite}
	case "list-messages", "get-message", "list-changes", "list-history", "list-reactions", "get-chunk", "get-preview-page":
		return []string{token.ScopeMessagesRead}
	case "create-space", "set-title", "send-message", "edit-message", "delete-message", "set-reactions",
		"start-upload", "put-chunk", "cancel-upload":
		return []string{token.ScopeMessagesWrite}
	case "list-webhooks", "create-webhook", "delete-webhook":
		return []string{token.ScopeWebhooks}
	}
	return nil
}

// reactionsPattern is the route of set-reactions. It needs messages:read too, because its response is
// any member's message, whose key a writer can fetch.
const reactionsPattern = http.MethodPut + " " + wire.BasePath + "/spaces/{space}/messages/{sequence}/reactions"

// checkRequestScope refuses an operation that the caller's token has no scope for. It must precede
// forwarding, because another installation does not see the token.
func (s *Server) checkRequestScope(w http.ResponseWriter, r *http.Request, caller Caller) error {
	if !caller.Claims.IsApplication() {
		return nil
	}
	_, pattern := s.api.Mux.Handler(r)
	scopes := s.scopes[pattern]
	if pattern == reactionsPattern && caller.Claims.Allows(scopes...) {
		scopes = []string{token.ScopeMessagesRead}
	}
	err := checkScope(caller, scopes...)
	if err != nil {
		w.Header().Set("WWW-Authenticate", token.FormatScopeChallenge(scopes...))
	}
	return err
}

// checkMemberScope lets a token without members:write only leave. A forwarded request needs no such
// check, because another installation allows nothing else.
func checkMemberScope(caller Caller, change wire.MemberChange) error {
	if change.IsLeave(caller.Account) {
		return nil
	}
	return checkScope(caller, token.ScopeMembers)
}

func checkScope(caller Caller, scopes ...string) error {
	if caller.Claims.Allows(scopes...) {
		return nil
	}
	return wire.Errorf(wire.CodeInsufficientScope, "%s", token.DescribeMissingScope(scopes...))
}
