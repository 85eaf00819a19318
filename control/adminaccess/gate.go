package adminaccess

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

// Record describes a request for the audit log.
type Record struct {
	Operation string // empty if the caller was not authenticated
	Actor     string
	Room      string
	Object    string
	Remote    string
	Status    int
	Denial    string // why the Gate refused the request; empty if it did not
	Read      bool   // repeated requests may share a record
}

// Refusal is a failed authentication.
type Refusal struct {
	Problem *problem.Problem
	Header  http.Header
	Actor   string // empty if unknown
	Reason  string // for the audit log; empty: not recorded
}

// Error implements error.
func (r *Refusal) Error() string { return "adminaccess: " + r.Reason }

func refuseBearer(actor, reason string) *Refusal {
	return &Refusal{
		Problem: problem.New(http.StatusUnauthorized, "missing or invalid admin token",
			"send Authorization: Bearer with a named token that has not expired, or with the contents of the file admin/token in the node's data directory"),
		Header: http.Header{"Www-Authenticate": {`Bearer realm="sotto admin"`}}, Actor: actor, Reason: reason,
	}
}

// Gate authenticates, authorizes and audits requests.
type Gate struct {
	// AdminToken is the unnamed token. Authorized requests carry it to the wrapped handler, and from
	// there to other nodes, which could not verify a DPoP proof a second time.
	AdminToken string
	Tokens     *Tokens
	// AuthenticateAccount verifies a request with the DPoP scheme; nil if there are no accounts.
	AuthenticateAccount func(*http.Request) (Principal, error)
	Record              func(Record)
	Log                 *slog.Logger
}

// Wrap returns a handler that passes only the listed routes to next.
func (g *Gate) Wrap(next http.Handler, routes Routes) http.Handler {
	mux := http.NewServeMux()
	for _, pattern := range append(ListPublicPatterns(), ListSharedPatterns()...) {
		mux.Handle(pattern, next)
	}
	for _, resource := range append(ListIdentityResources(), KMSResource) {
		mux.Handle(Prefix+"/"+resource, next)
		mux.Handle(Prefix+"/"+resource+"/", next)
	}
	for _, route := range routes {
		method, path := route.Split()
		mux.HandleFunc(method+" "+path, func(w http.ResponseWriter, r *http.Request) { g.serveRoute(w, r, route, next) })
	}
	mux.HandleFunc("/admin/", func(w http.ResponseWriter, r *http.Request) { g.serveRoute(w, r, Route{}, next) })
	return mux
}

// serveRoute handles a request for a listed route or, if route is zero, for an unlisted one.
func (g *Gate) serveRoute(w http.ResponseWriter, r *http.Request, route Route, next http.Handler) {
	w.Header().Set("Cache-Control", "no-store, no-transform") // a proxy that compresses would change the ETag
	principal, err := g.authenticate(r)
	if err != nil {
		g.refuseCaller(w, r, err)
		return
	}
	budget.Release(r.Context())
	listed := route != Route{}
	record := Record{
		Operation: cmp.Or(route.Operation, "unlisted-route"), Actor: principal.Actor, Remote: r.RemoteAddr,
		Room: r.PathValue("room"), Read: route.isRead(),
	}
	state := newRequest(principal, joinPathParameters(r, route))
	var refusal *problem.Problem
	switch {
	case !listed && principal.Kind != KindAdminToken:
		record.Denial = "no role has access to this route"
	case route.Permission != Authenticated && !principal.HasPermission(route.Permission):
		record.Denial = "missing permission " + string(route.Permission)
	case principal.Restricted && slices.Contains(ListUnrestrictedOnly(), route.Operation):
		record.Denial, refusal = "device is not managed", httpapi.RefuseRestricted()
	}
	if record.Denial != "" {
		record.Status, record.Object = http.StatusForbidden, state.object
		g.Record(record)
		cmp.Or(refusal, problem.New(http.StatusForbidden, record.Denial, "GET "+Prefix+"/session lists your permissions, and GET "+Prefix+"/roles those of each role")).Write(w)
		return
	}
	if !listed {
		state.object = r.Method + " " + r.URL.Path
	}

	response := &statusWriter{ResponseWriter: w}
	record.Status = http.StatusInternalServerError // unless the handler returns
	defer func() {
		if record.Object = state.object; listed || record.Status != http.StatusNotFound {
			g.Record(record)
		}
	}()
	ctx := context.WithValue(r.Context(), requestKey{}, state)
	if record.Read && principal.Kind != KindAdminToken { // a change runs to its end
		var stop func()
		ctx, stop = interruptAtEnd(ctx, response, g.Tokens.Grants, principal.Lineage)
		defer stop()
	}
	r = r.WithContext(ctx)
	r.Header = r.Header.Clone()
	r.Header.Set("Authorization", "Bearer "+g.AdminToken)
	r.Header.Del("DPoP")
	next.ServeHTTP(response, r)
	if response.interrupted.Load() {
		record.Status = http.StatusUnauthorized
		panic(http.ErrAbortHandler) // a truncated response must not look complete
	}
	record.Status = cmp.Or(response.status, http.StatusOK)
}

// AdmitAdminToken replaces the Gate on a node that knows only the unnamed admin token. It gives the
// requests with that token their principal, and leaves the refusal of the others to next.
func AdmitAdminToken(adminToken token.Bearer, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") && adminToken.Matches(secret) {
			r = r.WithContext(context.WithValue(r.Context(), requestKey{}, newRequest(newAdminTokenPrincipal(), "")))
		}
		next.ServeHTTP(w, r)
	})
}

func (g *Gate) authenticate(r *http.Request) (Principal, error) {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	isBearer := strings.EqualFold(scheme, "Bearer")
	switch {
	case isBearer && token.NewBearer(g.AdminToken).Matches(secret):
		return newAdminTokenPrincipal(), nil
	case isBearer && strings.HasPrefix(secret, tokenPrefix):
		return g.Tokens.authenticate(r.Context(), secret)
	case strings.EqualFold(scheme, "DPoP") && g.AuthenticateAccount != nil:
		return g.AuthenticateAccount(r)
	}
	return Principal{}, refuseBearer("", "without the admin token")
}

func (g *Gate) refuseCaller(w http.ResponseWriter, r *http.Request, err error) {
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok {
		g.Log.Warn("cannot verify a named admin token", "err", err)
		problem.Coded(http.StatusServiceUnavailable, "unavailable", "named tokens cannot be verified while the database is unavailable",
			"try again, or use the file admin/token in the node's data directory").Write(w)
		return
	}
	if refusal.Reason != "" {
		if r.Header.Get("Authorization") != "" {
			g.Log.Warn("admin request refused", "remote", r.RemoteAddr, "method", r.Method, "path", r.URL.Path)
		}
		g.Record(Record{Actor: refusal.Actor, Remote: r.RemoteAddr, Status: refusal.Problem.Status, Denial: refusal.Reason})
	}
	for name, values := range refusal.Header {
		w.Header()[name] = values
	}
	refusal.Problem.Write(w)
}

// joinPathParameters returns the values of the route's parameters other than the room.
func joinPathParameters(r *http.Request, route Route) string {
	var values []string
	for segment := range strings.SplitSeq(route.Pattern, "/") {
		if name := strings.Trim(segment, "{}"); name != segment && name != "room" {
			values = append(values, r.PathValue(name))
		}
	}
	return strings.Join(values, " ")
}

// statusWriter remembers the response status, and fails once the caller's credential has ended.
type statusWriter struct {
	http.ResponseWriter
	status      int
	interrupted atomic.Bool
}

// Write implements http.ResponseWriter.
func (w *statusWriter) Write(b []byte) (int, error) {
	if w.interrupted.Load() {
		return 0, context.Canceled
	}
	return w.ResponseWriter.Write(b)
}

// WriteHeader implements http.ResponseWriter.
func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap supports http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
