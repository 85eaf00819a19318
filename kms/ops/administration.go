package ops

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Administration is what people of the organisation do with their accounts, through an appliance that sees what passes and could change
// it: they look at what is known of keys, and have new ones made. Nothing that opens anything is in an answer, and the appliance by itself
// can ask for nothing.
type Administration struct {
	Host     string // the domain whose keys these are
	Keyring  *keyring.Keyring
	Visitors issuer.Visitors
	// Refused is told of who was not let do something, and why. [nobody is]
	Refused func(who wire.Caller, reason string)
	Now     func() time.Time // [time.Now]
	Log     *slog.Logger     // [discards]
}

// Resources is a page of the list of resources.
type Resources struct {
	Resources []keyring.Metadata `json:"resources"`
}

// Handler returns the handler. Proofs are for kms://HOST and the path.
func (a Administration) Handler() http.Handler {
	if a.Refused == nil {
		a.Refused = func(wire.Caller, string) {}
	}
	if a.Now == nil {
		a.Now = time.Now
	}
	if a.Log == nil {
		a.Log = slog.New(slog.DiscardHandler)
	}
	k, mux := a.Keyring, http.NewServeMux()
	a.handle(mux, "GET /v1/keys", issuer.SeesKeys, func(r *http.Request, _ string) (any, error) { return k.State(r.Context()) })
	a.handle(mux, "POST /v1/keys/rotate", issuer.ChangesKeys, func(r *http.Request, who string) (any, error) {
		return rotateKEK(r.Context(), k, who)
	})
	a.handle(mux, "GET /v1/keys/resources", issuer.SeesKeys, func(r *http.Request, who string) (any, error) {
		limit, err := strconv.Atoi(r.FormValue("limit"))
		if r.FormValue("limit") == "" {
			limit, err = 100, nil
		}
		if err != nil || limit < 1 || limit > 500 {
			return nil, problem{http.StatusBadRequest, "limit: want 1 to 500"}
		}
		list, err := k.Resources(r.Context(), who, r.FormValue("after"), limit)
		return Resources{append([]keyring.Metadata{}, list...)}, err // [] rather than null
	}, "after", "limit")
	a.handle(mux, "GET /v1/keys/resources/{id}", issuer.SeesKeys, func(r *http.Request, who string) (any, error) {
		return k.Metadata(r.Context(), who, a.resource(r))
	})
	a.handle(mux, "POST /v1/keys/resources/{id}/rotate", issuer.ChangesKeys, func(r *http.Request, who string) (any, error) {
		current, err := k.RotateResource(r.Context(), who, a.resource(r))
		return Rotated{Current: current}, err
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		tell(w, refusal{Status: http.StatusNotFound, Code: "not_found", Detail: "no such resource: " + r.Method + " " + r.URL.Path, Hint: "see docs/reference/kms.md#administration-api for the available routes"})
	})
	return mux
}

// resource is that of the path; none for what is no id.
func (a Administration) resource(r *http.Request) wire.URI {
	id, ok := wire.ParseID(r.PathValue("id"))
	if !ok {
		return wire.URI{}
	}
	return wire.URI{Host: a.Host, Kind: wire.Resources, ID: id}
}

// refusal is the body of one: RFC 9457 §3 with a code for programs and a hint for people, as everywhere below /admin/v1.
type refusal struct {
	Status int    `json:"status"`
	Title  string `json:"title"`
	Code   string `json:"code"`
	Detail string `json:"detail"`
	Hint   string `json:"hint,omitempty"`
}

func tell(w http.ResponseWriter, r refusal) {
	r.Title = http.StatusText(r.Status)
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(r.Status)
	_ = json.NewEncoder(w).Encode(r) // who went away asks again
}

// handle serves one operation for those whose role has a word. It accepts no body, and only the given query parameters.
func (a Administration) handle(mux *http.ServeMux, pattern, word string, do func(r *http.Request, who string) (any, error), query ...string) {
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		who, ok := a.admit(w, r, word)
		if !ok {
			return
		}
		if refused := (strictapi.Input{Query: query}).Check(r); refused != nil {
			tell(w, refusal{Status: http.StatusUnprocessableEntity, Code: "bad_request", Detail: refused.Problem, Hint: refused.Remedy})
			return
		}
		out, err := do(r, who)
		if err != nil {
			status := status(err)
			a.Log.Warn("admin request failed", "request", pattern, "status", status, "err", err)
			told := refusal{Status: status, Code: "bad_request", Detail: err.Error()}
			switch {
			case status >= http.StatusInternalServerError:
				told.Code, told.Detail, told.Hint = "busy", "the key service is temporarily unavailable", "try again; see its log and `sotto kms state` for details"
			case status == http.StatusNotFound || status == http.StatusForbidden: // the keyring says the latter of what is not there
				told.Status, told.Code, told.Detail = http.StatusNotFound, "not_found", "no such resource, or it is not active"
			}
			tell(w, told)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(out) // who went away asks again
	})
}

// admit finds out who asks, and answers who may not. Strangers hear the same, whatever is wrong.
func (a Administration) admit(w http.ResponseWriter, r *http.Request, word string) (who string, ok bool) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, longestBody))
	if err != nil {
		tell(w, refusal{Status: http.StatusRequestEntityTooLarge, Code: "too_large", Detail: "the request body is too large or incomplete"})
		return "", false
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if len(bytes.TrimSpace(body)) == 0 {
		body = nil
	}
	claims, err := a.Visitors.Recognise(r, "kms://"+a.Host+r.URL.Path, body, a.Now())
	if err == nil && claims.Domain != a.Host {
		err = errors.New("token is of another domain")
	}
	caller := wire.Caller{User: claims.Subject, Domain: claims.Domain, Device: claims.Device, Token: claims.ID}
	switch {
	case errors.Is(err, dpop.ErrNonce):
		w.Header().Set(dpop.NonceHeader, a.Visitors.Proofs.Nonce())
		told := refusal{Status: http.StatusUnauthorized, Code: "use_dpop_nonce", Detail: "the DPoP proof's timestamp or nonce is not current", Hint: "retry with a proof that contains the nonce from the header " + dpop.NonceHeader}
		w.Header().Set("WWW-Authenticate", `DPoP algs="ES256 EdDSA", error="`+told.Code+`"`) // RFC 9449 §7.1
		tell(w, told)
		return "", false
	case errors.Is(err, dpop.ErrUnavailable):
		tell(w, refusal{Status: http.StatusServiceUnavailable, Code: "unavailable", Detail: "the database is unavailable", Hint: "retry later"})
		return "", false
	case errors.Is(err, dpop.ErrBusy): // another session would not help
		tell(w, refusal{Status: http.StatusTooManyRequests, Code: "busy", Detail: "too many requests", Hint: "reduce the request rate and retry later"})
		return "", false
	case err != nil:
		a.Refused(caller, err.Error())
		w.Header().Set("WWW-Authenticate", `DPoP algs="ES256 EdDSA", error="invalid_token"`)
		tell(w, refusal{Status: http.StatusUnauthorized, Code: "unauthorized", Detail: "not signed in, or the session has ended", Hint: "refresh the session, or sign in"})
		return "", false
	case !issuer.May(claims.Role, word):
		a.Refused(caller, "without the right to "+word)
		tell(w, refusal{Status: http.StatusForbidden, Code: "forbidden", Detail: "your roles do not allow that"})
		return "", false
	}
	return claims.Subject + "@" + claims.Domain, true
}
