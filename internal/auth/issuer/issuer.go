// Package issuer defines what the token issuer publishes and how verifiers track it: its keys, the
// organisations' policies, and the revocation list of signed-out devices whose tokens have not yet
// expired.
//
// The issuer signs two documents, [About] and [News], with its token signing key. Verifiers call
// [Follow] for a [Follower], which keeps their content up to date.
//
// Guarantees:
//   - Only documents signed by a known key are accepted.
//   - A signed-out device is rejected as soon as the revocation arrives: immediately while the
//     connection to the issuer is up, otherwise when its tokens expire.
//   - Revocations are kept only until those tokens expire, which bounds memory.
//   - [Statuses] has the durable state of accounts and devices. It catches up after any downtime, and
//     after a restore of either side. Its documents repeat a nonce, so they cannot be replayed.
//
// The package does not handle sign-in.
package issuer

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

// Paths of the documents at the issuer.
const (
	AboutPath = "/v1/issuer"
	NewsPath  = "/v1/revocations"
)

// Kinds of the documents, as token.SignDocument takes them.
const (
	aboutKind = "si1"
	newsKind  = "sr1"
)

// MaxLen is the length of the longest document.
const MaxLen = 4 << 20

// About says whose signature counts, and what organisations allow.
type About struct {
	At       time.Time           `json:"at"`
	Keys     []ed25519.PublicKey `json:"keys"`              // of tokens; in base64
	Policies map[string]Policy   `json:"policies"`          // by domain
	Rewinds  []outage.Rewind     `json:"rewinds,omitempty"` // of the issuer's database
}

// Policy is the part of what an organisation allows that others have to enforce.
type Policy struct {
	Guests   bool   `json:"guests"`   // people without an account may join by link
	Meetings string `json:"meetings"` // who may open meetings: Everybody or Moderators

	// MinimumEncryption is the weakest encryption policy of its members' rooms; empty: any.
	MinimumEncryption string `json:"minimumEncryption,omitempty"`
	// RestrictedFeatures lists, separated by spaces, the features that are off for the organisation or
	// for any of its groups or users.
	RestrictedFeatures string `json:"restrictedFeatures,omitempty"`
	// OptInFeatures lists, separated by spaces, the opt-in features that the organization has turned on.
	OptInFeatures string `json:"optInFeatures,omitempty"`
	// Region is the region to which the organization is pinned; empty: none.
	Region string `json:"region,omitempty"`
}

// Values of Policy.Meetings.
const (
	Everybody  = "everybody"
	Moderators = "moderators"
)

// Words in the role of a cloud token, with spaces between them: what its bearer may do where others than the issuer have to see to it.
const (
	Moderator   = "moderator"    // open meetings where not everybody may
	SeesKeys    = "sees-keys"    // look at what the key service knows of keys, never at one
	ChangesKeys = "changes-keys" // have it make new ones
	Compliance  = "compliance"   // place legal holds and run eDiscovery
)

// May says whether a role has a word.
func May(role, word string) bool { return slices.Contains(strings.Fields(role), word) }

// News is which devices were signed out after a number.
type News struct {
	At      time.Time `json:"at"`
	Last    int64     `json:"last"`
	Entries []Entry   `json:"entries"`
	// Status is the last number of the status list. It is nil if the issuer has no such list.
	Status *int64 `json:"status,omitempty"`
}

// Entry is a device that was signed out, or, without a device, that About has changed.
type Entry struct {
	Number int64     `json:"number"`
	User   string    `json:"user,omitempty"`
	Device string    `json:"device,omitempty"`
	Until  time.Time `json:"until"` // when the last token of before has ended

	// Role is that of User, whose roles have changed, where no Device is named: it counts in place of the one in his tokens.
	Role string `json:"role,omitempty"`
	// Disabled reports, where no Device is named, that the account of User is disabled or deleted.
	Disabled bool `json:"disabled,omitempty"`
}

// Sign returns the document.
func (a About) Sign(s *token.Signer) (string, error) { return sign(s, aboutKind, a) }

// Sign returns the document.
func (n News) Sign(s *token.Signer) (string, error) { return sign(s, newsKind, n) }

func sign(s *token.Signer, kind string, v any) (string, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("issuer: %w", err)
	}
	return s.SignDocument(kind, text), nil
}

// read verifies a document and what it says of its age.
func read[T About | News | StatusPage | Lookup | GroupMembers | Address | DevicePage](v *token.Verifier, kind, document string) (out T, err error) {
	text, err := v.VerifyDocument(kind, document)
	if err != nil {
		return out, fmt.Errorf("issuer: %w", err)
	}
	if err := json.Unmarshal(text, &out); err != nil {
		return out, fmt.Errorf("issuer: malformed document: %w", err)
	}
	return out, nil
}

// introduce reads an About whose keys are not known yet: it must be signed with one that it names. Only a line that is trusted brings
// such a one.
func introduce(document string) (About, error) {
	claimed, err := unverified(document)
	if err != nil {
		return About{}, err
	}
	if err := claimed.check(); err != nil {
		return About{}, err
	}
	return read[About](token.NewVerifier(claimed.Keys...), aboutKind, document)
}

// ParseTrusted reads an About that came over a connection that authenticates the issuer.
func ParseTrusted(document string) (About, error) { return introduce(strings.TrimSpace(document)) }

// check sees that the keys are some: a verifier takes no others.
func (a About) check() error {
	for _, k := range a.Keys {
		if len(k) != ed25519.PublicKeySize {
			return errors.New("issuer: invalid public key length")
		}
	}
	return nil
}

// unverified reads an About without looking at its signature.
func unverified(document string) (About, error) {
	var about About
	parts := strings.Split(document, ".")
	if len(parts) != 3 {
		return about, errors.New("issuer: malformed document")
	}
	text, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err == nil {
		err = json.Unmarshal(text, &about)
	}
	if err != nil {
		return about, fmt.Errorf("issuer: malformed document: %w", err)
	}
	return about, nil
}
