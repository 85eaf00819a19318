// Package hostapi has what the HTTP calls of hosts for recordings and live streams share: the check
// of host tokens, and the bodies of the public API.
package hostapi

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/token"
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

// Handle serves a call with a JSON body and result. The body carries the credentials, so a page of
// another origin gains nothing by making it.
func Handle[In any](log *slog.Logger, call func(*http.Request, In) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBodyBytes)).Decode(&in); err != nil {
			WriteError(w, log, &wire.Error{Code: wire.BadRequest, Message: "the body is not a valid JSON request of at most 64 KiB"})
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
