// Package token signs and verifies Sotto's tokens: short strings that state what their bearer may
// do, for which audience and until when.
//
// Start with [NewSigner] and [NewVerifier]. A token is "st1." followed by the claims and an Ed25519
// signature over everything before it, both in base64url.
//
// Guarantees:
//   - A token that verifies was signed by a known key for the requested audience and has not
//     expired.
//   - Verifying needs only the public key, so a component that checks tokens cannot issue them.
//
// The package keeps no state, and does not interpret rooms or roles. Package grant ends a token
// before it expires.
package token

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Audience says what a token is for; one made for another purpose does not verify.
type Audience string

// The audiences.
const (
	Join Audience = "join" // take a seat in a room
	Host Audience = "host" // get join tokens with the role of host
	Open Audience = "open" // open a meeting
	Pass Audience = "pass" // come back into a room that one was let into

	// Stage is Pass for a viewer on the stage.
	Stage Audience = "stage"

	Ingest Audience = "ingest" // publish into a room over WHIP
	View   Audience = "view"   // watch a room over WHEP

	// ViewerRejoin is Pass for a viewer, who presents it in addition to a View token or a viewer link.
	ViewerRejoin Audience = "rewatch"

	// Telephone is Join for a caller of a SIP gateway. After a dial-out, Subject is the participant ID
	// of the host and Device the ID of the call.
	Telephone Audience = "telephone"
	// ApplicationCall is Telephone in an application's room. Subject is the application and Device the key of
	// the call.
	ApplicationCall Audience = "call"

	KMS   Audience = "kms"   // open a channel to the KMS of one's own domain
	Cloud Audience = "cloud" // use the services that see no content
)

// Errors that callers match.
var (
	ErrInvalid = errors.New("token: invalid")
	ErrExpired = errors.New("token: expired")

	// ErrAudience is an ErrInvalid: the token is good, but for something else.
	ErrAudience = fmt.Errorf("%w: wrong audience", ErrInvalid)

	// ErrKeysUnavailable means that the token may be valid, but the verification keys cannot be read.
	ErrKeysUnavailable = errors.New("token: the verification keys are unavailable")
)

// MaxLen is the length of the longest token that is looked at.
const MaxLen = 2048

const prefix = "st1."

var encoding = base64.RawURLEncoding.Strict()

// Claims is what a token says.
type Claims struct {
	Audience Audience
	Room     string // canonical room id; empty where the audience needs none
	Role     string
	Name     string // the name its bearer goes by; may be empty
	ID       string // tells tokens apart in logs
	Expires  time.Time
	Metadata string // said of its bearer, for programs; may be empty

	Subject string // whom it speaks for: the opaque id of a user or service account
	Domain  string // whose: the mail domain
	Service string // the type of a service account; empty for users
	Device  string // the one that it was given to, which may be signed out before the token ends; may be empty
	Proof   string // thumbprint of the ProofKey that its bearer must prove to hold; empty: none
	Groups  string // IDs of the user's groups, separated by spaces; in cloud tokens only

	GroupsOmitted bool // the groups do not fit a token, so Groups is empty; see issuer.GroupResolver

	DisabledFeatures string // names of package feature, separated by spaces; in cloud tokens only
	Scope            string // OAuth scopes, separated by spaces; in the tokens of applications only
	Owner            string // account ID of a bot's owner
	Restricted       bool   // the device policy forbids exports and lasting credentials on this device
	Unconfirmed      string // an administrator's unconfirmed changes on which the sign-in rests

	Lineage Lineage // what the token ends with; in the appliance's tokens only
	Meeting string  // the one meeting of Room in which the token is valid; empty: any
	Links   int64   // generation of the room's links

	Inherited [3]Lineage // of the other credentials that were exchanged for the token
}

// InGroup reports whether the user was in a group when the token was issued.
func (c Claims) InGroup(id string) bool { return slices.Contains(strings.Fields(c.Groups), id) }

// payload is the form of the claims inside a token. Keys are fixed for ever; new ones may come.
type payload struct {
	Audience Audience `json:"aud"`
	Room     string   `json:"room,omitempty"`
	Role     string   `json:"role,omitempty"`
	Name     string   `json:"name,omitempty"`
	ID       string   `json:"jti,omitempty"`
	Expires  int64    `json:"exp"` // seconds since 1970
	Subject  string   `json:"sub,omitempty"`
	Domain   string   `json:"dom,omitempty"`
	Service  string   `json:"svc,omitempty"`
	Device   string   `json:"dev,omitempty"`
	Confirm  *confirm `json:"cnf,omitempty"`
	Metadata string   `json:"met,omitempty"`
	Groups   string   `json:"grp,omitempty"`
	NoGroups bool     `json:"grpOmitted,omitempty"`
	Disabled string   `json:"off,omitempty"`
	Scope    string   `json:"scope,omitempty"`
	Split    bool     `json:"split,omitempty"` // false: ScopeMessagesWrite includes ScopeMembers

	Owner       string  `json:"own,omitempty"`
	Unconfirmed string  `json:"unc,omitempty"`
	Restricted  bool    `json:"rst,omitempty"`
	Lineage     Lineage `json:"lin,omitzero"`
	Meeting     string  `json:"mtg,omitempty"`
	Links       int64   `json:"lnk,omitempty"`

	Inherited [3]Lineage `json:"inh,omitzero"`
}

// confirm is RFC 7800 §3.1 with the member of RFC 9449 §6.1.
type confirm struct {
	Thumbprint string `json:"jkt"`
}

// Signer makes tokens. It cannot be printed or marshalled.
type Signer struct{ key ed25519.PrivateKey }

// NewSigner derives the key pair from a seed.
func NewSigner(seed Seed) *Signer {
	return &Signer{key: ed25519.NewKeyFromSeed(seed.b[:])}
}

// Sign returns the token for the claims. Expires is cut to whole seconds.
func (s *Signer) Sign(c Claims) (string, error) {
	if c.Audience == "" || c.Expires.IsZero() {
		return "", errors.New("token: sign: audience and expiry must be set")
	}
	p := payload{
		Audience: c.Audience, Room: c.Room, Role: c.Role, Name: c.Name, ID: c.ID, Expires: c.Expires.Unix(),
		Subject: c.Subject, Domain: c.Domain, Service: c.Service, Device: c.Device, Metadata: c.Metadata, Groups: c.Groups,
		Disabled: c.DisabledFeatures, Scope: c.Scope, Split: c.Scope != "", NoGroups: c.GroupsOmitted,
		Owner: c.Owner, Unconfirmed: c.Unconfirmed, Restricted: c.Restricted, Lineage: c.Lineage, Meeting: c.Meeting, Links: c.Links, Inherited: c.Inherited,
	}
	if c.Proof != "" {
		p.Confirm = &confirm{c.Proof}
	}
	text, err := json.Marshal(p)
	if err != nil {
		return "", fmt.Errorf("token: sign: %w", err)
	}
	signed := prefix + encoding.EncodeToString(text)
	token := signed + "." + encoding.EncodeToString(ed25519.Sign(s.key, []byte(signed)))
	if len(token) > MaxLen {
		return "", fmt.Errorf("token: sign: token too large (%d bytes)", len(token))
	}
	return token, nil
}

// Public returns the key that verifies this signer's tokens, for those who hold no secret.
func (s *Signer) Public() ed25519.PublicKey { return s.key.Public().(ed25519.PublicKey) }

// Verifier returns the verifier for this signer's tokens.
func (s *Signer) Verifier() *Verifier { return NewVerifier(s.Public()) }

// Format keeps the key out of logs, whatever the verb.
func (s *Signer) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// Verifier checks tokens.
type Verifier struct {
	keys     []ed25519.PublicKey
	verified verifiedSet
}

// NewVerifier accepts the tokens of any of the keys: during a change of keys there is more than one.
func NewVerifier(keys ...ed25519.PublicKey) *Verifier { return &Verifier{keys: keys} }

// Verify returns the claims of a token for the audience. now is the time that expiry is judged by. The claims of an expired token
// are returned with ErrExpired; with ErrInvalid they are empty. The signature is checked before anything inside is looked at.
func (v *Verifier) Verify(token string, audience Audience, now time.Time) (Claims, error) {
	if len(token) > MaxLen {
		return Claims{}, fmt.Errorf("%w: too long", ErrInvalid)
	}
	signed, mark, ok := cutLast(token)
	// encoding/base64 skips line ends even when strict, which would give one token many spellings.
	if !ok || !strings.HasPrefix(signed, prefix) || strings.ContainsAny(token, "\r\n") {
		return Claims{}, fmt.Errorf("%w: not a token", ErrInvalid)
	}
	signature, err := encoding.DecodeString(mark)
	if err != nil || len(signature) != ed25519.SignatureSize {
		return Claims{}, fmt.Errorf("%w: malformed signature", ErrInvalid)
	}
	if !v.verified.check(token, func() bool { return v.signed([]byte(signed), signature) }) {
		return Claims{}, fmt.Errorf("%w: wrong signature", ErrInvalid)
	}
	text, err := encoding.DecodeString(signed[len(prefix):])
	if err != nil {
		return Claims{}, fmt.Errorf("%w: malformed claims", ErrInvalid)
	}
	var p payload
	if err := json.Unmarshal(text, &p); err != nil {
		return Claims{}, fmt.Errorf("%w: malformed claims", ErrInvalid)
	}
	if p.Audience != audience {
		return Claims{}, fmt.Errorf("%w: got %q, want %q", ErrAudience, p.Audience, audience)
	}
	c := Claims{
		Audience: p.Audience, Room: p.Room, Role: p.Role, Name: p.Name, ID: p.ID, Expires: time.Unix(p.Expires, 0),
		Subject: p.Subject, Domain: p.Domain, Service: p.Service, Device: p.Device, Metadata: p.Metadata, Groups: p.Groups,
		DisabledFeatures: p.Disabled, Scope: p.Scope, GroupsOmitted: p.NoGroups,
		Owner: p.Owner, Unconfirmed: p.Unconfirmed, Restricted: p.Restricted, Lineage: p.Lineage, Meeting: p.Meeting, Links: p.Links, Inherited: p.Inherited,
	}
	if !p.Split && HasScope(p.Scope, ScopeMessagesWrite) {
		c.Scope += " " + ScopeMembers
	}
	if p.Confirm != nil {
		c.Proof = p.Confirm.Thumbprint
	}
	if !now.Before(c.Expires) {
		return c, fmt.Errorf("%w at %s", ErrExpired, c.Expires.UTC().Format(time.RFC3339))
	}
	return c, nil
}

func (v *Verifier) signed(text, signature []byte) bool {
	for _, k := range v.keys {
		if ed25519.Verify(k, text, signature) {
			return true
		}
	}
	return false
}

func cutLast(s string) (before, after string, found bool) {
	i := strings.LastIndexByte(s, '.')
	if i < 0 {
		return "", "", false
	}
	return s[:i], s[i+1:], true
}
