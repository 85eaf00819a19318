// Package tracing records OpenTelemetry spans of the control path. The packet path is never traced.
//
// [Handler] puts a tracer into the context of each request; without one, every function here does
// nothing. Spans are named by route or message type, and carry no URL, address, name or ID: a room ID
// admits its holder to a meeting.
package tracing

import (
	"context"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
)

// request is the tracing state of one HTTP request.
type request struct {
	tracer trace.Tracer
	route  string
}

type requestKey struct{}

// Span is an operation in progress.
type Span struct{ span trace.Span }

// Start begins a child of the context's span, if that is being recorded.
func Start(ctx context.Context, name string) (context.Context, Span) {
	if r, ok := ctx.Value(requestKey{}).(*request); ok && trace.SpanFromContext(ctx).IsRecording() {
		ctx, span := r.tracer.Start(ctx, name)
		return ctx, Span{span}
	}
	return ctx, Span{noop.Span{}}
}

// StartMessage begins the trace of a message on a WebSocket, which outlives the span of its request.
func StartMessage(ctx context.Context, protocol, kind string) (context.Context, Span) {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		ctx, span := r.tracer.Start(ctx, protocol+" "+kind, trace.WithNewRoot(), trace.WithSpanKind(trace.SpanKindServer))
		return ctx, Span{span}
	}
	return ctx, Span{noop.Span{}}
}

// Detach returns a context without deadline or values, except for the tracer of ctx.
func Detach(ctx context.Context) context.Context {
	if r := ctx.Value(requestKey{}); r != nil {
		return context.WithValue(context.Background(), requestKey{}, r)
	}
	return context.Background()
}

// Fail marks the span as failed. code must come from a fixed set.
func (s Span) Fail(code string) {
	s.span.SetAttributes(attribute.String("error.type", code))
	s.span.SetStatus(codes.Error, "")
}

// End ends the span.
func (s Span) End() { s.span.End() }

// SetRoute names the route of the context's request, where a handler knows it better than the mux.
func SetRoute(ctx context.Context, route string) {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		r.route = route
	}
}

// Propagate returns a request that continues its context's trace at the receiver.
func Propagate(r *http.Request) *http.Request {
	if trace.SpanContextFromContext(r.Context()).IsSampled() {
		r = r.Clone(r.Context())
		propagation.TraceContext{}.Inject(r.Context(), propagation.HeaderCarrier(r.Header))
	} else if r.Header.Get("Traceparent") != "" { // a client's own, which must not force sampling
		r = r.Clone(r.Context())
		r.Header.Del("Traceparent")
	}
	return r
}

// Parent says what a listener does with a traceparent header (W3C Trace Context).
type Parent int

// Values of Parent.
const (
	IgnoreParent  Parent = iota // for untrusted clients, which could otherwise force sampling
	AcceptParent                // continue the caller's trace, or start one
	RequireParent               // record only the requests that continue a trace
)

// Handler records a span for each API request. With a nil tracer it returns next.
func Handler(tracer trace.Tracer, parent Parent, next http.Handler) http.Handler {
	if tracer == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		state := &request{tracer: tracer}
		ctx := context.WithValue(r.Context(), requestKey{}, state)
		if parent != IgnoreParent {
			ctx = propagation.TraceContext{}.Extract(ctx, propagation.HeaderCarrier(r.Header))
		}
		if r.Header.Get("Upgrade") != "" || parent != RequireParent && isAssetOrProbe(r) || parent == RequireParent && !trace.SpanContextFromContext(ctx).IsValid() {
			next.ServeHTTP(w, r.WithContext(ctx))
			return
		}
		method := normalizeMethod(r.Method)
		ctx, span := tracer.Start(ctx, method, trace.WithSpanKind(trace.SpanKindServer))
		defer span.End()
		r, response := r.WithContext(ctx), &statusWriter{ResponseWriter: w, status: http.StatusOK}
		next.ServeHTTP(response, r)
		if state.route == "" {
			state.route = r.Pattern[strings.IndexByte(r.Pattern, ' ')+1:]
		}
		span.SetName(strings.TrimSpace(method + " " + state.route))
		span.SetAttributes(attribute.String("http.request.method", method), attribute.String("http.route", state.route), attribute.Int("http.response.status_code", response.status))
		if response.status >= http.StatusInternalServerError {
			span.SetStatus(codes.Error, "")
		}
	})
}

func isAssetOrProbe(r *http.Request) bool {
	return r.Method == http.MethodGet && !strings.HasPrefix(r.URL.Path, "/api/") && !strings.HasPrefix(r.URL.Path, "/admin/")
}

func normalizeMethod(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions:
		return method
	}
	return "_OTHER"
}

type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Flush implements http.Flusher, for event streams.
func (w *statusWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

// Unwrap serves http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
