// Package authn authenticates the requests of the identity API by their token, DPoP proof and
// transport.
package authn

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/sealed"
)

// Authenticator identifies the caller of each operation, and checks what the operation requires of
// it.
type Authenticator struct {
	core            *core.Core
	keys            *tokens.Keys
	proofs          *dpop.Verifier // of signed-in devices
	anonymousProofs *dpop.Verifier // of all others, with a replay cache of their own
	issuerURL       string         // of the OAuth endpoints; may be empty
}

// New returns an Authenticator.
func New(core *core.Core, keys *tokens.Keys, proofs, anonymousProofs *dpop.Verifier, issuerURL string) *Authenticator {
	return &Authenticator{core: core, keys: keys, proofs: proofs, anonymousProofs: anonymousProofs, issuerURL: issuerURL}
}

// Authenticate is the middleware of all operations.
func (s *Authenticator) Authenticate(ctx huma.Context, next func(huma.Context)) {
	want, _ := ctx.Operation().Metadata[route.NeedsKey].(route.Needs)
	transport := core.GetTransport(ctx.Context())
	c, err := s.identifyCaller(ctx, want, transport)
	if err != nil {
		var denied *problem.Problem
		if !errors.As(err, &denied) {
			denied = core.Unavailable()
		}
		if denied.Status == http.StatusUnauthorized {
			ctx.SetHeader("WWW-Authenticate", `DPoP algs="ES256 EdDSA", error="`+denied.Code+`"`) // RFC 9449 §7.1
		}
		if denied.Code == wire.CodeInsufficientScope {
			ctx.SetHeader("WWW-Authenticate", token.FormatScopeChallenge())
		}
		if denied.Code == wire.CodeNonce {
			ctx.SetHeader(dpop.NonceHeader, s.proofs.Nonce())
		}
		ctx.SetHeader("Content-Type", "application/problem+json")
		ctx.SetStatus(denied.Status)
		route.WriteJSON(ctx.BodyWriter(), denied)
		return
	}
	c.Transport = transport
	next(huma.WithContext(ctx, core.WithCaller(ctx.Context(), c)))
}

// identifyCaller authenticates the sender of a request.
func (s *Authenticator) identifyCaller(ctx huma.Context, want route.Needs, transport core.Transport) (*core.Caller, error) {
	authorization := ctx.Header("Authorization")
	e := core.Entry{Event: ctx.Operation().OperationID}
	switch {
	case transport.Unprotected && want.Secret:
		return nil, s.core.ReportError(ctx.Context(), core.Refuse(e, core.CauseOpenWay, problem.New(http.StatusForbidden, "this operation carries secrets and requires the secure channel", "send it through the secure channel; see docs/reference/identity-api.md")))
	case want.Level == route.Public:
		return &core.Caller{}, nil
	case want.Level == route.SignedInOrOperator && transport.OperatorSocket && authorization == "":
		return core.NewOperator(s.core.Name), nil
	}
	r := dpop.Request{Method: ctx.Method(), URL: s.core.FormatURL(ctx.URL().Path)}
	if len(transport.Body) > 0 {
		r.Body = transport.Body
	}
	if want.Level == route.DeviceKey {
		key, err := s.anonymousProofs.Verify(ctx.Header(dpop.Header), r)
		if err != nil {
			return nil, s.refuseProof(ctx.Context(), e, err)
		}
		return &core.Caller{Key: key}, nil
	}
	scheme, text, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, dpop.Scheme) {
		text = ""
	}
	// One transaction reads the signing keys and the session. A fault of the token or the proof is reported first.
	c := new(core.Caller)
	var claims token.Claims
	var tokenErr, sessionErr error
	if err := s.core.View(ctx.Context(), func(tx *store.Tx) error {
		keys, err := s.keys.Load(tx)
		if err != nil {
			return err
		}
		claims, tokenErr = token.VerifyScoped(token.NewVerifier(keys.Valid...).Verify, text, token.Cloud, s.core.Now())
		e.Organisation, e.Actor, e.Device = claims.Domain, claims.Subject, claims.Device
		if tokenErr != nil {
			return nil
		}
		c.Device, c.Account, _, sessionErr = core.VerifySession(tx, claims.Device, &e)
		if errors.As(sessionErr, new(*core.Refusal)) {
			return nil
		}
		return sessionErr
	}); err != nil {
		return nil, s.core.ReportError(ctx.Context(), err)
	}
	switch {
	case errors.Is(tokenErr, token.ErrExpired):
		return nil, s.core.ReportError(ctx.Context(), core.Refuse(e, core.CauseExpired, core.Unauthorized()))
	case errors.Is(tokenErr, token.ErrAudience):
		return nil, s.core.ReportError(ctx.Context(), core.Refuse(e, core.CauseAudience, core.Unauthorized()))
	case tokenErr != nil:
		return nil, s.core.ReportError(ctx.Context(), core.Refuse(e, core.CauseToken, core.Unauthorized()))
	}
	r.Token = text
	err := s.proofs.VerifyFor(claims, ctx.Header(dpop.Header), r)
	if errors.Is(err, dpop.ErrTarget) && claims.IsApplication() && s.issuerURL != "" { // OAuth libraries sign the request URL
		r.URL = s.issuerURL + ctx.URL().Path
		err = s.proofs.VerifyFor(claims, ctx.Header(dpop.Header), r)
	}
	if err != nil {
		return nil, s.refuseProof(ctx.Context(), e, err)
	}
	if sessionErr == nil {
		sealed.NoteCredential(ctx.Context(), c.Account.ID)
		sessionErr = checkOperationScope(claims, e)
	}
	if sessionErr == nil && !c.Roles().May(want.Right) {
		sessionErr = core.Refuse(e, core.CauseRight+core.Cause(" "+string(want.Right)), core.Forbidden())
	}
	if sessionErr == nil && c.Device.IsIntegration() && !claims.IsApplication() && !slices.Contains(integrationOperations, e.Event) {
		sessionErr = core.Refuse(e, core.CauseRight+" do this as an integration", core.Forbidden())
	}
	return c, s.core.ReportError(ctx.Context(), sessionErr)
}

// refuseProof returns the error for an invalid DPoP proof.
func (s *Authenticator) refuseProof(ctx context.Context, e core.Entry, err error) error {
	cause := core.CauseProof
	switch {
	case errors.Is(err, dpop.ErrNonce):
		return problem.Coded(http.StatusUnauthorized, wire.CodeNonce, "the DPoP proof's timestamp or nonce is not current", "retry with a proof that contains the nonce from the header "+dpop.NonceHeader)
	case errors.Is(err, dpop.ErrBusy), errors.Is(err, dpop.ErrUnavailable):
		return core.Unavailable()
	case errors.Is(err, dpop.ErrSignature):
		cause = core.CauseSignature
	case errors.Is(err, dpop.ErrTarget):
		cause = core.CauseTarget
	case errors.Is(err, dpop.ErrToken):
		cause = core.CauseHash
	case errors.Is(err, dpop.ErrKey):
		cause = core.CauseKey
	case errors.Is(err, dpop.ErrBody):
		cause = core.CauseBody
	case errors.Is(err, dpop.ErrReplayed):
		cause = core.CauseReplayed
	}
	return s.core.ReportError(ctx, core.Refuse(e, cause, core.Unauthorized()))
}

// integrationOperations are all that an integration may do here: it acts in messaging only.
var integrationOperations = []string{"me", "search-directory", "look-up-directory"}

// checkOperationScope refuses an operation of this service that a token has no scope for. An
// operation that is not listed is closed to OAuth clients.
func checkOperationScope(claims token.Claims, e core.Entry) error {
	var scopes []string
	switch e.Event {
	case "sign-out":
		return nil
	case "me":
		scopes = []string{token.ScopeProfile}
	case "search-directory", "look-up-directory":
		scopes = []string{token.ScopeDirectory}
	}
	if claims.Allows(scopes...) {
		return nil
	}
	return core.Refuse(e, "token lacks the scope of the operation", problem.Coded(http.StatusForbidden, wire.CodeInsufficientScope, token.DescribeMissingScope(scopes...), ""))
}
