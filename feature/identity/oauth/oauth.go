// Package oauth parses and validates the messages of the OAuth 2.0 authorization server
// (docs/develop/oauth.md).
//
// Start with [ParseForm]. The package keeps no state: clients, codes and grants belong to the
// identity service. Errors never quote their input, so they can be sent as error_description.
package oauth

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Values of grant_type.
const (
	GrantCode              = "authorization_code"
	GrantRefresh           = "refresh_token"
	GrantClientCredentials = "client_credentials"
	GrantDevice            = "urn:ietf:params:oauth:grant-type:device_code"
	GrantAssertion         = "urn:ietf:params:oauth:grant-type:jwt-bearer"
)

// Error codes (RFC 6749 §5.2, RFC 8628 §3.5, RFC 9449 §5).
const (
	InvalidRequest          = "invalid_request"
	InvalidClient           = "invalid_client"
	InvalidGrant            = "invalid_grant"
	InvalidScope            = "invalid_scope"
	InvalidProof            = "invalid_dpop_proof"
	UnauthorizedClient      = "unauthorized_client"
	UnsupportedGrantType    = "unsupported_grant_type"
	UnsupportedResponseType = "unsupported_response_type"
	AccessDenied            = "access_denied"
	AuthorizationPending    = "authorization_pending"
	SlowDown                = "slow_down"
	ExpiredToken            = "expired_token"
)

// MaxFormBytes bounds a request body, and the query of an authorization request.
const MaxFormBytes = 8 << 10

// ParseForm parses application/x-www-form-urlencoded parameters, none of which may be repeated
// (RFC 6749 §3.1).
func ParseForm(text string) (url.Values, error) {
	if len(text) > MaxFormBytes {
		return nil, errors.New("the parameters exceed 8 KiB")
	}
	form, err := url.ParseQuery(text)
	if err != nil {
		return nil, errors.New("the parameters are not URL-encoded")
	}
	for _, values := range form {
		if len(values) > 1 {
			return nil, errors.New("a parameter is repeated")
		}
		if !utf8.ValidString(values[0]) || strings.Contains(values[0], "\x00") {
			return nil, errors.New("a parameter is not UTF-8 text")
		}
	}
	return form, nil
}

// ResolveScope returns the requested scopes in canonical order, or all allowed ones if none are
// requested (RFC 6749 §3.3). All three lists are separated by spaces.
func ResolveScope(requested, allowed string) (string, error) {
	names := strings.Fields(requested)
	if len(names) == 0 {
		return allowed, nil
	}
	for _, name := range names {
		if !token.HasScope(allowed, name) {
			return "", errors.New("the scope must be a subset of: " + allowed)
		}
	}
	return strings.Join(slices.DeleteFunc(token.ListScopes(), func(s string) bool { return !slices.Contains(names, s) }), " "), nil
}

// IsDigest reports whether text is a SHA-256 hash in base64url, such as a code challenge or a JWK
// thumbprint.
func IsDigest(text string) bool {
	digest, err := base64.RawURLEncoding.Strict().DecodeString(text)
	return err == nil && len(text) == 43 && len(digest) == sha256.Size
}

// VerifyChallenge checks a PKCE code verifier against its S256 challenge (RFC 7636 §4.6).
func VerifyChallenge(challenge, verifier string) bool {
	digest := sha256.Sum256([]byte(verifier))
	return len(verifier) >= 43 && len(verifier) <= 128 &&
		subtle.ConstantTimeCompare([]byte(base64.RawURLEncoding.EncodeToString(digest[:])), []byte(challenge)) == 1
}
