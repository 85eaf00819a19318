package messaging

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/system/run"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	maxResponseBytes = 64 << 20 // a full page of the largest messages
	requestTimeout   = 30 * time.Second
	firstRetryDelay  = 50 * time.Millisecond
	maxRetryDelay    = 2 * time.Second // adds to the 20 to 25 s of a database failover
)

// Error is a refusal by the appliance.
type Error struct {
	Status int    // HTTP status code
	Code   string // stable, such as "not_found" or "forbidden"
	Detail string
	// Cause tells apart refusals that share a code, and Subject is what it concerns. Both may be
	// empty; see docs/reference/causes.md.
	Cause, Subject string
}

func convertProblem(p *wire.Problem) *Error {
	return &Error{Status: p.Status, Code: p.Code, Detail: p.Detail, Cause: p.Cause, Subject: p.Subject}
}

// Error implements error.
func (e *Error) Error() string {
	return fmt.Sprintf("messaging: %s (%d %s)", e.Detail, e.Status, e.Code)
}

func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.Code == code
}

// transport sends JSON requests to an appliance.
type transport struct {
	url    string
	http   http.RoundTripper
	plain  http.RoundTripper // http, without the token and the proof
	policy retryPolicy
}

// do makes one attempt. in and out may be nil.
func (t *transport) do(ctx context.Context, method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var body io.Reader
	if in != nil {
		encoded, err := json.Marshal(in)
		if err != nil {
			return err
		}
		body = bytes.NewReader(encoded)
	}
	request, err := http.NewRequestWithContext(ctx, method, t.url+path, body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := t.http.RoundTrip(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	document, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return err
	}
	if err := parseRefusal(response, document); err != nil || out == nil {
		return err
	}
	return json.Unmarshal(document, out)
}

// parseRefusal returns the *Error of an unsuccessful response, and otherwise nil.
func parseRefusal(response *http.Response, body []byte) error {
	if response.StatusCode < http.StatusMultipleChoices {
		return nil
	}
	problem := wire.Problem{Detail: response.Status}
	_ = json.Unmarshal(body, &problem) // a proxy's error page has only its status
	problem.Status = response.StatusCode
	return convertProblem(&problem)
}

// permanent marks an error of the client itself that no retry can remove.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

// isTransient reports whether the same request may succeed later.
func isTransient(err error) bool {
	status := 0
	if e, ok := errors.AsType[*Error](err); ok {
		if status = e.Status; e.Code == wire.CodeStaleEpoch || e.Code == wire.CodeNonce {
			return true
		}
	} else if e, ok := errors.AsType[*kmswire.Error](err); ok {
		status = e.Status
	} else if e, ok := errors.AsType[*identity.Error](err); ok {
		status = e.Status
	}
	if status != 0 {
		return status == http.StatusTooManyRequests || status >= kmswire.StatusReset
	}
	_, isPermanent := errors.AsType[permanent](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !isPermanent && !untrusted && !errors.Is(err, identity.ErrSignedOut) && !errors.Is(err, kms.ErrClosed)
}

// retry repeats an idempotent operation until it succeeds, fails permanently or the context ends.
func retry(ctx context.Context, operation func() error) error {
	for backoff := (run.Backoff{Shortest: firstRetryDelay, Longest: maxRetryDelay}); ; {
		err := operation()
		if err == nil || !isTransient(err) {
			return err
		}
		if !backoff.Wait(ctx, 0) {
			return errors.Join(ctx.Err(), err)
		}
	}
}

// retryPolicy says whether an operation is repeated after a transient failure.
type retryPolicy int

const (
	withRetries retryPolicy = iota
	singleAttempt
)

func (p retryPolicy) run(ctx context.Context, operation func() error) error {
	if p == singleAttempt {
		return operation()
	}
	return retry(ctx, operation)
}

// call is do with the transport's retry policy.
func (t *transport) call(ctx context.Context, method, path string, in, out any) error {
	return t.policy.run(ctx, func() error { return t.do(ctx, method, path, in, out) })
}
