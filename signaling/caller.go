package signaling

import (
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/apptoken"
)

// Caller is the sender of a request outside a participant session. The zero value is a guest without a token.
type Caller struct {
	Loopback bool   // the request comes from this host, and loopback is trusted
	Bearer   string // the unverified bearer token; empty: none
	Remote   string // address of the peer; empty: the appliance itself

	Account *token.Claims // of the verified cloud token; nil: a guest
	Issuer  grant.Caller  // what the credentials that the request obtains end with
}

// GetAccountID returns the opaque ID of the caller's account; "" for a guest.
func (c Caller) GetAccountID() string {
	if c.Account == nil {
		return ""
	}
	return c.Account.Subject
}

// GetOrganization returns the domain of the caller's account; "" for a guest.
func (c Caller) GetOrganization() string {
	if c.Account == nil {
		return ""
	}
	return c.Account.Domain
}

// IsApplication reports whether an OAuth client is acting for the caller's account.
func (c Caller) IsApplication() bool { return c.Account != nil && c.Account.IsApplication() }

// GetOwnerID returns the account whose rooms and recordings the caller may manage, or "". An OAuth
// client does not get that right from its user.
func (c Caller) GetOwnerID() string {
	if c.IsApplication() {
		return ""
	}
	return c.GetAccountID()
}

// newKeyIssuer returns the issuer of the credentials that derive from an API key.
func newKeyIssuer(key apptoken.Key) grant.Caller {
	return grant.Caller{Lineage: grant.Lineage{Grant: key.Grant}, Name: key.Application}
}
