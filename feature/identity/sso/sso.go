// Package sso implements the relying party of OpenID Connect and the service provider of SAML 2.0.
//
// Create a [Connector] with [NewOIDC] or [NewSAML]. The package stores nothing and knows no
// accounts: the caller keeps the [Request] and must use it only once.
//
// Guarantees:
//   - A [User] comes only from a response that the configured issuer signed for this client and this
//     request, and that has not expired.
//   - Every outbound request has a timeout and a size limit.
package sso

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

// Connector speaks to one identity provider. It is safe for concurrent use.
type Connector interface {
	// AuthorizationURL returns where the browser authenticates.
	AuthorizationURL(ctx context.Context, r Request) (string, error)
	// Verify validates the parameters that the browser brought back. Its errors are of type *Error.
	// The claims are also returned with an error that concerns only them.
	Verify(ctx context.Context, r Request, response url.Values) (User, error)
	// Diagnose checks what can be checked without a user, with one request for each return URL.
	Diagnose(ctx context.Context, requests []Request) []wire.ProviderCheck
	// Probe returns why nobody can sign in, as far as that shows without a user. With a request, it also
	// tests the client's credentials.
	Probe(ctx context.Context, r *Request) error
	// FindWarning returns what will prevent sign-in later, such as a certificate that expires.
	FindWarning(ctx context.Context) error
}

// Rules are the settings that both protocols have.
type Rules struct {
	Claims         wire.ClaimNames
	MailDomains    []string
	ClockTolerance time.Duration
}

// Request is one authentication request.
type Request struct {
	ReturnURL string `json:"returnUrl"`
	State     string `json:"state"`
	Nonce     string `json:"nonce"`    // also the ID of a SAML request
	Verifier  string `json:"verifier"` // RFC 7636 §4.1
	LoginHint string `json:"-"`

	LinkClaims []string `json:"-"` // the claims by which existing accounts are linked
}

// NewRequest returns a request with fresh secrets.
func NewRequest(returnURL, state string) Request {
	return Request{ReturnURL: returnURL, State: state, Nonce: "_" + rand.Text(), Verifier: rand.Text() + rand.Text()}
}

// Reason classifies an Error. The audit log records it.
type Reason string

// The reasons for refusing a response.
const (
	Unavailable   Reason = "identity provider is unavailable"
	Denied        Reason = "identity provider returned an error"
	Malformed     Reason = "response is malformed"
	Signature     Reason = "signature is missing or invalid"
	Expired       Reason = "response is expired or not yet valid"
	Audience      Reason = "response is for another audience"
	Issuer        Reason = "response is from another issuer"
	Unsolicited   Reason = "response is for another request"
	CodeRefused   Reason = "authorization code was refused"
	ClientRefused Reason = "client ID or secret was refused"
	Claims        Reason = "claims are missing or unusable"
)

// Error says why a request or response failed, in terms for an administrator.
type Error struct {
	Reason       Reason
	Detail, Hint string
}

// Error implements error.
func (e *Error) Error() string { return string(e.Reason) + ": " + e.Detail }

func newError(reason Reason, hint, format string, args ...any) *Error {
	return &Error{Reason: reason, Detail: Truncate(fmt.Sprintf(format, args...), 400), Hint: Truncate(hint, 600)}
}

// Truncate makes text from a provider fit for a log or terminal: at most limit printable characters.
func Truncate(text string, limit int) string {
	var out strings.Builder
	for _, r := range text {
		if limit--; limit < 0 {
			break
		}
		if !unicode.IsPrint(r) {
			r = ' '
		}
		out.WriteRune(r)
	}
	return out.String()
}

// Passed returns a check that has passed.
func Passed(name, format string, args ...any) wire.ProviderCheck {
	return wire.ProviderCheck{Name: name, Status: wire.CheckOK, Detail: Truncate(fmt.Sprintf(format, args...), 1000)}
}

// Failed returns the check that reports an error.
func Failed(name string, err error) wire.ProviderCheck {
	check := wire.ProviderCheck{Name: name, Status: wire.CheckFailed, Detail: err.Error()}
	if e := new(Error); errors.As(err, &e) {
		check.Hint = e.Hint
	}
	return check
}

// Warning returns a check whose finding does not prevent sign-in.
func Warning(name, hint, format string, args ...any) wire.ProviderCheck {
	check := Passed(name, format, args...)
	check.Status, check.Hint = wire.CheckWarning, hint
	return check
}

const (
	refreshInterval = time.Hour
	retryInterval   = 5 * time.Second
)

// cached holds a provider's published configuration. It keeps the last good value during an outage.
type cached[T any] struct {
	mu      sync.Mutex // held during a fetch, so that concurrent sign-ins share it
	value   *T
	err     error
	fetched time.Time
}

// get returns the value, and fetches it if the last attempt is older than maxAge.
func (c *cached[T]) get(ctx context.Context, now func() time.Time, maxAge time.Duration, fetch func(context.Context) (*T, error)) (*T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.value == nil {
		maxAge = retryInterval
	}
	if c.fetched.IsZero() || now().Sub(c.fetched) >= maxAge {
		var value *T
		if value, c.err = fetch(context.WithoutCancel(ctx)); c.err == nil {
			c.value = value
		}
		c.fetched = now()
	}
	if c.value == nil {
		return nil, c.err
	}
	return c.value, nil
}
