package kms

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/client/internal/chanclient"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/wire"
)

// errEncode marks a request that cannot be encoded, which is not retried.
var errEncode = errors.New("kms: cannot encode request")

// session is an authenticated secure-channel session.
type session struct {
	*chanclient.Session[*wire.Response]

	// Guarded by Client.connecting.
	renewedAt time.Time
	expiresAt time.Time
}

// renewAt returns when four fifths of the token's lifetime have passed.
func (s *session) renewAt() time.Time {
	return s.renewedAt.Add(s.expiresAt.Sub(s.renewedAt) * 4 / 5)
}

// openSession opens and authenticates a session. It retries once if the cached server identity is
// outdated, and once with Config.Another if the token is rejected.
func (c *Client) openSession(ctx context.Context) (*session, error) {
	var sent string
	next := c.cfg.Token
	credential := func(ctx context.Context) (_ string, err error) {
		sent, err = next(ctx)
		return sent, err
	}
	for refetched, replaced := false, false; ; {
		s, err := c.dialSession(ctx)
		if err != nil {
			if reset := (*chanclient.ResetError)(nil); refetched || !errors.As(err, &reset) || reset.Reason != channel.ReasonIdentity {
				return nil, wrapChannelError(err)
			}
			refetched, c.peer = true, nil
			continue
		}
		if err = c.authenticate(ctx, s, credential); err == nil {
			return s, nil
		}
		s.Close(err)
		if c.cfg.Another == nil || sent == "" || replaced || !errors.Is(err, wire.Refuse(wire.StatusUnauthorized, "")) {
			return nil, err
		}
		replaced = true
		rejected := sent
		next = func(ctx context.Context) (string, error) { return c.cfg.Another(ctx, rejected) }
	}
}

// dialSession dials, authenticates the KMS unless its identity is cached, and performs the handshake.
func (c *Client) dialSession(ctx context.Context) (_ *session, err error) {
	conn, err := c.cfg.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("dial: %w", err)
	}
	defer func() {
		if err != nil {
			_ = conn.Close()
		}
	}()
	if c.peer == nil || !c.cfg.Now().Before(c.peer.Until()) {
		trust := channel.Trust{Domain: c.cfg.Domain, Roots: c.cfg.Roots}
		if c.cfg.LoadRoots != nil {
			if trust.Roots, err = c.cfg.LoadRoots(); err != nil {
				return nil, fmt.Errorf("load roots: %w", err)
			}
		}
		if c.peer, err = chanclient.FetchPeer(ctx, conn, trust, c.cfg.Now); err != nil {
			return nil, err
		}
	}
	s, err := chanclient.Open(ctx, conn, c.peer, chanclient.Config[*wire.Response]{
		Suite: c.cfg.Suite, Decode: decodeResponse, Discard: (*wire.Response).Wipe, WrapError: wrapChannelError,
	})
	if err != nil {
		return nil, err
	}
	return &session{Session: s}, nil
}

func decodeResponse(plaintext []byte) (string, *wire.Response, error) {
	r, err := wire.ParseResponse(plaintext)
	if err != nil {
		return "", nil, err
	}
	return r.ID, r, nil
}

// wrapChannelError adds the package prefix, and turns a well-formed Reset frame into ErrReset.
func wrapChannelError(err error) error {
	if reset := (*chanclient.ResetError)(nil); errors.As(err, &reset) && reset.Err == nil {
		return fmt.Errorf("%w: %s", ErrReset, reset.Reason)
	}
	return fmt.Errorf("kms: %w", err)
}

// authenticate presents the token or certificate, with a signature over the channel binding.
func (c *Client) authenticate(ctx context.Context, s *session, credential func(context.Context) (string, error)) error {
	who := &wire.Client{ID: c.cfg.Client}
	binding := s.Binding()
	defer clear(binding)
	var err error
	if c.cfg.Certificate != nil {
		var key crypto.Signer
		if who.Chain, key, err = c.cfg.Certificate(); err == nil {
			who.Signature, err = channel.SignPeer(key, binding)
		}
	} else {
		if who.Key, err = token.NewProofKey(c.cfg.Key.Public()); err != nil {
			return fmt.Errorf("kms: %w", err)
		}
		if who.Signature, err = token.Prove(c.cfg.Key, channel.ClientMessage(binding)); err != nil {
			return fmt.Errorf("kms: %w", err)
		}
		var bearer string
		bearer, err = credential(ctx)
		who.Bearer = wire.NewBearer(bearer)
	}
	if err != nil {
		return fmt.Errorf("kms: credential: %w", err)
	}
	return c.extendSession(ctx, s, &wire.Request{Op: wire.OpOpenSession, Client: who})
}

// renewSession presents a new token in an open session.
func (c *Client) renewSession(ctx context.Context, s *session) error {
	if c.cfg.Token == nil {
		return ErrReset // a session authenticated by certificate is replaced, not renewed
	}
	bearer, err := c.cfg.Token(ctx)
	if err != nil {
		return fmt.Errorf("kms: credential: %w", err)
	}
	return c.extendSession(ctx, s, &wire.Request{Op: wire.OpRenewSession, Client: &wire.Client{ID: c.cfg.Client, Bearer: wire.NewBearer(bearer)}})
}

// extendSession sends a request that opens or renews the session, and records the new expiry.
func (c *Client) extendSession(ctx context.Context, s *session, r *wire.Request) error {
	r.ID = id.Secret()
	response, err := c.sendRequest(ctx, s, r)
	if err == nil {
		err = response.Err()
	}
	if err != nil {
		return fmt.Errorf("kms: %s: %w", r.Op, err)
	}
	if response.Session == nil || response.Session.Expires.IsZero() {
		return fmt.Errorf("kms: %s: response contains no session", r.Op)
	}
	if !response.Session.Expires.After(s.expiresAt) {
		return fmt.Errorf("%w: the session cannot be extended", ErrReset)
	}
	s.renewedAt, s.expiresAt = c.cfg.Now(), response.Session.Expires
	return nil
}

// sendRequest sends a request once and waits for its response.
func (c *Client) sendRequest(ctx context.Context, s *session, r *wire.Request) (*wire.Response, error) {
	plaintext, err := wire.AppendRequest(nil, r, c.cfg.Domain)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEncode, err)
	}
	return s.Call(ctx, r.ID, plaintext)
}
