package oauth

import (
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

const (
	maxAssertionBytes = 4096
	maxAssertionAge   = 5 * time.Minute
	maxClockSkew      = time.Minute
)

// Assertion is a JWT in which a client vouches for one of its own users (RFC 7523 §3), signed with
// the client secret.
type Assertion struct {
	// Client is the iss claim. It is not authentic until Verify succeeds.
	Client string

	parsed *jwt.JSONWebToken
}

// Subject is the user that a valid assertion names.
type Subject struct {
	ID, Name    string
	Scope       string // as requested; may be empty
	AssertionID string
	// ReplayUntil is when no instance accepts the assertion any more. Remember its ID until then.
	ReplayUntil time.Time
}

// ParseAssertion parses an assertion without verifying it.
func ParseAssertion(text string) (Assertion, error) {
	errFormat := errors.New("the assertion is not a JWT with the algorithm HS256")
	if len(text) > maxAssertionBytes {
		return Assertion{}, errFormat
	}
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.HS256})
	var claims jwt.Claims
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&claims) != nil || !isIdentifier(claims.Issuer, 1) {
		return Assertion{}, errFormat
	}
	return Assertion{Client: claims.Issuer, parsed: parsed}, nil
}

// Verify checks the signature, the audience and the age of the assertion. It does not detect replay.
func (a Assertion) Verify(secret string, audiences []string, now time.Time) (Subject, error) {
	var claims struct {
		jwt.Claims
		Name  string `json:"name"`
		Scope string `json:"scope"`
	}
	if a.parsed.Claims([]byte(secret), &claims) != nil {
		return Subject{}, errors.New("the assertion is not signed with the client secret, or a claim has the wrong type")
	}
	issued := claims.IssuedAt.Time()
	switch {
	case claims.IssuedAt == nil || claims.Expiry == nil || !isIdentifier(claims.Subject, 1) || !isIdentifier(claims.ID, 8):
		return Subject{}, errors.New("the assertion needs iat, exp, sub (1 to 128 bytes) and jti (8 to 128 bytes)")
	case !slices.ContainsFunc(audiences, claims.Audience.Contains):
		return Subject{}, errors.New("the assertion is for another audience")
	case !now.Before(claims.Expiry.Time()) || now.Sub(issued) >= maxAssertionAge:
		return Subject{}, errors.New("the assertion has expired, or is older than five minutes")
	case issued.Sub(now) > maxClockSkew || claims.NotBefore.Time().Sub(now) > maxClockSkew:
		return Subject{}, errors.New("the assertion is not valid yet")
	}
	return Subject{ID: claims.Subject, Name: claims.Name, Scope: claims.Scope, AssertionID: claims.ID, ReplayUntil: issued.Add(maxAssertionAge + maxClockSkew)}, nil
}

func isIdentifier(text string, minBytes int) bool {
	return len(text) >= minBytes && len(text) <= 128 && !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) || r == unicode.ReplacementChar })
}
