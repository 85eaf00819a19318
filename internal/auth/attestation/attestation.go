// Package attestation defines the identity service's signed statement that a device key belongs to
// an account (docs/reference/identity-api.md, section 10).
//
// An attestation is public and grants no access. It is signed with the token signing key under a
// prefix of its own, so it never verifies as a token, nor a token as an attestation.
package attestation

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Lifetime is how long after its issue an attestation can be used to join a meeting.
const Lifetime = 15 * time.Minute

const documentKind = "sa1"

// Claims is the content of an attestation.
type Claims struct {
	Account      string `json:"sub,omitempty"`
	Name         string `json:"name"`
	Email        string `json:"email"`
	Organization string `json:"org"` // the organization's domain
	Thumbprint   string `json:"jkt"` // of the device key (RFC 7638)
	Expires      int64  `json:"exp"` // Unix seconds
}

// Sign returns the attestation.
func (c Claims) Sign(s *token.Signer) (string, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("attestation: encode: %w", err)
	}
	return s.SignDocument(documentKind, text), nil
}

// Verify checks the signature of an attestation and returns its claims. The caller checks Expires,
// because the time that counts is that of joining.
func Verify(v *token.Verifier, attestation string) (Claims, error) {
	text, err := v.VerifyDocument(documentKind, attestation)
	if err != nil {
		return Claims{}, fmt.Errorf("attestation: %w", err)
	}
	var c Claims
	if err := json.Unmarshal(text, &c); err != nil {
		return Claims{}, fmt.Errorf("attestation: decode: %w", err)
	}
	return c, nil
}
