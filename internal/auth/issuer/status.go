package issuer

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Paths of the status documents at the issuer.
const (
	StatusPath = "/v1/status"
	LookupPath = "/v1/status/accounts"
)

const (
	statusKind = "ss1"
	lookupKind = "sl1"
)

const (
	// EndedDeviceRetention is how long verifiers know that a device was signed out. A credential that
	// ends with its device must not be valid for longer.
	EndedDeviceRetention = 48 * time.Hour
	// EndedPersonalDeviceRetention is the same for the device of a person, and so the lifetime of its
	// emergency pass. It outlasts the longest cluster.autonomy_hours.
	EndedPersonalDeviceRetention = 32 * 24 * time.Hour
	// MaxLookupIDs is the number of accounts in one request to LookupPath.
	MaxLookupIDs = 25
)

// AccountState is the stage of an account's lifecycle.
type AccountState string

// The states of an account.
const (
	AccountActive   AccountState = "active"
	AccountDisabled AccountState = "disabled" // also a bot whose owner is not active
	AccountDeleted  AccountState = "deleted"  // by its directory; it can be restored
	AccountGone     AccountState = "gone"     // deleted permanently
	AccountUnknown  AccountState = "unknown"  // never existed; only a lookup reports it
)

// AccountStatus is what the issuer certifies about an account. The status list is public, so it has
// only the Digest of an active account, and not its ID, Organization or Owner.
type AccountStatus struct {
	Number int64  `json:"number,omitempty"` // position in the status list
	Digest string `json:"digest,omitempty"` // see DigestAccountID

	ID           string       `json:"id,omitempty"`
	Organization string       `json:"organization,omitempty"`
	Owner        string       `json:"owner,omitempty"` // of a bot
	State        AccountState `json:"state"`

	// Disabled is when the account last stopped being active or, once it is active again, when it was
	// enabled. That also covers credentials which a verifier issued before it learned of the change.
	Disabled time.Time `json:"disabled,omitzero"`
	// Revoked is when everything that the account had issued was last revoked.
	Revoked time.Time `json:"revoked,omitzero"`
	// Wiped is when one of its devices was last wiped.
	Wiped time.Time `json:"wiped,omitzero"`
	// SignedOut is when all devices except KeptDevice were last signed out.
	SignedOut  time.Time `json:"signedOut,omitzero"`
	KeptDevice string    `json:"keptDevice,omitempty"`
	// LostRoles says when each role was last taken from the account. Do not modify it.
	LostRoles map[string]time.Time `json:"lostRoles,omitempty"`

	// Only a lookup reports the account's roles, and the bots that it owns or has owned.
	Roles []string `json:"roles,omitempty"`
	Bots  []string `json:"bots,omitempty"`
	// Groups is the claim that the account's tokens would have. Only LookUpGroups asks for it.
	Groups *string `json:"groups,omitempty"`
}

// IsActive reports whether the account can sign in.
func (a AccountStatus) IsActive() bool { return a.State == AccountActive }

// IsBot reports whether the account is that of a bot.
func (a AccountStatus) IsBot() bool { return strings.HasPrefix(a.ID, "b_") }

// WasDisabledSince reports whether the account is not active, or was not at some time after issued.
func (a AccountStatus) WasDisabledSince(issued time.Time) bool {
	return !a.IsActive() || a.Disabled.After(issued)
}

// WasSignedOutSince reports whether a sign-out of all devices has ended a credential that a device
// issued. The device may be empty.
func (a AccountStatus) WasSignedOutSince(issued time.Time, device string) bool {
	return a.SignedOut.After(issued) && (device == "" || device != a.KeptDevice)
}

// HasLostRoleSince reports whether a role was taken from the account after issued, even if the
// account has it again.
func (a AccountStatus) HasLostRoleSince(role string, issued time.Time) bool {
	return a.LostRoles[role].After(issued)
}

// DigestAccountID returns the name of an account in the status list.
func DigestAccountID(id string) string {
	sum := sha256.Sum256([]byte("sotto account status 1\x00" + id))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// IsAccountID reports whether a text has the syntax of an account ID.
func IsAccountID(text string) bool {
	return text != "" && len(text) <= 64 && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// DeviceState says whether and how the session of a device has ended.
type DeviceState int

// The states of a device.
const (
	DeviceActive DeviceState = iota // no end is known
	DeviceEnded
	DeviceWiped
)

// DeviceStatus is a device that was signed out or wiped.
type DeviceStatus struct {
	ID    string    `json:"id"`
	Wiped bool      `json:"wiped,omitempty"`
	Until time.Time `json:"until"` // when the record may be dropped, unless it is permanent
}

// isPermanent reports whether the record is a wipe or a revocation. Those end credentials that never
// expire, such as incoming webhooks.
func (d DeviceStatus) isPermanent() bool {
	return d.Wiped || strings.HasPrefix(d.ID, grant.FormatRevocationID(""))
}

// StatusPage holds the records of the status list whose numbers are above After and at most Last.
// A record that changes gets a new number, so the list has one record for each account or device.
type StatusPage struct {
	Nonce    string          `json:"nonce,omitempty"` // of the request
	After    int64           `json:"after"`
	Last     int64           `json:"last"`
	More     bool            `json:"more,omitempty"`
	Accounts []AccountStatus `json:"accounts,omitempty"`
	Devices  []DeviceStatus  `json:"devices,omitempty"`
	// Checksum is the sum of ToChecksumTerm over all account records of the list. A copy that has
	// another sum after the last page comes from before a restore of the issuer's database.
	Checksum int64 `json:"checksum"`
}

// ToChecksumTerm returns what the account record with a number adds to StatusPage.Checksum.
func ToChecksumTerm(number int64) int64 { return number % 1_000_000_007 }

// Sign returns the document.
func (p StatusPage) Sign(s *token.Signer) (string, error) { return sign(s, statusKind, p) }

// Lookup holds the status of each requested account, in the order of the request.
type Lookup struct {
	Nonce    string          `json:"nonce"` // of the request
	Accounts []AccountStatus `json:"accounts"`
}

// Sign returns the document.
func (l Lookup) Sign(s *token.Signer) (string, error) { return sign(s, lookupKind, l) }
