// Package frontend holds the request checks that the HTTP frontends (ws and whip) share: origin,
// loopback, bearer token, and the HTTP status of an error code. It is stateless.
package frontend

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/net/localrequest"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// SameOrigin reports whether the request's Origin is allowed. Clients other than browsers send
// none.
func SameOrigin(r *http.Request, also []string) bool {
	origin := r.Header.Get("Origin")
	if origin == "" {
		return true
	}
	u, err := url.Parse(origin)
	if err != nil || u.Host == "" || r.TLS != nil && u.Scheme != "https" {
		return false // includes "null", and pages served without TLS
	}
	if strings.EqualFold(u.Host, r.Host) {
		return true
	}
	for _, o := range also {
		if strings.EqualFold(u.Host, o) {
			return true
		}
	}
	return false
}

// Loopback reports whether the request comes from this host and not through a proxy. Host must name this
// host or a configured origin, which prevents DNS rebinding.
func Loopback(r *http.Request, also []string) bool {
	isConfigured := slices.ContainsFunc(also, func(host string) bool { return strings.EqualFold(r.Host, host) })
	return localrequest.IsDirect(r) && (isConfigured || localrequest.IsLocalHost(r.Host))
}

// Bearer returns the token of the Authorization header (RFC 6750 §2.1), empty if there is no header.
func Bearer(r *http.Request) (string, bool) {
	header := r.Header.Get("Authorization")
	if header == "" {
		return "", true
	}
	scheme, text, _ := strings.Cut(header, " ")
	text = strings.TrimSpace(text)
	return text, strings.EqualFold(scheme, "Bearer") && text != ""
}

// statuses maps error codes to HTTP statuses; all other codes give 400.
var statuses = map[wire.Code]int{
	wire.Unauthorized: http.StatusUnauthorized,
	wire.TokenExpired: http.StatusUnauthorized,
	wire.Forbidden:    http.StatusForbidden,
	wire.InLobby:      http.StatusForbidden,
	wire.RoomLocked:   http.StatusForbidden,
	wire.NotFound:     http.StatusNotFound,
	wire.RoomClosed:   http.StatusGone,
	wire.RoomFull:     http.StatusConflict,
	wire.Conflict:     http.StatusConflict,
	wire.TooLarge:     http.StatusRequestEntityTooLarge,
	wire.RateLimited:  http.StatusTooManyRequests,
	wire.TooMany:      http.StatusServiceUnavailable,
	wire.Unavailable:  http.StatusServiceUnavailable,
	wire.Internal:     http.StatusInternalServerError,
}

// Status returns the HTTP status of an error.
func Status(err error) int {
	var e *wire.Error
	if errors.As(err, &e) {
		if s, ok := statuses[e.Code]; ok {
			return s
		}
		return http.StatusBadRequest
	}
	return http.StatusInternalServerError
}
