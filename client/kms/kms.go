// Package kms is the Go client of Sotto's key management service (docs/reference/kms-protocol.md), for bots,
// gateways, plaintext services and federated KMSes.
//
// Create a Client with New. A user's credentials come from package client/identity, a plaintext
// service's from ServiceCredentials. When the KMS rejects a request, the error wraps a *wire.Error.
//
// Guarantees:
//   - Nothing, including the token, is sent to a KMS that is not certified for the domain.
//   - The token is renewed before it expires.
//   - If the connection fails before the response arrives, the request is retried once with the
//     same request ID, so that it is not executed twice.
//   - Keys are not cached. The caller owns returned keys and should wipe them after use.
package kms

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Conn is a transport that carries whole frames in order. Send and Receive are called concurrently.
// Package kms/link implements it for WebSockets and byte streams.
type Conn interface {
	Receive(ctx context.Context) ([]byte, error)
	Send(ctx context.Context, frame []byte) error
	Close() error
}

// Config identifies the KMS and the caller. Set either Token and Key, or, for a federated KMS,
// Certificate.
//
// For a user account, take the values from a client/identity Client: Key is its device key, Token
// its KMSToken method, Another its AnotherKMSToken method, and its Bootstrap method returns Domain
// and Roots. A plaintext service gets Key and Token from ServiceCredentials.
type Config struct {
	// Domain is the organisation's mail domain, which is also the host in its key URIs.
	Domain string
	// Roots holds the CA certificates trusted for Domain. If nil, the system roots are used.
	Roots *x509.CertPool
	// LoadRoots, if set, replaces Roots. It is called whenever the KMS presents its certificate, so a
	// long-running client can follow a replacement.
	LoadRoots func() (*x509.CertPool, error)
	// Dial opens a connection to the KMS: link.Socket on a WebSocket to wss://HOST/kms/DOMAIN, or
	// link.Stream on its Unix socket.
	Dial func(context.Context) (Conn, error)

	// Client distinguishes the clients of one user, for example by device name.
	Client string
	// Token returns a token for this KMS that is bound to Key. It is called for each new session and
	// each renewal.
	Token func(context.Context) (string, error)
	// Key is the Ed25519 or P-256 key that proves possession of the token.
	Key crypto.Signer
	// Another returns a replacement for a token that the KMS rejected before its expiry, for example
	// because its signing key was revoked. It is called at most once per new session. If it is nil,
	// calls return the rejection.
	Another func(ctx context.Context, refused string) (string, error)
	// Certificate returns the certificate chain (DER, leaf first) and private key of a federated KMS.
	Certificate func() ([][]byte, crypto.Signer, error)

	// Suite is the cipher suite. The default is channel.Hybrid.
	Suite channel.Suite
	// Timeout bounds one request, including connecting and the retry. The default is 30 seconds.
	Timeout time.Duration
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
}

// ErrClosed is returned by calls after Close.
var ErrClosed = errors.New("kms: closed")

// ErrReset reports that the KMS ended the session and that a retry did not help.
var ErrReset = errors.New("kms: session reset")

// Client is a KMS client with one connection at a time. It is safe for concurrent use.
type Client struct {
	cfg Config

	connecting chan struct{} // lock that serializes connect; holds a value while free
	peer       *channel.Peer // cached server identity; guarded by connecting

	mu     sync.Mutex
	closed bool
	live   *session
}

// New returns a Client, which connects on its first call.
func New(cfg Config) (*Client, error) {
	if !wire.ValidHost(cfg.Domain) || cfg.Dial == nil || (cfg.Token == nil) == (cfg.Certificate == nil) || (cfg.Token == nil) != (cfg.Key == nil) {
		return nil, errors.New("kms: Config needs a valid Domain, Dial, and either Token and Key or Certificate")
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = 30 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Client{cfg: cfg, connecting: make(chan struct{}, 1)}
	c.connecting <- struct{}{}
	return c, nil
}

// Close closes the connection and waits for its goroutine. It may be called more than once.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	live := c.live
	c.live = nil
	c.mu.Unlock()
	if live != nil {
		live.Close(ErrClosed)
	}
	return nil
}

// Ping checks that the KMS is reachable and accepts the credentials.
func (c *Client) Ping(ctx context.Context) error {
	_, err := c.do(ctx, &wire.Request{Op: wire.OpPing})
	return err
}

// CreateKeys creates count keys. Unless resource is the zero URI they are bound to it, and the last
// becomes its current key.
func (c *Client) CreateKeys(ctx context.Context, count int, resource wire.URI) ([]wire.Key, error) {
	return extractKeys(c.do(ctx, &wire.Request{Op: wire.OpCreateKeys, Count: count, Resource: resource}))
}

func extractKeys(r *wire.Response, err error) ([]wire.Key, error) {
	if err != nil {
		return nil, err
	}
	return r.Keys, nil
}

// Key fetches a key by its URI.
func (c *Client) Key(ctx context.Context, key wire.URI) (wire.Key, error) {
	return c.key(ctx, &wire.Request{Op: wire.OpKey, Object: key})
}

// KeyFor fetches a key on behalf of a user. Only a federated KMS may call it.
func (c *Client) KeyFor(ctx context.Context, user string, key wire.URI) (wire.Key, error) {
	return c.key(ctx, &wire.Request{Op: wire.OpKey, Object: key, User: user})
}

// ResourceFor fetches a resource on behalf of a user, with one page of its authorizations: those
// after beyond, or the first page if beyond is the zero URI. Only a federated KMS may call it.
func (c *Client) ResourceFor(ctx context.Context, user string, resource, beyond wire.URI) (wire.Resource, error) {
	return extractResource(c.do(ctx, &wire.Request{Op: wire.OpResource, Object: resource, User: user, Beyond: beyond}))
}

// ResourceKeysFor fetches keys of a resource on behalf of a user. Only a federated KMS may call it.
func (c *Client) ResourceKeysFor(ctx context.Context, user string, resource wire.URI, which wire.Range) ([]wire.Key, error) {
	r := &wire.Request{Op: wire.OpResourceKeys, Object: resource, User: user, Count: which.Count}
	if which.After != 0 {
		r.BoundAfter = time.UnixMicro(which.After)
	}
	if which.Before != 0 {
		r.BoundBefore = time.UnixMicro(which.Before)
	}
	return extractKeys(c.do(ctx, r))
}

// Withdrawals long-polls for revocations. It returns the resources on which a user of the caller's
// domain lost authorization, and the cursor to pass as after in the next call. If after is 0, it
// returns only the cursor. Only a federated KMS may call it.
func (c *Client) Withdrawals(ctx context.Context, after int) ([]wire.URI, int, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpWithdrawals, After: after})
	if err != nil {
		return nil, 0, err
	}
	return r.Withdrawn, r.Last, nil
}

// BindKey binds an unbound key that the caller created to a resource.
func (c *Client) BindKey(ctx context.Context, key, resource wire.URI) (wire.Key, error) {
	return c.key(ctx, &wire.Request{Op: wire.OpBindKey, Object: key, Resource: resource})
}

func (c *Client) key(ctx context.Context, request *wire.Request) (wire.Key, error) {
	r, err := c.do(ctx, request)
	switch {
	case err != nil:
		return wire.Key{}, err
	case r.Key == nil:
		return wire.Key{}, fmt.Errorf("kms: %s: response contains no key", request.Op)
	}
	return *r.Key, nil
}

// CreateResource creates a resource with its keys and members. If it returns both a resource and an
// error, the resource was created but its list of authorizations is incomplete; call Resource to
// fetch it.
func (c *Client) CreateResource(ctx context.Context, with wire.NewResource) (wire.Resource, error) {
	op := wire.OpCreateResource
	if with.Lost != (wire.URI{}) {
		op = wire.OpRecreateResource
	}
	return c.resource(ctx, &wire.Request{
		Op: op, Object: with.Lost, AuthIDs: with.AuthIDs, ModeratorIDs: with.ModeratorIDs, Moderated: with.Moderated,
		KeyURIs: with.KeyURIs, Count: with.Count, Mark: wire.Mark(with.ReservedFor),
	})
}

// Resource fetches a resource with all its authorizations, up to 50 000. It returns no key
// material.
func (c *Client) Resource(ctx context.Context, resource wire.URI) (wire.Resource, error) {
	return c.resource(ctx, &wire.Request{Op: wire.OpResource, Object: resource})
}

// resource sends a request that returns a resource, then fetches the remaining pages of its
// authorizations.
func (c *Client) resource(ctx context.Context, request *wire.Request) (wire.Resource, error) {
	all, err := extractResource(c.do(ctx, request))
	if err != nil {
		return wire.Resource{}, err
	}
	for all.More && len(all.Authorizations) > 0 {
		last := all.Authorizations[len(all.Authorizations)-1].URI
		next, err := extractResource(c.do(ctx, &wire.Request{Op: wire.OpResource, Object: all.URI, Beyond: last}))
		if err != nil {
			return all, err
		}
		all.Authorizations = append(all.Authorizations, next.Authorizations...)
		all.More = next.More && len(next.Authorizations) > 0
		if len(all.Authorizations) > maxUsers {
			return all, fmt.Errorf("kms: %s: more than %d users", request.Op, maxUsers)
		}
	}
	return all, nil
}

// extractResource returns the resource of a response, with one page of authorizations.
func extractResource(r *wire.Response, err error) (wire.Resource, error) {
	switch {
	case err != nil:
		return wire.Resource{}, err
	case r.Resource == nil:
		return wire.Resource{}, errors.New("kms: response contains no resource")
	}
	return *r.Resource, nil
}

// maxUsers bounds the authorizations read for one resource, because a federated KMS could send
// pages forever.
const maxUsers = 50_000

// ResourceKeys fetches the latest count keys that were bound to a resource in [after, before). A
// zero time leaves that end open; a zero count means wire.MaxKeys.
func (c *Client) ResourceKeys(ctx context.Context, resource wire.URI, after, before time.Time, count int) ([]wire.Key, error) {
	return extractKeys(c.do(ctx, &wire.Request{Op: wire.OpResourceKeys, Object: resource, BoundAfter: after, BoundBefore: before, Count: count}))
}

// Authorize grants users access to a resource. An empty role means wire.Participant.
func (c *Client) Authorize(ctx context.Context, resource wire.URI, role wire.Role, ids ...string) ([]wire.Authorization, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpCreateAuthorization, Resource: resource, AuthIDs: ids, Role: role})
	if err != nil {
		return nil, err
	}
	return r.Authorizations, nil
}

// Deauthorize revokes an authorization and returns the URI of the resource's new current key.
func (c *Client) Deauthorize(ctx context.Context, authorization wire.URI) (wire.URI, error) {
	r, err := c.do(ctx, &wire.Request{Op: wire.OpDeleteAuthorization, Object: authorization})
	if err != nil {
		return wire.URI{}, err
	}
	return r.Current, nil
}

// do sends a request, and retries once if the session ends before the response arrives.
func (c *Client) do(ctx context.Context, r *wire.Request) (*wire.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	r.ID = id.Secret()
	for attempt := 0; ; attempt++ {
		s, err := c.connect(ctx)
		if err != nil {
			return nil, err
		}
		response, err := c.sendRequest(ctx, s, r)
		switch {
		case err == nil && response.Status == wire.StatusReset:
			s.End(ErrReset)
			err = response.Err()
		case err == nil && response.Err() != nil:
			return nil, fmt.Errorf("kms: %s: %w", r.Op, explainRefusal(response.Err()))
		case err == nil:
			return response, nil
		case ctx.Err() != nil:
			return nil, fmt.Errorf("kms: %s: %w", r.Op, ctx.Err())
		case errors.Is(err, errEncode):
			return nil, err
		}
		if attempt == 1 {
			return nil, fmt.Errorf("kms: %s: %w", r.Op, err)
		}
	}
}

// connect returns an authenticated session, renewing or replacing the current one as needed.
func (c *Client) connect(ctx context.Context) (*session, error) {
	select {
	case <-c.connecting:
		defer func() { c.connecting <- struct{}{} }()
	case <-ctx.Done():
		return nil, fmt.Errorf("kms: connect: %w", ctx.Err())
	}
	c.mu.Lock()
	live, closed := c.live, c.closed
	c.mu.Unlock()
	if closed {
		return nil, ErrClosed
	}
	if live != nil && live.Err() == nil {
		if c.cfg.Now().Before(live.renewAt()) {
			return live, nil
		}
		if err := c.renewSession(ctx, live); err == nil {
			return live, nil
		}
		live.End(ErrReset) // maximum lifetime or a rejected token; a new session reports the latter
	}
	s, err := c.openSession(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		s.End(ErrClosed)
		return nil, ErrClosed
	}
	c.live = s
	return s, nil
}
