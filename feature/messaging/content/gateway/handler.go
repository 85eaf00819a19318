package gateway

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	requestTimeout  = 30 * time.Second
	transferTimeout = time.Hour
	maxBodyBytes    = 512 << 10
	descriptionPath = "/v1/openapi.json"
)

// call is the state of an authenticated request.
type call struct {
	client     *messaging.Client
	refused    bool // the token is no longer accepted
	restricted bool // the token lacks the scope members:write
}

type callKey struct{}

// newHandler authenticates a request before its body is read.
func newHandler(pool *sessionPool) http.Handler {
	api := httpapi.New(httpapi.Config{
		Title: "Sotto API gateway", DescriptionPath: descriptionPath,
		Description: "Messaging in plain JSON, as the account that has approved the token. See docs/develop/bots.md.",
	})
	registerSpaces(api)
	registerMessages(api)
	registerFiles(api)
	registerWebhooks(api)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if r.URL.Path == descriptionPath {
			api.ServeDescription(w, r)
			return
		}
		scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if !strings.EqualFold(scheme, "Bearer") {
			token = ""
		}
		s, err := pool.acquire(r.Context(), token, ratelimit.SourceOf(r.RemoteAddr))
		if err != nil {
			refusal := describeError(err)
			if refusal.Status == http.StatusUnauthorized {
				w.Header().Set("WWW-Authenticate", `Bearer error="invalid_token"`) // RFC 6750 §3
			} else if refusal.Status >= http.StatusInternalServerError && r.Context().Err() == nil {
				pool.env.Log.Warn("cannot sign in", "err", err)
			}
			refusal.Write(w)
			return
		}
		budget.Release(r.Context())
		c := &call{client: s.client, restricted: strings.Contains(token, "."+restrictedPrefix)}
		defer func() { pool.release(s, c.refused) }()
		api.Mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callKey{}, c)))
	})
}

// body is the input or the output of an operation with a JSON body.
type body[T any] struct{ Body T }

func reply[T any](value T, err error) (*body[T], error) { return &body[T]{value}, err }

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1" + path, Summary: summary, MaxBodyBytes: maxBodyBytes}
}

const timeoutKey = "timeout" // in the Metadata of an operation that may take longer than requestTimeout

func register[I, O any](api huma.API, op huma.Operation, handle func(context.Context, *messaging.Client, *I) (*O, error)) {
	registerCall(api, op, func(ctx context.Context, c *call, in *I) (*O, error) { return handle(ctx, c.client, in) })
}

// registerCall is register for an operation that needs more of the call than its client.
func registerCall[I, O any](api huma.API, op huma.Operation, handle func(context.Context, *call, *I) (*O, error)) {
	timeout, ok := op.Metadata[timeoutKey].(time.Duration)
	if !ok {
		timeout = requestTimeout
	}
	huma.Register(api, op, func(ctx context.Context, in *I) (*O, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		c := ctx.Value(callKey{}).(*call)
		out, err := handle(ctx, c, in)
		if err != nil {
			refusal := describeError(err)
			c.refused = refusal.Status == http.StatusUnauthorized
			return nil, refusal
		}
		return out, nil
	})
}

// describeError returns what the caller may know of an error.
func describeError(err error) *problem.Problem {
	if e, ok := errors.AsType[*problem.Problem](err); ok {
		return e
	}
	p := wire.Errorf(wire.CodeUnavailable, "the appliance or a service is unavailable; repeat the request")
	if e, ok := errors.AsType[*wire.Problem](err); ok {
		p = e
	} else if e, ok := errors.AsType[*messaging.Error](err); ok && e.Status >= http.StatusBadRequest && e.Status <= 599 {
		p = &wire.Problem{Status: e.Status, Code: e.Code, Detail: e.Detail, Cause: e.Cause, Subject: e.Subject}
	} else if e, ok := errors.AsType[*identity.Error](err); ok && e.Status >= http.StatusBadRequest && e.Status <= 599 {
		p = &wire.Problem{Status: e.Status, Code: e.Code, Detail: e.Detail}
	} else if e, ok := errors.AsType[*kmswire.Error](err); ok && e.Status >= http.StatusBadRequest && e.Status < kmswire.StatusReset {
		p = &wire.Problem{Status: e.Status, Code: wire.CodeBadRequest, Detail: "the KMS refuses the request of this account"}
		if detail, ok := strings.CutPrefix(e.Reason, wire.CodeDailyLimit+": "); ok {
			p.Code, p.Detail = wire.CodeDailyLimit, detail
		} else if e.Status == kmswire.StatusForbidden {
			p.Code = wire.CodeForbidden
		} else if e.Status == kmswire.StatusUnconfirmed {
			p = wire.Errorf(wire.CodeForbidden, "%s", e.Reason)
		}
	} else if errors.Is(err, messaging.ErrNoConsent) {
		p = wire.NoConsent()
	} else if errors.Is(err, messaging.ErrForeignMember) || errors.Is(err, messaging.ErrUnreadable) {
		p = wire.Errorf(wire.CodeConflict, "%v", err)
	}
	if p.Status == http.StatusUnauthorized {
		p = errBadToken()
	}
	return problem.Coded(p.Status, p.Code, p.Detail, "")
}
