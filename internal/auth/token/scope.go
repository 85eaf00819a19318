package token

import (
	"errors"
	"slices"
	"strings"
	"time"
)

// The audiences of the tokens of OAuth clients. They differ from Cloud and KMS so that a service
// which does not check scopes refuses them.
const (
	Application    Audience = "app"
	ApplicationKMS Audience = "app-kms"
)

// The OAuth scopes (docs/develop/oauth.md).
const (
	ScopeProfile       = "profile"
	ScopeDirectory     = "directory"
	ScopeMeetings      = "meetings"
	ScopeMessagesRead  = "messages:read"
	ScopeMessagesWrite = "messages:write"
	ScopeMembers       = "members:write"
	ScopeWebhooks      = "webhooks"
)

// ListScopes returns all scopes, in the order in which they are shown.
func ListScopes() []string {
	return []string{ScopeProfile, ScopeDirectory, ScopeMeetings, ScopeMessagesRead, ScopeMessagesWrite, ScopeMembers, ScopeWebhooks}
}

// IsApplication reports whether the token was issued to an OAuth client, and so is limited by Scope.
func (c Claims) IsApplication() bool {
	return c.Audience == Application || c.Audience == ApplicationKMS
}

// Allows reports whether the token may call an operation that is open to any of the scopes. With no
// scopes, the operation is closed to OAuth clients. Other tokens are not limited by scopes.
func (c Claims) Allows(scopes ...string) bool {
	return !c.IsApplication() || HasScope(c.Scope, scopes...)
}

// HasScope reports whether a space-separated list contains any of the scopes.
func HasScope(list string, scopes ...string) bool {
	return slices.ContainsFunc(strings.Fields(list), func(s string) bool { return slices.Contains(scopes, s) })
}

// FormatScopeChallenge returns the WWW-Authenticate value of a request that Allows has refused
// (RFC 6750 §3.1). It names the first scope.
func FormatScopeChallenge(scopes ...string) string {
	if len(scopes) == 0 {
		return `DPoP error="insufficient_scope"`
	}
	return `DPoP error="insufficient_scope", scope="` + scopes[0] + `"`
}

// DescribeMissingScope returns the error message of such a request.
func DescribeMissingScope(scopes ...string) string {
	if len(scopes) == 0 {
		return "this operation is not available to OAuth clients"
	}
	return "the access token needs the scope " + strings.Join(scopes, " or ")
}

// VerifyScoped verifies a token for Cloud or KMS, and also accepts the corresponding token of an
// OAuth client. The caller must check Claims.Allows for each operation.
func VerifyScoped(verify func(string, Audience, time.Time) (Claims, error), text string, audience Audience, now time.Time) (Claims, error) {
	claims, err := verify(text, audience, now)
	switch {
	case !errors.Is(err, ErrAudience):
	case audience == Cloud:
		return verify(text, Application, now)
	case audience == KMS:
		return verify(text, ApplicationKMS, now)
	}
	return claims, err
}
