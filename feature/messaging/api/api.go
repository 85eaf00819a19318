// Package api serves the messaging API (docs/reference/messaging-api.md): HTTP operations and the
// event socket.
//
// Call [New], add further operations with [Register], and mount the Server at wire.BasePath.
// Requests are authenticated and rate-limited before their body is read.
package api

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

// maxBodyBytes holds the largest message in base64, and the longest list of members.
const maxBodyBytes = 512 << 10

// Authenticator verifies cloud tokens and their DPoP proofs.
type Authenticator interface {
	// Authenticate returns the claims of the sender, or an error of package token, dpop or issuer.
	Authenticate(*http.Request) (token.Claims, error)
	// Nonce returns the nonce for a client that was refused with dpop.ErrNonce.
	Nonce() string
	// SignedOut reports whether the claims have been revoked since they were verified.
	SignedOut(token.Claims) bool
}

// Config configures a Server.
type Config struct {
	// ReportPresence publishes the presence of those watched accounts that have no sockets. It may be nil.
	ReportPresence func(ctx context.Context, watcher string, watched []string) error

	Service       *spaces.Service
	Hub           *hub.Hub
	Authenticator Authenticator
	// ListStatuses returns the statuses that a detailed watch reports. It may be nil.
	ListStatuses func(ctx context.Context, actor string, accounts []string) ([]wire.AccountStatus, error)
	// ReadRetentionDays returns the retention period of an organization's messages. It may be nil.
	ReadRetentionDays func(ctx context.Context, domain string) (int, error)
	// AttachRetention sets the Retention of local spaces. It may be nil.
	AttachRetention func(context.Context, []wire.Space) error
	// WritesPerSecond limits each account. It may read five times as often, and burst for ten seconds.
	WritesPerSecond int
	Federation      Federation // nil: no other installation takes part
	// GuardMembers runs a change of members, unless it refuses an added account. It may be nil.
	GuardMembers func(ctx context.Context, actor, space string, added []wire.Member, change func() error) error
	Log          *slog.Logger
}

// Stats counts since the start.
type Stats struct {
	Requests     int64 `metric:"requests_total" help:"HTTP requests and socket commands."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Requests without a valid token and proof."`
	RateLimited  int64 `metric:"rate_limited_total" help:"Requests refused by a rate limit."`
	Refused      int64 `metric:"refused_total" help:"Requests refused as malformed, too large, not allowed or conflicting."`
	Failed       int64 `metric:"failed_total" help:"Requests that failed because of the database or an internal error."`
}

// Server is the HTTP handler of the messaging API.
type Server struct {
	// HasWhiteboards reports whether an organization has turned whiteboards on. Set it before the first request.
	HasWhiteboards func(domain string) bool

	cfg           Config
	api           *httpapi.API
	reads, writes *limiter
	load          gcdefer.Load
	scopes        map[string][]string // by pattern of mux

	requests, unauthorized, rateLimited, refused, failed atomic.Int64

	mu      sync.Mutex // orders sockets.Add before Close
	closing chan struct{}
	sockets sync.WaitGroup
	devices deviceSockets
}

// New returns a Server with the operations on spaces and messages.
func New(cfg Config) *Server {
	if cfg.Federation == nil {
		cfg.Federation = standalone{}
	}
	if cfg.GuardMembers == nil {
		cfg.GuardMembers = func(_ context.Context, _, _ string, _ []wire.Member, change func() error) error { return change() }
	}
	s := &Server{cfg: cfg, scopes: map[string][]string{}, closing: make(chan struct{}), reads: newLimiter(5 * cfg.WritesPerSecond), writes: newLimiter(cfg.WritesPerSecond)}
	s.api = httpapi.New(httpapi.Config{
		Title: "Sotto messaging", DescriptionPath: descriptionPath, Security: httpapi.DPoP,
		OwnErrors: true, Transformers: []huma.Transformer{s.convertValidationError},
		IsLink:      func(ctx context.Context, _ *huma.Operation) bool { return CallerOf(ctx).ViaPeer },
		Description: "Spaces and their encrypted messages. See docs/reference/messaging-api.md for encryption and the event socket.",
	})
	s.registerSpaces()
	s.registerBookmarks()
	s.registerMessages()
	s.api.Mux.HandleFunc(wire.BasePath+"/", func(w http.ResponseWriter, _ *http.Request) {
		s.WriteError(w, wire.Errorf(wire.CodeNotFound, "no such operation; see %s", descriptionPath))
	})
	return s
}

const descriptionPath = wire.BasePath + "/openapi.json"

// Caller is the authenticated sender of a request.
type Caller struct {
	Account string
	Claims  token.Claims
	// ViaPeer means that another installation has forwarded the request, and has checked its query.
	ViaPeer bool
}

type callerKey struct{}

// CallerOf returns the sender of the request that an operation handles.
func CallerOf(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// Body is the output of an operation with a JSON response.
type Body[T any] struct{ Body T }

// Reply converts the results of a service call to those of an operation.
func Reply[T any](body T, err error) (*Body[T], error) { return &Body[T]{body}, err }

// Register adds an operation, whose path is relative to wire.BasePath. Errors other than
// *wire.Problem are logged and hidden from the client. Call it before the first request.
func Register[I, O any](s *Server, op huma.Operation, handle func(ctx context.Context, actor string, in *I) (*O, error)) {
	op.Path, op.Security = wire.BasePath+op.Path, []map[string][]string{{"dpop": {}, "token": {}}}
	s.scopes[op.Method+" "+op.Path] = listScopes(op.OperationID)
	if op.MaxBodyBytes == 0 {
		op.MaxBodyBytes = maxBodyBytes
	}
	problem := s.api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[wire.Problem](), true, "")
	if op.Responses == nil {
		op.Responses = map[string]*huma.Response{}
	}
	for _, status := range []string{"4XX", "5XX"} {
		op.Responses[status] = &huma.Response{Description: "Error", Content: map[string]*huma.MediaType{"application/problem+json": {Schema: problem}}}
	}
	huma.Register(s.api, op, func(ctx context.Context, in *I) (*O, error) {
		tracing.SetRoute(ctx, op.Path)
		out, err := handle(ctx, CallerOf(ctx).Account, in)
		if err != nil {
			return nil, s.toProblem(err)
		}
		return out, nil
	})
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("X-Content-Type-Options", "nosniff")
	// No request is authorized by a cookie or an address, so pages of any origin may call.
	header.Set("Access-Control-Allow-Origin", "*")
	header.Set("Access-Control-Expose-Headers", dpop.NonceHeader+", Retry-After, WWW-Authenticate")
	switch {
	case r.Method == http.MethodOptions:
		header.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE")
		header.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, "+dpop.Header)
		header.Set("Access-Control-Max-Age", "7200")
		w.WriteHeader(http.StatusNoContent)
	case r.URL.Path == descriptionPath:
		s.api.ServeDescription(w, r)
	case r.URL.Path == wire.SocketPath, r.URL.Path == wire.SendSocketPath:
		s.serveSocket(w, r)
	default:
		s.serveOperation(w, r)
	}
}

// Describe returns the OpenAPI document.
func (s *Server) Describe() []byte { return s.api.Describe() }

func (s *Server) serveOperation(w http.ResponseWriter, r *http.Request) {
	caller, err := s.authenticate(r)
	if err != nil {
		s.requests.Add(1)
		s.WriteError(w, err)
		return
	}
	s.ServeAs(w, r, caller)
}

// ServeAs runs an operation for a caller that has been authenticated.
func (s *Server) ServeAs(w http.ResponseWriter, r *http.Request, caller Caller) {
	s.requests.Add(1)
	s.load.CountRequest()
	limits := s.writes
	if r.Method == http.MethodGet || isWhiteboardPath(r.URL.Path) { // drawing must not use up the rate of messages
		limits = s.reads
	}
	if !limits.allow(caller.Account) {
		s.WriteError(w, wire.Errorf(wire.CodeRateLimited, "too many requests; the limit is %d per second", limits.perSecond))
		return
	}
	if err := s.checkRequestScope(w, r, caller); err != nil {
		s.WriteError(w, err)
	} else if err := s.checkInput(r, caller); err != nil {
		s.WriteError(w, err)
	} else if forwarded, err := s.cfg.Federation.Forward(w, r, caller); err != nil {
		s.WriteError(w, err)
	} else if !forwarded {
		s.api.Mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, caller)))
	}
}

// checkInput precedes forwarding, because the installation of a space ignores the parameters that it does not know.
func (s *Server) checkInput(r *http.Request, caller Caller) error {
	if caller.ViaPeer {
		return nil
	}
	if refusal := s.api.CheckInput(r); refusal != nil {
		const status = http.StatusUnprocessableEntity
		return &wire.Problem{Status: status, Title: http.StatusText(status), Code: wire.CodeBadRequest, Detail: refusal.Error()}
	}
	return nil
}

func (s *Server) authenticate(r *http.Request) (Caller, error) {
	claims, err := s.cfg.Authenticator.Authenticate(r)
	account := wire.AccountName(claims.Subject, claims.Domain)
	switch {
	case errors.As(err, new(*wire.Problem)):
		return Caller{}, err
	case errors.Is(err, dpop.ErrNonce):
		return Caller{}, wire.Errorf(wire.CodeNonce, "repeat the request with the nonce")
	case errors.Is(err, dpop.ErrBusy):
		return Caller{}, wire.Errorf(wire.CodeRateLimited, "too many requests")
	case err != nil || !wire.IsAccount(account):
		s.cfg.Log.Debug("messaging authentication failed", "cause", err)
		return Caller{}, wire.Errorf(wire.CodeUnauthorized, "not signed in, or the session has expired")
	}
	budget.Release(r.Context())
	caller := Caller{Account: account, Claims: claims}
	if isCompliancePath(r.URL.Path) {
		return caller, nil
	}
	if isWhiteboardPath(r.URL.Path) && !s.hasWhiteboards(account) { // also in the spaces of other organizations
		return caller, wire.Errorf(wire.CodeFeatureDisabled, "whiteboards are turned off for %s", claims.Domain)
	}
	return caller, caller.RequireFeature(featureswitch.Messaging)
}

// WriteError answers a request with an error.
func (s *Server) WriteError(w http.ResponseWriter, err error) {
	problem := s.toProblem(err)
	switch problem.Code {
	case wire.CodeNonce:
		w.Header().Set(dpop.NonceHeader, s.cfg.Authenticator.Nonce())
		w.Header().Set("WWW-Authenticate", `DPoP error="use_dpop_nonce"`) // RFC 9449 §9
	case wire.CodeUnauthorized:
		w.Header().Set("WWW-Authenticate", `DPoP error="invalid_token", algs="ES256 EdDSA"`)
	case wire.CodeRateLimited:
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", problem.ContentType(""))
	w.WriteHeader(problem.Status)
	_ = json.NewEncoder(w).Encode(problem) // the client may have disconnected
}

// toProblem counts an error and returns what the client may know of it.
func (s *Server) toProblem(err error) *wire.Problem {
	problem, ok := errors.AsType[*wire.Problem](err)
	switch {
	case ok:
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrUnknown), errors.Is(err, store.ErrClosed), errors.Is(err, context.Canceled):
		problem = wire.Errorf(wire.CodeUnavailable, "the database is unavailable; repeat the request").WithCause(causes.DatabaseUnavailable)
	default:
		s.cfg.Log.Error("messaging request failed", "err", err)
		problem = wire.Errorf(wire.CodeInternal, "internal error; repeat the request")
	}
	switch {
	case problem.Status == http.StatusUnauthorized:
		s.unauthorized.Add(1)
	case problem.Status == http.StatusTooManyRequests:
		s.rateLimited.Add(1)
	case problem.Status >= http.StatusInternalServerError:
		s.failed.Add(1)
	default:
		s.refused.Add(1)
	}
	return problem
}

// convertValidationError gives huma's own errors the form of all others, without echoing the input.
func (s *Server) convertValidationError(_ huma.Context, _ string, body any) (any, error) {
	model, ok := body.(*huma.ErrorModel)
	if !ok {
		return body, nil
	}
	details := []string{model.Detail}
	for _, e := range model.Errors[:min(len(model.Errors), 5)] {
		details = append(details, e.Location+": "+e.Message)
	}
	problem := &wire.Problem{Status: model.Status, Title: model.Title, Code: wire.CodeBadRequest, Detail: strings.Join(details, "; ")}
	if model.Status == http.StatusRequestEntityTooLarge {
		problem.Code = wire.CodeTooLarge
	}
	return s.toProblem(problem), nil
}

// Stats returns the counters.
func (s *Server) Stats() Stats {
	return Stats{s.requests.Load(), s.unauthorized.Load(), s.rateLimited.Load(), s.refused.Load(), s.failed.Load()}
}

// Close closes the event sockets and waits for them. It may be called twice.
func (s *Server) Close() {
	s.mu.Lock()
	select {
	case <-s.closing:
	default:
		close(s.closing)
	}
	s.mu.Unlock()
	s.sockets.Wait()
}
