package identity

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/dpop"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
)

// caller is who sends a request, as far as the operation needs to know.
type caller struct {
	operator bool           // by the way that the request came
	open     bool           // likewise: others can read the answer
	key      token.ProofKey // that was proved where no account was
	account  accountRow     // zero where only the key was proved
	device   deviceRow
}

// actor is what the audit calls the caller.
func (c *caller) actor() string {
	if c.operator {
		return "operator"
	}
	return c.account.id
}

func (c *caller) roles() policy.Roles {
	if c.operator {
		return policy.Roles{policy.Operator}
	}
	return c.account.roles
}

func (c *caller) entry(event, organisation, object string) entry {
	return entry{Organisation: organisation, Event: event, Actor: c.actor(), Device: c.device.id, Object: object}
}

type (
	operatorKey struct{} // in the context of requests that came by the operator's way
	bodyKey     struct{} // the body of requests that came by an open way
	callerKey   struct{}
)

func who(ctx context.Context) *caller {
	c, _ := ctx.Value(callerKey{}).(*caller)
	return c
}

// level is what an operation wants to know of its caller.
type level int

const (
	anybody     level = iota
	proven            // the key of his device
	signedIn          // his account
	administers       // likewise, or that he is the operator
)

// needs is what an operation wants: a level, and a right besides.
type needs struct {
	level  level
	right  policy.Right
	secret bool // question or answer has a password, a code or a token for the key service
}

const needsKey = "needs" // in an operation's Metadata

// strange is what every stranger is told.
func strange() *problem.Problem {
	return problem.New(http.StatusUnauthorized, "not signed in, or the session has ended", "refresh the session, or sign in")
}

// authenticate is the middleware before all operations.
func (s *Service) authenticate(ctx huma.Context, next func(huma.Context)) {
	want, _ := ctx.Operation().Metadata[needsKey].(needs)
	c, err := s.identify(ctx, want)
	if err != nil {
		var told *problem.Problem
		if !errors.As(err, &told) {
			told = busy()
		}
		if told.Status == http.StatusUnauthorized {
			ctx.SetHeader("WWW-Authenticate", `DPoP algs="ES256 EdDSA", error="`+told.Code+`"`) // RFC 9449 §7.1
		}
		if told.Code == wire.CodeInsufficientScope {
			ctx.SetHeader("WWW-Authenticate", token.FormatScopeChallenge())
		}
		if told.Code == wire.CodeNonce {
			ctx.SetHeader(dpop.NonceHeader, s.proofs.Nonce())
		}
		ctx.SetHeader("Content-Type", "application/problem+json")
		ctx.SetStatus(told.Status)
		writeJSON(ctx.BodyWriter(), told)
		return
	}
	next(huma.WithValue(ctx, callerKey{}, c))
}

// identify finds out who sends a request.
func (s *Service) identify(ctx huma.Context, want needs) (*caller, error) {
	shown := ctx.Header("Authorization")
	e := entry{Event: ctx.Operation().OperationID}
	body, open := ctx.Context().Value(bodyKey{}).([]byte)
	switch operator, _ := ctx.Context().Value(operatorKey{}).(bool); {
	case open && want.secret:
		return nil, s.answer(ctx.Context(), refuse(e, CauseOpenWay, problem.New(http.StatusForbidden, "this operation carries secrets and requires the secure channel", "send it through the secure channel; see docs/reference/identity-api.md")))
	case want.level == anybody:
		return &caller{}, nil
	case want.level == administers && operator && shown == "":
		return &caller{operator: true}, nil
	}
	r := dpop.Request{Method: ctx.Method(), URL: s.url(ctx.URL().Path)}
	if open && len(body) > 0 {
		r.Body = body
	}
	if want.level == proven {
		key, err := s.strangers.Verify(ctx.Header(dpop.Header), r)
		if err != nil {
			return nil, s.unproven(ctx.Context(), e, err)
		}
		return &caller{key: key}, nil
	}
	scheme, text, _ := strings.Cut(shown, " ")
	if !strings.EqualFold(scheme, dpop.Scheme) {
		text = ""
	}
	// One look at the database: whose signature counts, and whose device it is. The token and its key are judged first.
	c := &caller{open: open}
	var claims token.Claims
	var untrue, shut error
	if err := s.cfg.Store.View(ctx.Context(), func(tx *store.Tx) error {
		keys, err := s.signers(tx)
		if err != nil {
			return err
		}
		claims, untrue = token.VerifyScoped(token.NewVerifier(keys.count...).Verify, text, token.Cloud, s.cfg.Now())
		e.Organisation, e.Actor, e.Device = claims.Domain, claims.Subject, claims.Device
		if untrue != nil {
			return nil
		}
		c.device, c.account, _, shut = s.owner(tx, claims.Device, &e)
		if errors.As(shut, new(*refusal)) {
			return nil
		}
		return shut
	}); err != nil {
		return nil, s.answer(ctx.Context(), err)
	}
	switch {
	case errors.Is(untrue, token.ErrExpired):
		return nil, s.answer(ctx.Context(), refuse(e, CauseExpired, strange()))
	case errors.Is(untrue, token.ErrAudience):
		return nil, s.answer(ctx.Context(), refuse(e, CauseAudience, strange()))
	case untrue != nil:
		return nil, s.answer(ctx.Context(), refuse(e, CauseToken, strange()))
	}
	r.Token = text
	err := s.proofs.VerifyFor(claims, ctx.Header(dpop.Header), r)
	if errors.Is(err, dpop.ErrTarget) && claims.IsApplication() && s.cfg.OAuthIssuer != "" { // OAuth libraries sign the request URL
		r.URL = s.cfg.OAuthIssuer + ctx.URL().Path
		err = s.proofs.VerifyFor(claims, ctx.Header(dpop.Header), r)
	}
	if err != nil {
		return nil, s.unproven(ctx.Context(), e, err)
	}
	if shut == nil {
		shut = checkOperationScope(claims, e)
	}
	if shut == nil && !c.roles().May(want.right) {
		shut = refuse(e, CauseRight+Cause(" "+string(want.right)), forbidden())
	}
	if shut == nil && c.device.isIntegration() && !claims.IsApplication() && !slices.Contains(integrationOperations, e.Event) {
		shut = refuse(e, CauseRight+" do this as an integration", forbidden())
	}
	return c, s.answer(ctx.Context(), shut)
}

// url is what proofs for this service name, whatever way a request comes.
func (s *Service) url(path string) string { return "identity://" + s.cfg.Name + path }

func forbidden() *problem.Problem {
	return problem.New(http.StatusForbidden, "your roles do not allow that", "")
}

// unproven answers who has no good proof.
func (s *Service) unproven(ctx context.Context, e entry, err error) error {
	cause := CauseProof
	switch {
	case errors.Is(err, dpop.ErrNonce):
		return problem.Coded(http.StatusUnauthorized, wire.CodeNonce, "the DPoP proof's timestamp or nonce is not current", "retry with a proof that contains the nonce from the header "+dpop.NonceHeader)
	case errors.Is(err, dpop.ErrBusy):
		return busy()
	case errors.Is(err, dpop.ErrSignature):
		cause = CauseSignature
	case errors.Is(err, dpop.ErrTarget):
		cause = CauseTarget
	case errors.Is(err, dpop.ErrToken):
		cause = CauseHash
	case errors.Is(err, dpop.ErrKey):
		cause = CauseKey
	case errors.Is(err, dpop.ErrBody):
		cause = CauseBody
	case errors.Is(err, dpop.ErrReplayed):
		cause = CauseReplayed
	}
	return s.answer(ctx, refuse(e, cause, strange()))
}
