// Package identity is the Go client of Sotto's identity service (docs/reference/identity-api.md). It signs a
// device in, refreshes its tokens, and signs each request with the device key (DPoP, RFC 9449).
//
// Create a Client with New, then call SignUp, SignIn, SignInWithProvider or Resume. State is kept in
// memory only: to stay signed in across restarts, store the device key and the latest Session.
//
// Guarantees:
//   - A token is sent only to its audience, and always with a proof of possession.
//   - A refresh token is used once.
package identity

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
)

// Config identifies the identity service and the device.
type Config struct {
	// Domain is the identity service's domain name.
	Domain string
	// Key is the device's Ed25519 or P-256 key, to which its tokens are bound.
	Key crypto.Signer
	// HTTP carries requests to the service: a *Sealed, or a transport that dials its Unix socket.
	HTTP http.RoundTripper
	// Open must be set if intermediaries can read and change requests, as when they pass through an
	// appliance outside the secure channel. Each proof then also covers the request body.
	Open bool
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
}

// Client is the identity client of one device. It is safe for concurrent use.
type Client struct {
	cfg Config

	refreshing chan struct{} // lock that serializes refreshes; holds a value while free
	mu         sync.Mutex
	nonce      string
	session    wire.Session
	own        bool // this Client is the only user of the refresh token
	got        time.Time
	keyID      string // of SignInWithKey, if that has opened the session
}

// Error is an error response from the identity service.
type Error struct {
	Status int    `json:"status"` // HTTP status code
	Code   string `json:"code"`   // stable code, such as wire.CodeNonce; may be empty
	Detail string `json:"detail"` // description of the failure
	Hint   string `json:"hint"`   // suggested remedy; may be empty
}

// Error returns the detail, followed by the hint if there is one.
func (e *Error) Error() string {
	if e.Hint != "" {
		return e.Detail + " (" + e.Hint + ")"
	}
	return e.Detail
}

// ErrSignedOut is returned by calls that need a session when the Client has none.
var ErrSignedOut = errors.New("identity: not signed in")

// New returns a Client that is not signed in.
func New(cfg Config) (*Client, error) {
	if cfg.Domain == "" || cfg.Key == nil || cfg.HTTP == nil {
		return nil, errors.New("identity: Config.Domain, Config.Key and Config.HTTP are required")
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Client{cfg: cfg, refreshing: make(chan struct{}, 1)}
	c.refreshing <- struct{}{}
	return c, nil
}

// Bootstrap returns the organisation of an email address, with its sign-in methods and its KMS. It
// needs no session.
func (c *Client) Bootstrap(ctx context.Context, email string) (out wire.Bootstrap, err error) {
	err = c.send(ctx, http.MethodGet, "/v1/bootstrap?email="+url.QueryEscape(email), "", nil, &out)
	return out, err
}

// Enroll marks this device as managed, with an organization's enrollment token. Call it during a
// session, or at most an hour before signing in.
func (c *Client) Enroll(ctx context.Context, token string) error {
	return c.send(ctx, http.MethodPut, "/v1/session/enrollment", "", map[string]string{"token": token}, nil)
}

// SignUp creates an account and signs this device in.
func (c *Client) SignUp(ctx context.Context, with wire.SignUp) (wire.Session, error) {
	return c.open(ctx, "/v1/accounts", with)
}

// SignIn signs this device in to an existing account.
func (c *Client) SignIn(ctx context.Context, with wire.SignIn) (wire.Session, error) {
	return c.open(ctx, "/v1/session", with)
}

// Use adopts the tokens of a session that another client refreshes. A rejected token then causes no
// refresh; call Use again with new tokens before four fifths of their lifetime have passed, or this
// Client refreshes them itself.
func (c *Client) Use(s wire.Session) { c.take(s, false) }

func (c *Client) take(s wire.Session, own bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session, c.own, c.got = s, own, c.cfg.Now()
}

// Resume continues a stored session by redeeming its refresh token. Store the returned Session in
// place of s.
func (c *Client) Resume(ctx context.Context, s wire.Session) (wire.Session, error) {
	return c.open(ctx, "/v1/session/refresh", wire.Refresh{RefreshToken: s.RefreshToken})
}

// SetPassword sets a password with a reset code from an administrator. It needs no session.
func (c *Client) SetPassword(ctx context.Context, with wire.PasswordReset) error {
	return c.send(ctx, http.MethodPut, "/v1/password", "", with, nil)
}

func (c *Client) open(ctx context.Context, path string, with any) (wire.Session, error) {
	var s wire.Session
	if err := c.send(ctx, http.MethodPost, path, "", with, &s); err != nil {
		return s, err
	}
	c.take(s, true)
	signIn, _ := with.(wire.KeySignIn)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keyID = signIn.ID
	return s, nil
}

// Session returns the current tokens, refreshing them first if four fifths of their lifetime have
// passed.
func (c *Client) Session(ctx context.Context) (wire.Session, error) { return c.tokens(ctx, "") }

// tokens is like Session, but also refreshes if the current cloud token is the refused one: it may
// be revoked, or the local clock may be wrong. If the Client does not own the session, it may
// return the same token.
func (c *Client) tokens(ctx context.Context, refused string) (wire.Session, error) {
	select {
	case <-c.refreshing:
		defer func() { c.refreshing <- struct{}{} }()
	case <-ctx.Done():
		return wire.Session{}, ctx.Err()
	}
	c.mu.Lock()
	s, age, keyID := c.session, c.cfg.Now().Sub(c.got), c.keyID
	refresh := c.own && s.CloudToken == refused // otherwise a concurrent call has refreshed
	c.mu.Unlock()
	if s.RefreshToken == "" {
		return s, ErrSignedOut
	}
	if !refresh && age < time.Duration(s.ExpiresIn)*time.Second*4/5 {
		return s, nil
	}
	if keyID != "" {
		return c.SignInWithKey(ctx, keyID)
	}
	return c.Resume(ctx, s)
}

// KMSToken returns the token for the KMS. Use it as Config.Token in client/kms, together with
// AnotherKMSToken.
func (c *Client) KMSToken(ctx context.Context) (string, error) {
	s, err := c.Session(ctx)
	return s.KMSToken, err
}

// AnotherKMSToken returns a replacement for a token that the KMS rejected, or the same token if
// none is available. Use it as Config.Another in client/kms.
func (c *Client) AnotherKMSToken(ctx context.Context, refused string) (string, error) {
	s, err := c.Session(ctx)
	if err == nil && s.KMSToken == refused {
		s, err = c.tokens(ctx, s.CloudToken)
	}
	return s.KMSToken, err
}

// Appliance wraps a transport so that it authenticates requests to an appliance as the signed-in
// user, with the cloud token and a DPoP proof. While the identity service is unavailable, requests for
// meetings carry the last token, which a site that is cut off may accept.
func (c *Client) Appliance(way http.RoundTripper) http.RoundTripper {
	return proving{c, way, func(r *http.Request) (dpop.Request, error) { return dpop.Request{URL: r.URL.String()}, nil }}
}

// KeyService wraps a transport so that it authenticates KMS administration requests for a domain
// (docs/operate/kms.md), sent through an appliance's admin port. The proof covers the path and the body, so
// the appliance can neither alter nor forge a request. A request with a body must set GetBody.
func (c *Client) KeyService(domain string, way http.RoundTripper) http.RoundTripper {
	return proving{c, way, func(r *http.Request) (out dpop.Request, err error) {
		out.URL = "kms://" + domain + strings.TrimPrefix(r.URL.Path, "/admin")
		if r.GetBody != nil {
			var body io.ReadCloser
			if body, err = r.GetBody(); err == nil {
				out.Body, err = io.ReadAll(body)
			}
		}
		return out, err
	}}
}

// proving is an http.RoundTripper that adds the cloud token and a DPoP proof.
type proving struct {
	client *Client
	way    http.RoundTripper
	what   func(*http.Request) (dpop.Request, error) // returns the URL and body that the proof covers
}

// RoundTrip implements http.RoundTripper. After a 401 it retries once with the nonce that the
// appliance demands (after a restart, or with clock skew), and once with a refreshed token.
func (a proving) RoundTrip(r *http.Request) (*http.Response, error) {
	s, refreshErr := a.client.Session(r.Context())
	if refreshErr != nil {
		if !isOutage(refreshErr) || !strings.HasPrefix(r.URL.Path, "/api/v1/meetings") {
			return nil, refreshErr
		}
		a.client.mu.Lock()
		s = a.client.session
		a.client.mu.Unlock()
	}
	r = r.Clone(r.Context())
	for nonce, renewed := "", false; ; {
		if err := a.authorize(r, s.CloudToken, nonce); err != nil {
			return nil, err
		}
		response, err := a.way.RoundTrip(r)
		if err != nil || response.StatusCode != http.StatusUnauthorized || r.Body != nil && r.GetBody == nil {
			return response, err
		}
		wanted := response.Header.Get(dpop.NonceHeader)
		if wanted == "" || nonce != "" {
			if refreshErr != nil {
				_ = response.Body.Close() // it only says that the token has expired
				return nil, refreshErr
			}
			if renewed {
				return response, nil
			}
			fresh, err := a.client.tokens(r.Context(), s.CloudToken)
			if err != nil || fresh.CloudToken == s.CloudToken {
				return response, nil
			}
			s, renewed = fresh, true
		}
		if wanted != "" {
			nonce = wanted
		}
		if err := response.Body.Close(); err != nil {
			return nil, err
		}
		if r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// isOutage reports whether a refresh has failed without being refused.
func isOutage(err error) bool {
	if refusal, ok := errors.AsType[*Error](err); ok {
		return refusal.Status >= http.StatusInternalServerError
	}
	return !errors.Is(err, ErrSignedOut)
}

// authorize sets the Authorization and DPoP headers.
func (a proving) authorize(r *http.Request, token, nonce string) error {
	what, err := a.what(r)
	if err != nil {
		return err
	}
	what.Method, what.Token, what.Nonce = r.Method, token, nonce
	proof, err := dpop.Prove(a.client.cfg.Key, what, a.client.cfg.Now())
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", dpop.Scheme+" "+token)
	r.Header.Set(dpop.Header, proof)
	return nil
}

// SignOut signs this device out. The local session is discarded even if the request fails.
func (c *Client) SignOut(ctx context.Context) error {
	err := c.Do(ctx, http.MethodDelete, "/v1/session", nil, nil)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session = wire.Session{}
	return err
}

// Do sends an API request as the signed-in user. It encodes in as the JSON body and decodes the
// response into out; either may be nil. If the token is rejected, it retries once with a refreshed
// one. An error response is returned as *Error.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	s, err := c.Session(ctx)
	if err != nil {
		return err
	}
	err = c.send(ctx, method, path, s.CloudToken, in, out)
	var refused *Error
	if !errors.As(err, &refused) || refused.Status != http.StatusUnauthorized {
		return err
	}
	fresh, failed := c.tokens(ctx, s.CloudToken)
	if failed != nil || fresh.CloudToken == s.CloudToken {
		return err
	}
	return c.send(ctx, method, path, fresh.CloudToken, in, out)
}

// send signs and sends a request, and retries once if the service demands a nonce.
func (c *Client) send(ctx context.Context, method, path, token string, in, out any) error {
	for attempt := 0; ; attempt++ {
		err := c.try(ctx, method, path, token, in, out)
		var refused *Error
		if attempt == 0 && errors.As(err, &refused) && refused.Code == wire.CodeNonce {
			continue
		}
		return err
	}
}

func (c *Client) try(ctx context.Context, method, path, token string, in, out any) error {
	target := "identity://" + c.cfg.Domain + path
	c.mu.Lock()
	nonce := c.nonce
	c.mu.Unlock()
	what := dpop.Request{Method: method, URL: target, Token: token, Nonce: nonce}
	var text []byte
	if in != nil {
		var err error
		if text, err = json.Marshal(in); err != nil {
			return fmt.Errorf("identity: %w", err)
		}
		if c.cfg.Open {
			what.Body = text
		}
	}
	proof, err := dpop.Prove(c.cfg.Key, what, c.cfg.Now())
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.cfg.Domain+path, bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	r.Header.Set(dpop.Header, proof)
	if in != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if token != "" {
		r.Header.Set("Authorization", dpop.Scheme+" "+token)
	}
	response, err := c.cfg.HTTP.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	if fresh := response.Header.Get(dpop.NonceHeader); fresh != "" {
		c.mu.Lock()
		c.nonce = fresh
		c.mu.Unlock()
	}
	return read(response, out)
}

func read(response *http.Response, out any) error {
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	if response.StatusCode >= 400 {
		refused := &Error{}
		if json.Unmarshal(text, refused) != nil || refused.Status == 0 {
			refused = &Error{Status: response.StatusCode, Detail: response.Status}
		}
		return refused
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(text, out); err != nil {
		return fmt.Errorf("identity: %s: %w", response.Request.URL.Path, err)
	}
	return nil
}
