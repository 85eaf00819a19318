// Package kms implements the key management service (KMS) protocol server: it authenticates
// secure-channel sessions and dispatches their requests (docs/reference/kms-protocol.md).
//
// Create a Server with New and call Serve for each connection, over any transport. The server stores
// no keys, makes no access decisions (see kms/keyring) and cannot issue tokens.
//
// Guarantees:
//   - No request other than opening a session is answered until a token for this KMS is verified
//     and possession of its key is proved inside the channel.
//   - Every failed authentication gets the same response; only the Journal learns the cause.
//   - Each request runs as the session's caller, while the token is valid and the Gate admits it.
//   - Keys are zeroized after they are sent.
package kms

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/internal/chanserver"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Conn carries frames, in order. Send and Receive may run beside each other. A frame that was received belongs to the receiver.
type Conn interface {
	Receive(ctx context.Context) ([]byte, error)
	Send(ctx context.Context, frame []byte) error
	Close() error
}

// Keys is what the server asks about single keys. What is returned belongs to the server, which overwrites it: no part of it may be
// kept. An error that is a *wire.Error reaches the client, any other one is logged and reaches it as 500.
type Keys interface {
	// CreateKeys makes keys, bound to the resource unless that is zero, the last of them its current one.
	CreateKeys(ctx context.Context, who wire.Caller, count int, resource wire.URI) ([]wire.Key, error)
	Key(ctx context.Context, who wire.Caller, key wire.URI) (wire.Key, error)
	BindKey(ctx context.Context, who wire.Caller, key, resource wire.URI) (wire.Key, error)
	ResourceKeys(ctx context.Context, who wire.Caller, resource wire.URI, which wire.Range) ([]wire.Key, error)
}

// Resources is what it asks about resources and who is authorised on them, by the rules of Keys.
type Resources interface {
	CreateResource(ctx context.Context, who wire.Caller, with wire.NewResource) (wire.Resource, error)
	// Resource has the authorizations beyond one, all from the first if that is zero, in an order of its own: at least as many as an answer can hold,
	// unless it says that there are more.
	Resource(ctx context.Context, who wire.Caller, resource, beyond wire.URI) (wire.Resource, error)
	Authorize(ctx context.Context, who wire.Caller, resource wire.URI, ids []string, role wire.Role) ([]wire.Authorization, error)
	// Deauthorize returns what was removed and the new current key of the resource.
	Deauthorize(ctx context.Context, who wire.Caller, authorization wire.URI) (wire.Authorization, wire.URI, error)
	// Withdrawals tells another KMS on which resources users of its domain are authorised no more, and the number to ask with again.
	Withdrawals(ctx context.Context, who wire.Caller, after int) ([]wire.URI, int, error)
}

// Holder is what hands out what it holds, by the rules of Keys: the parts above for what is this KMS's, kms/abroad for what others hold.
type Holder interface {
	Key(ctx context.Context, who wire.Caller, key wire.URI) (wire.Key, error)
	ResourceKeys(ctx context.Context, who wire.Caller, resource wire.URI, which wire.Range) ([]wire.Key, error)
	Resource(ctx context.Context, who wire.Caller, resource, beyond wire.URI) (wire.Resource, error)
}

// Journal is told who came. A session whose opening cannot be written down is not opened.
type Journal interface {
	Opened(ctx context.Context, who wire.Caller) error
	Refused(ctx context.Context, who wire.Caller, cause Cause)
}

// Gate says who is shut out although his token is good: a leaver, a lost device. It is asked before every request.
type Gate interface {
	Admit(ctx context.Context, who wire.Caller) error
}

// Tokens verifies. *token.Verifier does.
type Tokens interface {
	Verify(text string, audience token.Audience, now time.Time) (token.Claims, error)
}

// OpenGate shuts nobody out.
type OpenGate struct{}

// Admit implements Gate.
func (OpenGate) Admit(context.Context, wire.Caller) error { return nil }

// LogJournal writes to a log what a Journal is told.
type LogJournal struct{ Log *slog.Logger }

// Opened implements Journal.
func (j LogJournal) Opened(_ context.Context, who wire.Caller) error {
	j.Log.Info("session opened", attributes(who)...)
	return nil
}

// Refused implements Journal.
func (j LogJournal) Refused(_ context.Context, who wire.Caller, cause Cause) {
	j.Log.Warn("session refused", append(attributes(who), slog.String("cause", string(cause)))...)
}

func attributes(who wire.Caller) []any {
	return []any{
		slog.String("user", who.User), slog.String("domain", who.Domain), slog.String("client", who.Client), slog.String("service", who.Service),
		slog.String("peer", who.Peer), slog.String("token", who.Token), slog.String("suite", who.Suite), slog.String("session", who.Session),
	}
}

// Config is what a server goes by.
type Config struct {
	Host        string           // the domain whose keys it holds, as in their URLs
	Session     time.Duration    // how long a session lasts at most [1 h]
	Handshake   time.Duration    // how long a connection has to open one [10 s]
	Connections int              // how many there may be [10 000]
	Pending     int              // requests under way in one session [16]
	Now         func() time.Time // [time.Now]
}

// Consents reports the types of plaintext services that the organization consents to.
type Consents interface {
	HasConsent(ctx context.Context, service string) (bool, error)
}

// Parts is what a server asks.
type Parts struct {
	Keys      Keys
	Resources Resources
	Tokens    Tokens
	Journal   Journal        // [LogJournal]
	Gate      Gate           // [OpenGate]
	Abroad    Abroad         // what KMSes of other domains hold; nil: its own users do not get that either
	Peers     *x509.CertPool // who certifies other KMSes; nil: none may ask
	Log       *slog.Logger   // [discards]
	Consents  Consents       // nil: a ping reports no consent

	Disclosures Disclosures // nil: all are refused
	Commands    Commands    // nil: all are refused
	Memberships Memberships // nil: all are refused
	Groups      Groups      // nil: the KMS has no identity service
	SignIns     SignIns     // nil: no sign-in needs confirmation
	Certifier   Certifier   // nil: all are refused
	Sources     Sources     // nil: all are refused

	OpenResources OpenResources // nil: all are refused
	Roles         Roles         // nil: all are refused

	Router Router // nil: this is the only KMS of its domain
	// Primary makes this a secondary KMS: it accepts only the KMS of its own domain that these roots
	// certify, and trusts it to authenticate callers.
	Primary *x509.CertPool
}

// Server is a KMS. All methods may be called from any goroutine.
type Server struct {
	cfg        Config
	parts      Parts
	channel    *chanserver.Server
	judgements atomic.Int64 // how often Rejudge was called

	mu     sync.Mutex
	open   map[*connection]struct{}
	counts Counts // Opened, Refused and Requests; channel counts the rest
}

// Counts is what happened since the start, and how many connections there are.
type Counts struct {
	Connections int   `metric:"connections" help:"Open client connections to the KMS."`
	Handshakes  int64 `metric:"handshakes_total" help:"Secure-channel handshakes answered by the KMS."`
	Opened      int64 `metric:"opened_total" help:"KMS sessions opened."`
	Refused     int64 `metric:"refused_total" help:"KMS sessions refused."`
	Requests    int64 `metric:"requests_total" help:"Requests received in KMS sessions."`
	Resets      int64 `metric:"resets_total" help:"Reset frames sent to clients, which must then start a new session."`
}

// New returns a server that is known by the identities, the newest first: the others are those that clients may still know.
func New(cfg Config, parts Parts, identities ...*channel.Identity) (*Server, error) {
	if !wire.ValidHost(cfg.Host) {
		return nil, errors.New("kms: Config.Host must be a lower-case domain name")
	}
	if parts.Keys == nil || parts.Resources == nil || parts.Tokens == nil {
		return nil, errors.New("kms: Parts.Keys, Parts.Resources and Parts.Tokens are required")
	}
	if cfg.Session == 0 {
		cfg.Session = time.Hour
	}
	if cfg.Handshake == 0 {
		cfg.Handshake = 10 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if parts.Log == nil {
		parts.Log = slog.New(slog.DiscardHandler)
	}
	if parts.Journal == nil {
		parts.Journal = LogJournal{parts.Log}
	}
	if parts.Gate == nil {
		parts.Gate = OpenGate{}
	}
	s := &Server{cfg: cfg, parts: parts, open: map[*connection]struct{}{}}
	s.channel = chanserver.New(chanserver.Config{MaxConnections: cfg.Connections, MaxPending: cfg.Pending, ResetOnTimeout: true, Log: parts.Log})
	return s, s.SetIdentities(identities...)
}

// SetIdentities replaces what the server is known by. Sessions that are open go on.
func (s *Server) SetIdentities(identities ...*channel.Identity) error {
	if err := s.channel.SetIdentities(identities...); err != nil {
		return fmt.Errorf("kms: %w", err)
	}
	return nil
}

// Counts returns what was counted.
func (s *Server) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, stats := s.counts, s.channel.Stats()
	c.Connections, c.Handshakes, c.Resets = stats.Connections, stats.Handshakes, stats.Resets
	return c
}

func (s *Server) count(what func(*Counts)) {
	s.mu.Lock()
	what(&s.counts)
	s.mu.Unlock()
}

// Forget ends the sessions of a user on a device at once, on all of them if that is empty; the Gate has to keep him out.
func (s *Server) Forget(user, device string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		if who := c.who(); who.User == user && (device == "" || who.Device == device) {
			c.conn.Abort()
		}
	}
}

// Rejudge has the token of each open session verified again before its next request. It is for when the Tokens have changed: a session ends
// whose token was signed with a key that counts no more.
func (s *Server) Rejudge() { s.judgements.Add(1) }

// Serve answers requests until the connection fails, ctx ends or the client violates the protocol.
// It then waits for pending requests and closes conn.
func (s *Server) Serve(ctx context.Context, conn Conn) {
	c := &connection{server: s}
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.open, c)
	}()
	s.channel.Serve(ctx, conn, func(accepted *chanserver.Conn) chanserver.Handler {
		c.conn = accepted
		s.mu.Lock()
		defer s.mu.Unlock()
		s.open[c] = struct{}{}
		return c
	})
}
