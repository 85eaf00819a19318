// Package confirmation defines the token claim in which the identity service tells the KMS which
// changes by an administrator a sign-in depends on (docs/operate/kms.md#confirming-sign-ins).
//
// The identity service records where each credential came from, and does not know what is confirmed.
// The KMS stores the confirmed codes, and calls [Basis.FindUnconfirmed].
//
// Guarantees:
//   - A credential that a sign-in creates needs at least the confirmations that the sign-in needs.
//   - Confirming a sign-in does not confirm another one that merely uses the same password.
package confirmation

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Scope is the only scope of the KMS token with which a device confirms a sign-in. OAuth clients
// cannot obtain it.
const Scope = "confirm"

// The KMS commands that need no role (docs/reference/kms-commands.md).
const (
	CommandGetStatus  = "get-sign-in"
	CommandConfirmOwn = "confirm-own-sign-in"
	// NoBearer takes the place of the cloud token in these commands, which use the session's token.
	NoBearer = "-"
)

// The causes of a Change.
const (
	PasswordReset = "password_reset"
	FactorReset   = "factor_reset"
	Link          = "link"
	Provider      = "provider"
	BotKey        = "bot_key"
	ClientSecret  = "client_secret"
)

// These limits keep the claim within a token. Exceeding them costs one more confirmation.
const (
	maxChanges = 4
	maxCodes   = 5 // of one change
)

const (
	codeAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ" // Crockford's base 32
	// The lengths differ, so that the code of a sign-in cannot pass for that of a provider.
	codeLength       = 10
	sharedCodeLength = 15
)

// Change is an act that could let an administrator sign in as another account.
type Change struct {
	Cause    string   `json:"c"`
	AtMillis int64    `json:"t"`
	Codes    []string `json:"k"` // any one of them confirms it
}

// NewChange returns a change that code confirms.
func NewChange(cause string, now time.Time, code string) Change {
	return Change{Cause: cause, AtMillis: now.UnixMilli(), Codes: []string{code}}
}

// Basis lists the changes that a sign-in or a credential depends on. The zero value has none.
type Basis struct {
	Code    string   `json:"code,omitempty"` // confirms all changes, for this sign-in only
	Changes []Change `json:"changes,omitempty"`
	// Provider is the last change of the identity provider, in a single sign-on.
	Provider []Change `json:"provider,omitempty"`
	// Link is the code of the link to that provider. It is confirmed together with Code if Provider
	// is, because only then does the sign-in show that the subject is the member's.
	Link string `json:"link,omitempty"`
	// Address names the account to officers. It is set in tokens only.
	Address string `json:"address,omitempty"`
}

// Decode is the inverse of Basis.Encode.
func Decode(text string) (b Basis, err error) {
	if text == "" {
		return b, nil
	}
	if err := json.Unmarshal([]byte(text), &b); err != nil {
		return b, fmt.Errorf("confirmation: decode basis: %w", err)
	}
	return b, nil
}

// Encode returns the stored and signed form, which is empty if there are no changes.
func (b Basis) Encode() string {
	if len(b.Changes)+len(b.Provider) == 0 {
		return ""
	}
	text, _ := json.Marshal(b) // strings and integers always marshal
	return string(text)
}

// Derive returns the changes of a credential that the sign-in creates.
func (b Basis) Derive() []Change {
	changes := slices.Concat(b.Changes, b.Provider)
	if len(changes) > maxChanges {
		merged := Change{Cause: changes[0].Cause, Codes: []string{b.Code}}
		for _, c := range changes {
			merged.AtMillis = max(merged.AtMillis, c.AtMillis)
		}
		return []Change{merged}
	}
	for i, c := range changes {
		if slices.Contains(c.Codes, b.Code) {
			continue
		}
		codes := append(slices.Clone(c.Codes), b.Code)
		if len(codes) > maxCodes { // the confirmed one is usually among the first or the last
			codes = slices.Delete(codes, maxCodes-2, maxCodes-1)
		}
		changes[i].Codes = codes
	}
	return changes
}

// FindUnconfirmed returns the cause of a change that awaits confirmation, or "". Changes before
// officersSince need none.
func (b Basis) FindUnconfirmed(officersSince time.Time, isConfirmed func(code string) bool) string {
	if isConfirmed(b.Code) {
		return ""
	}
	for _, c := range slices.Concat(b.Provider, b.Changes) {
		if c.AtMillis >= officersSince.UnixMilli() && !slices.ContainsFunc(c.Codes, isConfirmed) {
			return c.Cause
		}
	}
	return ""
}

// NewCode returns the code of a sign-in or a link.
func NewCode() string { return generateCode(codeLength) }

// NewSharedCode returns the code of a change that concerns many accounts.
func NewSharedCode() string { return generateCode(sharedCodeLength) }

// IsCode reports whether a normalized code has the form that NewCode returns.
func IsCode(code string) bool {
	return len(code) == codeLength && strings.Trim(code, codeAlphabet) == ""
}

// IsSharedCode reports whether a normalized code has the form that NewSharedCode returns.
func IsSharedCode(code string) bool {
	return len(code) == sharedCodeLength && strings.Trim(code, codeAlphabet) == ""
}

func generateCode(length int) string {
	code := make([]byte, length)
	_, _ = rand.Read(code) // never fails
	for i, b := range code {
		code[i] = codeAlphabet[int(b)%len(codeAlphabet)]
	}
	return string(code)
}

// FormatCode returns a code in groups of five characters.
func FormatCode(code string) string {
	if len(code) <= 5 {
		return code
	}
	return code[:5] + "-" + FormatCode(code[5:])
}

// NormalizeCode undoes FormatCode, and corrects the case and the letters that resemble digits.
func NormalizeCode(typed string) string {
	return strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1").Replace(strings.ToUpper(typed))
}

// Status is the output of CommandGetStatus.
type Status struct {
	// Code, Cause and Address are set if the caller's sign-in awaits confirmation.
	Code    string `json:"code,omitempty"`
	Cause   string `json:"cause,omitempty"`
	Address string `json:"address,omitempty"`
	// Waiting is the number of other sign-ins that the caller can confirm.
	Waiting int `json:"waiting"`
}

// Request is the input of CommandConfirmOwn.
type Request struct {
	Code string `json:"code"`
}

// ConfirmationToken lets a device confirm sign-ins of its account.
type ConfirmationToken struct {
	KMSToken string `json:"kmsToken" doc:"Valid for one minute, for the KMS commands that confirm a sign-in. It fetches no keys."`
	Email    string `json:"email" doc:"Address of the account."`
}
