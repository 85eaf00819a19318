package kms

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/internal/chanserver"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Cause is the reason why a session was refused. It goes to the Journal, never to the client.
type Cause string

// The causes. Their values are stored in audit records.
const (
	CauseToken     Cause = "token is not one, or not signed by whom is trusted"
	CauseExpired   Cause = "token has expired"
	CauseAudience  Cause = "token is for another audience"
	CauseDomain    Cause = "token is of another domain"
	CauseUnbound   Cause = "token names no key"
	CauseKey       Cause = "token names another key"
	CauseSignature Cause = "signature is not over this session"
	CauseOther     Cause = "fresh token is of another user or key"
	CausePeer      Cause = "certificate of another KMS is not accepted"
	CauseGate      Cause = "shut out"
	CauseEarly     Cause = "request before the session was opened"

	CauseCommandToken Cause = "cloud token of a command is invalid or belongs to another device"

	causeKeysUnavailable Cause = "service accounts cannot be read"
)

// connection implements chanserver.Handler: it authenticates the sessions of one connection and
// dispatches their requests.
type connection struct {
	server *Server
	conn   *chanserver.Conn

	// Owned by the goroutine that runs Serve.
	authDeadline time.Time // by when the client must authenticate; zero once it has
	binding      []byte
	proof        string       // thumbprint of the key that the session was opened with
	until        time.Time    // when the token or the session expires; zero until authenticated
	longest      time.Time    // when the session expires regardless of renewals
	bearer       wire.Bearer  // the current token; empty for a peer KMS
	scoped       token.Claims // of bearer, for its scopes
	judged       int64        // Server.judgements when bearer was last verified

	mu     sync.Mutex
	caller wire.Caller
}

func (c *connection) who() wire.Caller {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.caller
}

func (c *connection) authenticated() bool { return !c.until.IsZero() }

// ReadTimeout returns the time until the session expires or, before authentication, what remains of
// Config.Handshake. Frames do not extend either.
func (c *connection) ReadTimeout() time.Duration {
	now := c.server.cfg.Now()
	if c.authenticated() {
		c.authDeadline = time.Time{}
		return c.until.Sub(now)
	}
	if c.authDeadline.IsZero() {
		c.authDeadline = now.Add(c.server.cfg.Handshake)
	}
	return c.authDeadline.Sub(now)
}

// CheckFrame rejects Data frames of unknown or expired sessions. It allows another handshake only
// after authentication, because a handshake costs the client much less than the server.
func (c *connection) CheckFrame(ctx context.Context, frame []byte) *chanserver.Rejection {
	current, established := c.conn.Session()
	switch channel.KindOf(frame) {
	case channel.KindOpen:
		if established && !c.authenticated() {
			return c.conn.Reject(channel.ReasonRefused)
		}
	case channel.KindData:
		if id, _ := channel.DataSession(frame); !established || id != current {
			return &chanserver.Rejection{Session: id, Reason: channel.ReasonUnknown, KeepOpen: true}
		}
		if c.authenticated() && !c.server.cfg.Now().Before(c.until) {
			return c.conn.Reject(channel.ReasonExpired)
		}
		if cause := c.reverifyToken(); cause != "" {
			c.refused(ctx, c.who(), cause)
			return c.conn.Reject(channel.ReasonExpired)
		}
	}
	return nil
}

func (c *connection) SessionStarted(suite channel.Suite, binding []byte) {
	id, _ := c.conn.Session()
	c.binding = binding
	c.mu.Lock()
	defer c.mu.Unlock()
	c.caller = wire.Caller{Suite: suite.String(), Session: id.String()}
}

func (c *connection) SessionEnded() {
	clear(c.binding)
	c.binding, c.proof = nil, ""
	c.until, c.longest = time.Time{}, time.Time{}
	c.bearer, c.judged, c.scoped = wire.Bearer{}, 0, token.Claims{}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.caller = wire.Caller{}
}

// HandleMessage answers session requests itself and runs all others concurrently.
func (c *connection) HandleMessage(ctx context.Context, plaintext []byte) bool {
	c.server.count(func(n *Counts) { n.Requests++ })
	r, refusal := wire.ParseRequest(plaintext, c.server.cfg.Host)
	clear(plaintext)
	switch {
	case !c.authenticated() && (refusal != nil || r.Op != wire.OpOpenSession):
		c.refused(ctx, c.who(), CauseEarly)
		c.answer(ctx, wire.Refusal(r.ID, refuseAuthentication(CauseEarly)))
		return false
	case refusal != nil:
		return c.answer(ctx, wire.Refusal(r.ID, refusal))
	case r.Op == wire.OpOpenSession && c.authenticated():
		return c.answer(ctx, wire.Refusal(r.ID, wire.Refuse(wire.StatusConflict, "the session is already open")))
	case r.Op == wire.OpOpenSession:
		return c.authenticate(ctx, r)
	case r.Op == wire.OpRenewSession:
		return c.renew(ctx, r)
	case r.Op == wire.OpCloseSession:
		c.conn.Wait()
		c.answer(ctx, &wire.Response{ID: r.ID, Status: wire.StatusNoContent})
		return false
	}
	who := c.who()
	who.Owner, who.LeaveOnly, who.Integration = c.scoped.Owner, !c.scoped.Allows(token.ScopeMembers), c.scoped.IsIntegration()
	if scopes := listScopes(r.Op); !c.scoped.Allows(scopes...) && !isSignInCommand(r, c.scoped) {
		who.Request = r.ID
		c.refused(ctx, who, causeScope)
		return c.answer(ctx, wire.Refusal(r.ID, wire.Refuse(wire.StatusForbidden, token.DescribeMissingScope(scopes...))))
	}
	claims := c.scoped
	return c.conn.Go(ctx, func() bool { return c.answer(ctx, c.server.handle(ctx, who, claims, r)) })
}

// reverifyToken verifies the session's token again if Rejudge was called since the last check, and
// returns the cause of a failure. Service tokens are skipped: verifying them needs the database, and
// their sessions must survive its outage. Forget ends those.
func (c *connection) reverifyToken() Cause {
	judgements := c.server.judgements.Load()
	if judgements == c.judged || c.bearer.Expose() == "" || c.who().Service != "" {
		return ""
	}
	_, cause := c.claims(c.bearer, c.server.cfg.Now())
	if cause == "" {
		c.judged = judgements
	}
	return cause
}

// answer sends a response, zeroizes the keys in it, and reports whether it was sent.
func (c *connection) answer(ctx context.Context, r *wire.Response) bool {
	defer r.Wipe()
	text, err := wire.AppendResponse(nil, r)
	if err != nil {
		c.server.parts.Log.Error("failed to encode response", slog.Any("err", err))
		if text, err = wire.AppendResponse(nil, wire.Refusal(r.ID, wire.Refuse(wire.StatusInternal, "the response is too large; request fewer items at a time"))); err != nil {
			return false
		}
	}
	return c.conn.Send(ctx, text) == nil
}

// refuseAuthentication returns the same response for every invalid credential. An outage gets another,
// because a service takes 401 for the withdrawal of its approval.
func refuseAuthentication(cause Cause) *wire.Error {
	if cause == causeKeysUnavailable {
		return wire.Refuse(wire.StatusUnavailable, "the KMS database is unavailable; try again")
	}
	return wire.Refuse(wire.StatusUnauthorized, "not authenticated")
}

func (c *connection) refused(ctx context.Context, who wire.Caller, cause Cause) {
	c.server.count(func(n *Counts) { n.Refused++ })
	c.server.parts.Journal.Refused(ctx, who, cause)
}

// authenticate handles the request that opens a session. A failure closes the connection.
func (c *connection) authenticate(ctx context.Context, r *wire.Request) bool {
	judged := c.server.judgements.Load() // read first, so that a concurrent Rejudge is not missed
	who, until, proof, cause := c.identify(r)
	who.Request = r.ID
	if cause == "" && c.server.parts.Gate.Admit(ctx, who) != nil {
		cause = CauseGate
	}
	if cause != "" {
		c.refused(ctx, who, cause)
		c.answer(ctx, wire.Refusal(r.ID, refuseAuthentication(cause)))
		return false
	}
	if err := c.server.parts.Journal.Opened(ctx, who); err != nil {
		c.server.parts.Log.Error("failed to record session in the audit log", slog.Any("err", err))
		c.answer(ctx, wire.Refusal(r.ID, wire.Refuse(wire.StatusUnavailable, "try again later")))
		return false
	}
	c.server.count(func(n *Counts) { n.Opened++ })
	c.longest = c.server.cfg.Now().Add(c.server.cfg.Session)
	c.until, c.proof = c.capped(until), proof
	c.bearer, c.judged = r.Client.Bearer, judged
	c.mu.Lock()
	c.caller = who
	c.mu.Unlock()
	c.conn.NoteCredential(cmp.Or(who.User, who.Peer))
	return c.answer(ctx, &wire.Response{ID: r.ID, Status: wire.StatusCreated, Session: &wire.Session{User: who.User, Expires: c.until}})
}

// capped limits an expiry time to the session's maximum lifetime.
func (c *connection) capped(until time.Time) time.Time {
	if until.After(c.longest) {
		return c.longest
	}
	return until
}

// identify verifies the credential of a request that opens a session.
func (c *connection) identify(r *wire.Request) (who wire.Caller, until time.Time, proof string, cause Cause) {
	who = c.who()
	who.Client = r.Client.ID
	now := c.server.cfg.Now()
	primary := c.server.parts.Primary
	if primary != nil && len(r.Client.Chain) == 0 { // it would bypass the primary's confirmation of sign-ins
		return who, until, "", causeSecondary
	}
	if len(r.Client.Chain) > 0 {
		who.Peer = r.Client.ID
		trust := channel.Trust{Domain: r.Client.ID, Roots: cmp.Or(primary, c.server.parts.Peers)}
		if trust.Roots == nil || (r.Client.ID == c.server.cfg.Host) != (primary != nil) || trust.VerifyPeer(r.Client.Chain, c.binding, r.Client.Signature, now) != nil {
			return who, until, "", CausePeer
		}
		return who, now.Add(c.server.cfg.Session), "", ""
	}
	claims, cause := c.claims(r.Client.Bearer, now)
	who.User, who.Domain, who.Device, who.Service, who.Token = claims.Subject, claims.Domain, claims.Device, claims.Service, claims.ID
	c.scoped = claims
	switch {
	case cause != "":
	case claims.Proof != r.Client.Key.Thumbprint():
		cause = CauseKey
	case !r.Client.Key.Verify(channel.ClientMessage(c.binding), r.Client.Signature):
		cause = CauseSignature
	}
	return who, claims.Expires, claims.Proof, cause
}

// claims verifies a token.
func (c *connection) claims(bearer wire.Bearer, now time.Time) (token.Claims, Cause) {
	claims, err := token.VerifyScoped(c.server.parts.Tokens.Verify, bearer.Expose(), token.KMS, now)
	switch {
	case errors.Is(err, token.ErrKeysUnavailable):
		return claims, causeKeysUnavailable
	case errors.Is(err, token.ErrExpired):
		return claims, CauseExpired
	case errors.Is(err, token.ErrAudience):
		return claims, CauseAudience
	case err != nil || claims.Subject == "":
		return claims, CauseToken
	case claims.Domain != c.server.cfg.Host:
		return claims, CauseDomain
	case claims.Proof == "":
		return claims, CauseUnbound
	}
	return claims, ""
}

// renew extends the session with a new token for the same user and key. After a failure the session
// continues until its current expiry.
func (c *connection) renew(ctx context.Context, r *wire.Request) bool {
	judged := c.server.judgements.Load()
	claims, cause := c.claims(r.Client.Bearer, c.server.cfg.Now())
	who := c.who()
	fresh := who
	fresh.Token, fresh.Device, fresh.Request = claims.ID, claims.Device, r.ID
	switch {
	case cause != "":
	case who.Peer != "" || claims.Subject != who.User || claims.Service != who.Service || claims.Proof != c.proof:
		cause = CauseOther
	case c.server.parts.Gate.Admit(ctx, fresh) != nil:
		cause = CauseGate
	}
	if cause != "" {
		c.refused(ctx, fresh, cause)
		return c.answer(ctx, wire.Refusal(r.ID, refuseAuthentication(cause)))
	}
	c.until, c.scoped = c.capped(claims.Expires), claims
	c.bearer, c.judged = r.Client.Bearer, judged
	c.mu.Lock()
	c.caller.Token, c.caller.Device = claims.ID, claims.Device
	c.mu.Unlock()
	return c.answer(ctx, &wire.Response{ID: r.ID, Status: wire.StatusOK, Session: &wire.Session{User: who.User, Expires: c.until}})
}
