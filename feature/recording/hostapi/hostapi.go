// Package hostapi has what the HTTP calls of hosts for recordings and live streams share: the check
// of host tokens, and the bodies of the public API.
package hostapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"reflect"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const maxBodyBytes = 64 << 10

// VerifyHost returns the claims of a host token that has not ended.
func VerifyHost(ctx context.Context, signer *token.Signer, checker credential.Checker, text string) (token.Claims, error) {
	claims, err := signer.Verifier().Verify(text, token.Host, time.Now())
	if err != nil {
		return claims, &wire.Error{Code: wire.Unauthorized, Message: "the host token is invalid or has expired", Hint: "use the host token returned when the meeting was created"}
	}
	return claims, checker.Check(ctx, claims.Room, credential.FromClaims(claims))
}

// Call is the handler of a call with a JSON body, which refuses unknown fields.
type Call func(http.ResponseWriter, *http.Request)

// ServeHTTP implements http.Handler.
func (c Call) ServeHTTP(w http.ResponseWriter, r *http.Request) { c(w, r) }

// Guard makes a route refuse all query parameters but the given ones, and a body unless its handler is a Call.
func Guard(handler http.Handler, query ...string) http.Handler {
	_, takesBody := handler.(Call)
	return strictapi.Input{Query: query, Body: takesBody}.Guard(handler, refuseInput)
}

func refuseInput(w http.ResponseWriter, refusal *strictapi.Refusal) {
	WriteJSON(w, http.StatusBadRequest, wire.HTTPError{Error: wire.Error{Code: wire.BadRequest, Message: refusal.Problem, Hint: refusal.Remedy}})
}

// Handle serves a call with a JSON body and result. The body carries the credentials, so a page of
// another origin gains nothing by making it.
func Handle[In any](log *slog.Logger, call func(*http.Request, In) (any, error)) Call {
	return func(w http.ResponseWriter, r *http.Request) {
		var in In
		if body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes)); err != nil || json.Unmarshal(body, &in) != nil {
			WriteError(w, log, &wire.Error{Code: wire.BadRequest, Message: "the body is not a valid JSON request of at most 64 KiB"})
		} else if refusal := strictapi.CheckFields(body, reflect.TypeFor[In]()); refusal != nil {
			refuseInput(w, refusal)
		} else if out, err := call(r, in); err != nil {
			WriteError(w, log, err)
		} else {
			WriteJSON(w, http.StatusOK, out)
		}
	}
}

// WriteError responds with a *wire.Error or an error of package admin. Others are only logged.
func WriteError(w http.ResponseWriter, log *slog.Logger, err error) {
	var refusal *wire.Error
	var unavailable *admin.UnavailableError
	status := http.StatusBadRequest
	switch {
	case errors.As(err, &refusal):
		if refusal.Code == wire.Forbidden {
			status = http.StatusForbidden
		} else if refusal.Code == wire.Unavailable {
			status = http.StatusServiceUnavailable
		} else if refusal.Code != wire.BadRequest {
			status = http.StatusUnauthorized
		}
	case errors.Is(err, admin.ErrNotFound):
		status, refusal = http.StatusNotFound, &wire.Error{Code: wire.NotFound, Message: "not found"}
	case errors.Is(err, admin.ErrRefused):
		status, refusal = http.StatusConflict, &wire.Error{Code: wire.Conflict, Message: err.Error()}
	case errors.As(err, &unavailable):
		w.Header().Set("Retry-After", strconv.Itoa(int(unavailable.RetryAfter.Seconds())))
		status, refusal = http.StatusServiceUnavailable, &wire.Error{Code: wire.Unavailable, Message: "the server cannot do this now", Hint: "try again later"}
	default:
		log.Error("request of a host failed", "err", err)
		status, refusal = http.StatusInternalServerError, &wire.Error{Code: wire.Internal, Message: "internal error"}
	}
	WriteJSON(w, status, wire.HTTPError{Error: *refusal})
}

// WriteJSON responds with a body that must not be cached.
func WriteJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have disconnected
}
