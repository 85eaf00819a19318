package gateway

import (
	"context"
	"crypto/sha256"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// maxSessions leaves half of the streams of the link free: a session holds two.
	maxSessions       = 256
	maxActiveRequests = 8 // of one token
	sessionIdleTime   = 5 * time.Minute
	// maxFailures bounds the refused tokens of a source per sweep, and the attempts with each, because an
	// attempt costs a KMS request.
	maxFailures   = 30
	sweepInterval = time.Minute
)

func errBadToken() *wire.Problem {
	return wire.Errorf(wire.CodeUnauthorized, "the bearer token is missing, unknown or revoked")
}

func errBusy(detail string) *problem.Problem {
	return problem.Coded(http.StatusTooManyRequests, wire.CodeRateLimited, detail, "repeat the request later")
}

type tokenHash [sha256.Size]byte

// session is the client of one token.
type session struct {
	hash   tokenHash
	ready  chan struct{} // closed when client and err are set
	client *messaging.Client
	err    error

	// Guarded by the pool's mutex.
	active int
	used   time.Time
}

// sessionPool keeps the clients of recently used tokens.
type sessionPool struct {
	env       content.Env
	rootsFile string
	transport *http.Transport

	mu       sync.Mutex
	sessions map[tokenHash]*session // nil: stopped
	failures map[netip.Prefix]map[tokenHash]int
}

func newSessionPool(env content.Env, rootsFile string) *sessionPool {
	// The link is already protected, and carries what any client sends: ciphertext and metadata.
	transport := egress.NewDirectTransport(nil)
	transport.MaxIdleConnsPerHost, transport.IdleConnTimeout = 8, time.Minute
	transport.DialTLSContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return contentlink.DialTunnel(ctx, env.Core, contentlink.ClientTunnel)
	}
	return &sessionPool{env: env, rootsFile: rootsFile, transport: transport, sessions: map[tokenHash]*session{}, failures: map[netip.Prefix]map[tokenHash]int{}}
}

// acquire returns the signed-in session of a token, which the caller must release.
func (p *sessionPool) acquire(ctx context.Context, token string, source netip.Prefix) (*session, error) {
	parts := tokenSyntax().FindStringSubmatch(token)
	if parts == nil {
		return nil, errBadToken()
	}
	s, isNew, err := p.reserve(sha256.Sum256([]byte(token)), source)
	if err != nil {
		return nil, err
	}
	if isNew {
		s.client, s.err = p.connect(ctx, parts[1], parts[2], parts[3])
		close(s.ready)
	}
	<-s.ready // bounded by the context of the first request
	if s.err == nil {
		return s, nil
	}
	p.release(s, true)
	if describeError(s.err).Status < http.StatusInternalServerError {
		p.countFailure(s.hash, source)
	}
	return nil, s.err
}

// countFailure counts by token, so that a bot that repeats a revoked one does not lock out its neighbors.
func (p *sessionPool) countFailure(hash tokenHash, source netip.Prefix) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failures[source] == nil {
		p.failures[source] = map[tokenHash]int{}
	}
	p.failures[source][hash]++
}

func (p *sessionPool) reserve(hash tokenHash, source netip.Prefix) (s *session, isNew bool, err error) {
	var evicted *session
	defer func() { evicted.close() }()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch s = p.sessions[hash]; {
	case p.sessions == nil:
		return nil, false, wire.NoConsent()
	case s != nil && s.active >= maxActiveRequests:
		return nil, false, errBusy("too many requests of this token are in progress")
	case s != nil:
		s.active++
		return s, false, nil
	case len(p.failures[source]) >= maxFailures, p.failures[source][hash] >= maxFailures:
		return nil, false, errBusy("too many refused tokens from this address")
	case len(p.sessions) >= maxSessions:
		for _, other := range p.sessions {
			if other.active == 0 && (evicted == nil || other.used.Before(evicted.used)) {
				evicted = other
			}
		}
		if evicted == nil {
			return nil, false, errBusy("too many tokens have requests in progress")
		}
		delete(p.sessions, evicted.hash)
	}
	s = &session{hash: hash, ready: make(chan struct{}), active: 1}
	p.sessions[hash] = s
	return s, true, nil
}

func (p *sessionPool) connect(ctx context.Context, approval, keyID, secret string) (*messaging.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key, err := tokens{p.env}.deriveKey(ctx, keyID, secret)
	if err != nil {
		return nil, err
	}
	cfg := messaging.Config{Transport: p.transport, Key: key, SignIn: messaging.SignInWithKey(approval), Gateway: true}
	if cfg.URL, err = contentlink.FetchURL.Call(ctx, p.env.Core, struct{}{}); err != nil {
		return nil, err
	}
	if cfg.Roots, err = certfile.LoadPool(p.rootsFile); err != nil {
		return nil, err
	}
	return messaging.Connect(ctx, cfg)
}

// release ends a request. With discard, the next request of the token signs in again.
func (p *sessionPool) release(s *session, discard bool) {
	p.mu.Lock()
	s.active, s.used = s.active-1, time.Now()
	if discard && p.sessions[s.hash] == s {
		delete(p.sessions, s.hash)
	}
	unused := s.active == 0 && p.sessions[s.hash] != s
	p.mu.Unlock()
	if unused {
		s.close()
	}
}

// close erases the keys of a session, which may be nil.
func (s *session) close() {
	if s != nil && s.client != nil {
		_ = s.client.Close() // its connections may have been cut
	}
}

// run closes idle sessions, and all when the context ends. One that is in use is closed on its release.
func (p *sessionPool) run(ctx context.Context) error {
	defer p.transport.CloseIdleConnections()
	for stopped := false; !stopped; {
		stopped = !run.Sleep(ctx, sweepInterval)
		var idle []*session
		p.mu.Lock()
		for hash, s := range p.sessions {
			if s.active == 0 && (stopped || time.Since(s.used) > sessionIdleTime) {
				idle = append(idle, s)
				delete(p.sessions, hash)
			}
		}
		if clear(p.failures); stopped {
			p.sessions = nil
		}
		p.mu.Unlock()
		for _, s := range idle {
			s.close()
		}
	}
	return nil
}
