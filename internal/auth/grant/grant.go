// Package grant describes every bearer credential in the same terms: a kind, an issuer, a subject, a
// scope and an end. The appliance, the identity service and the KMS each store their own.
//
// Authentication yields a [Caller]. Code that signs a token passes it to [Authority.Issue], and puts
// the resulting [Lineage] into the claims. Code that accepts a token, or keeps a session open for
// one, calls [Authority.Check].
package grant

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Grant describes a credential, without its secret.
type Grant struct {
	ID           string    `json:"id"`
	Kind         Kind      `json:"kind"`
	Issuer       Issuer    `json:"issuer"`
	Subject      string    `json:"subject,omitempty" doc:"Name, address or account for which the credential was issued."`
	Scope        string    `json:"scope,omitempty" doc:"The room, roles or events to which the credential applies."`
	CreatedAt    time.Time `json:"createdAt,omitzero" required:"false"`
	ExpiresAt    time.Time `json:"expiresAt,omitzero" required:"false" doc:"Absent if the credential does not expire."`
	Transferable bool      `json:"transferable,omitempty"`
	Ended        Cause     `json:"ended,omitempty" doc:"Why the credential is refused; absent while it is valid."`
}

// Issuer is the origin of a grant.
type Issuer struct {
	Account string `json:"account,omitempty"`
	Device  string `json:"device,omitempty"`
	Parent  string `json:"parent,omitempty" doc:"ID of the grant from which this one derives."`
	Name    string `json:"name,omitempty" doc:"Name of the account or token, for display."`
}

// Lineage names what a credential ends with. It is comparable and can be encoded as JSON.
type Lineage = token.Lineage

// The values of Lineage.Binding, which are stored. Under each, a credential also ends when its
// account is disabled or deleted, and when its device is wiped.
const (
	BindDevice  token.Binding = iota // ends when its device is signed out
	BindAccount                      // survives every sign-out
	BindSignIns                      // ends when all devices of the account are signed out at once
	BindRoles                        // like BindAccount, and ends when the account loses an administrator's role
)

// Caller is the authenticated sender of a request. The zero value is an anonymous one, whose
// credentials end with no account or grant.
type Caller struct {
	Lineage  Lineage
	Name     string    // for display; the admin and owner tokens have a name and no lineage
	NotAfter time.Time // the latest expiry of what the caller issues; zero: no limit
	// Administrator reports whether the request rests on a role in the admin API.
	Administrator bool
}

// NewAccountCaller returns the caller who presents a verified cloud token.
func NewAccountCaller(c token.Claims, now time.Time) Caller {
	return Caller{Lineage: Lineage{Account: c.Subject, Device: c.Device, IssuedAt: now.UnixMilli()}, Name: c.Name}
}

// LimitExpiry returns expires, or NotAfter if that is earlier. A zero time means never.
func (c Caller) LimitExpiry(expires time.Time) time.Time {
	if !c.NotAfter.IsZero() && (expires.IsZero() || c.NotAfter.Before(expires)) {
		return c.NotAfter
	}
	return expires
}

// Authority stores and checks the appliance's grants.
type Authority interface {
	// Issue returns the lineage and expiry of a long-lived signed token for the caller. It
	// reads Kind, Subject, Scope and ExpiresAt. The grant is stored unless the caller is anonymous or
	// over its limit, or the database fails; the token ends with its caller in any case.
	Issue(ctx context.Context, caller Caller, g Grant) (Lineage, time.Time)
	// Record stores a grant for the caller, or fails. It is for a credential whose secret is
	// stored, and whose lineage is Lineage{Grant: ID}.
	Record(ctx context.Context, caller Caller, g Grant) (Grant, error)
	// Check returns nil or a [Cause]. It does not check expiry. It may wait for the first lookup of a
	// grant, and then answers from memory, at most a second behind other nodes. During an outage it
	// uses the last known state.
	Check(ctx context.Context, l Lineage) error
	// Revoke ends a stored grant and all that derive from it.
	Revoke(ctx context.Context, id string) error
	// Watch returns a channel that is closed when a result of Check may have changed.
	Watch() <-chan struct{}
}

// Cause is the reason why a credential has ended.
type Cause string

// The causes. They are values in the API and in metrics.
const (
	Revoked      Cause = "revoked"       // the grant or one of its parents
	AccountEnded Cause = "account-ended" // disabled or deleted
	DeviceWiped  Cause = "device-wiped"
	SignedOut    Cause = "signed-out"
	RoleLost     Cause = "role-lost"
	MeetingEnded Cause = "meeting-ended"
	LinksReset   Cause = "links-reset"

	MembershipEnded Cause = "membership-ended" // in the space that owns the room
)

// IsLossOfIssuer reports whether a credential has ended only because its issuer has left or lost a role,
// which gives no reason to think that it was stolen.
func (c Cause) IsLossOfIssuer() bool { return c == AccountEnded || c == RoleLost }

// Error implements error with a message for the credential's bearer.
func (c Cause) Error() string {
	switch c {
	case AccountEnded:
		return "the account that issued the credential was disabled or deleted"
	case DeviceWiped:
		return "the device that issued the credential was wiped"
	case SignedOut:
		return "the device that issued the credential was signed out"
	case RoleLost:
		return "the account that issued the credential has lost a role"
	case MeetingEnded:
		return "the credential's meeting has ended"
	case MembershipEnded:
		return "the account that issued the credential is not a member of the room's space"
	case LinksReset:
		return "the room's links were reset"
	}
	return "the credential was revoked"
}

// FormatRevocationID returns the device ID under which the identity service's status list records
// that the OAuth grant or approval of a device was revoked. The device's own record is not enough:
// it expires before a host token does, and also appears when a grant is only replaced. If the
// record is marked as wiped, it ends all that the device has issued, under every binding.
func FormatRevocationID(device string) string { return "revoked:" + device }
