// Package admin implements the operator's HTTP interface: /livez, /readyz, /metrics, and the REST
// API under /admin/v1 with its OpenAPI description.
//
// [New] returns the handler. Its data sources are small interfaces that cmd implements, so the
// package depends on neither signaling nor media.
//
// Guarantees:
//   - Every request under /admin requires the bearer token, which is compared in constant time.
//     The appliance accepts named tokens and accounts in front of this handler.
//   - Every change is logged.
//
// The package opens no listener. The caller that serves the handler must restrict it to loopback
// and TLS.
package admin

import (
	"context"
	"log/slog"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

// Config is what the interface shows, and to whom.
type Config struct {
	// Authorized says in constant time whether a bearer token is the
	// operator's. Nil refuses everybody.
	Authorized func(token string) bool
	// Ready says why the appliance takes no new meetings now; nil means it
	// does.
	Ready func() error
	// Services returns a line about each process that the appliance runs beside itself, for /readyz: what is wrong with one of them does
	// not keep meetings from being opened here.
	Services func() []string
	// Faults returns a line for each fault, for /readyz, and whether one of them must take the node
	// out of a load balancer. It may be nil.
	Faults func() (lines []string, unready bool)
	// Metrics serves /metrics.
	Metrics http.Handler
	// Conferences, Recordings, Tokens and Relay are what the API shows and
	// makes; nil is None.
	Conferences Conferences
	Recordings  Recordings
	Tokens      Tokens
	Relay       Relay
	// LocalRelay serves /admin/v1/turn/drain and /admin/v1/turn/secrets; nil has no TURN server.
	LocalRelay LocalRelay
	// RelayCluster serves the operations on standbys; nil unless the process is only a relay.
	RelayCluster RelayCluster
	// RecordingLibrary serves /admin/v1/recordings; nil has none.
	RecordingLibrary RecordingLibrary
	// LiveStreams serves /admin/v1/conferences/{room}/stream; nil finds no meeting.
	LiveStreams LiveStreams
	// SIP serves everything under /admin/v1/sip/, after the token has been checked; nil responds with 404.
	SIP adminaccess.Handler
	// Messaging serves everything under /admin/v1/messaging/ in the same way.
	Messaging adminaccess.Handler
	// Webhooks serves /admin/v1/webhooks; nil has none.
	Webhooks Webhooks
	// Rooms serves /admin/v1/rooms; nil is None.
	Rooms Rooms
	// Encryption administers the encryption policies of rooms; nil is None.
	Encryption Encryption
	// OpenUnguardedMeeting creates a room that is not guarded, with a policy or else the default one;
	// nil refuses.
	OpenUnguardedMeeting func(ctx context.Context, caller grant.Caller, policy string) (Meeting, error)
	// Upgrader upgrades nodes in place; nil finds no node.
	Upgrader Upgrader
	// Activity is what was done; nil is None.
	Activity Activity
	// Cluster and Membership serve /admin/v1/nodes and /admin/v1/cluster; without both, these respond with 404.
	Cluster    Cluster
	Membership Membership
	// Drains serves /admin/v1/nodes/{name}/drain; nil on a single node.
	Drains Drains
	// Witness is told of each request to the API when it is through. Nil: nobody is.
	Witness func(Request)
	// Identity answers what is about accounts, devices, roles and their audit, by credentials of its own: the operator's token opens
	// none of it. It gets the path below /admin. Nil: there is no identity service here.
	Identity http.Handler
	// Keys answers what is about keys, and never has one: by the accounts and roles of the organisation, as Identity does. Nil: there is no
	// key service here.
	Keys http.Handler
	// Sources serves the operations on the installation as a whole. Only the appliance sets it.
	Sources adminops.Sources
}

// New returns the handler of the admin interface.
func New(cfg Config, log *slog.Logger) adminaccess.API {
	if cfg.Authorized == nil {
		cfg.Authorized = func(string) bool { return false }
	}
	if cfg.Ready == nil {
		cfg.Ready = func() error { return nil }
	}
	if cfg.Services == nil {
		cfg.Services = func() []string { return nil }
	}
	if cfg.Metrics == nil {
		cfg.Metrics = http.NotFoundHandler()
	}
	if cfg.OpenUnguardedMeeting == nil {
		cfg.OpenUnguardedMeeting = None{}.OpenMeetingWithPolicy
	}
	if cfg.Conferences == nil {
		cfg.Conferences = None{}
	}
	if cfg.Recordings == nil {
		cfg.Recordings = None{}
	}
	if cfg.Tokens == nil {
		cfg.Tokens = None{}
	}
	if cfg.Encryption == nil {
		cfg.Encryption = None{}
	}
	if cfg.Rooms == nil {
		cfg.Rooms = None{}
	}
	if cfg.Relay == nil {
		cfg.Relay = None{}
	}
	if cfg.Activity == nil {
		cfg.Activity = None{}
	}
	if cfg.Witness == nil {
		cfg.Witness = func(Request) {}
	}

	api, routes := newAPI(cfg, log)
	for path, part := range map[string]adminaccess.Handler{"/admin/v1/messaging/": cfg.Messaging, "/admin/v1/sip/": cfg.SIP} {
		if part != nil {
			api.Mux.Handle(path, part)
			routes = append(routes, part.ListRoutes()...)
		}
	}
	if cfg.Messaging == nil { // so that its callers get 404, not 403
		routes = append(routes, adminaccess.Route{Pattern: "GET /messaging/openapi.json", Operation: "describe-messaging-api", Permission: adminaccess.Authenticated})
		for _, method := range []string{http.MethodGet, http.MethodPut, http.MethodPost} {
			routes = append(routes, adminaccess.Route{Pattern: method + " /messaging/", Operation: "use-disabled-messaging", Permission: adminaccess.MessagingRead})
		}
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { text(w, http.StatusOK, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) { serveReadiness(w, r, cfg) })
	mux.Handle("GET /metrics", cfg.Metrics)
	mux.Handle("/admin/", guard(api.Mux, cfg, log))
	pass(mux, cfg.Identity, adminaccess.ListIdentityResources()...)
	pass(mux, cfg.Keys, adminaccess.KMSResource)
	return adminaccess.API{Handler: mux, Routes: routes}
}

// pass hands resources to who knows himself who may have them; nil has none.
func pass(mux *http.ServeMux, to http.Handler, resources ...string) {
	if to == nil {
		return
	}
	for _, r := range resources {
		mux.Handle("/admin/v1/"+r, http.StripPrefix("/admin", to))
		mux.Handle("/admin/v1/"+r+"/", http.StripPrefix("/admin", to))
	}
}

// newAPI registers the operations.
func newAPI(cfg Config, log *slog.Logger) (*httpapi.API, adminaccess.Routes) {
	api := httpapi.New(httpapi.Config{
		Title: "Sotto admin API", DescriptionPath: "/admin/v1/openapi.json",
		Description: "Manages a Sotto installation. A request carries an admin token as `Authorization: Bearer …`, or an account's cloud token " +
			"with a DPoP proof. `x-permission` names the permission that an operation requires; see docs/operate/admin-access.md.",
	})
	routes := adminaccess.Routes{{Pattern: "GET /openapi.json", Operation: "describe-api", Permission: adminaccess.Authenticated}}
	api.OpenAPI().OnAddOperation = append(api.OpenAPI().OnAddOperation, func(_ *huma.OpenAPI, op *huma.Operation) { routes.Add(op) })
	api.UseMiddleware(witnessed(cfg.Witness), func(ctx huma.Context, next func(huma.Context)) {
		tracing.SetRoute(ctx.Context(), ctx.Operation().Path)
		next(ctx)
	})
	operations{cfg: cfg, log: log}.register(api)
	clusterOperations{operations{cfg: cfg, log: log}}.register(api)
	registerLibrary(api, operations{cfg: cfg, log: log})
	registerWebhooks(api, operations{cfg: cfg, log: log})
	registerLiveStreams(api, operations{cfg: cfg, log: log})
	registerUpgrade(api, cfg.Upgrader)
	adminops.Register(api, cfg.Sources, log)
	return api, routes
}

func text(w http.ResponseWriter, status int, line string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(line + "\n")) // a probe that went away is none of ours
}

// guard lets a request pass that carries the operator's token.
func guard(next http.Handler, cfg Config, log *slog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if !strings.EqualFold(scheme, "Bearer") || !cfg.Authorized(token) {
			if token != "" {
				log.Warn("admin request refused", "remote", r.RemoteAddr, "method", r.Method, "path", r.URL.Path)
			}
			cfg.Witness(Request{Remote: r.RemoteAddr, Status: http.StatusUnauthorized})
			w.Header().Set("WWW-Authenticate", `Bearer realm="sotto admin"`)
			problem.New(http.StatusUnauthorized, "missing or invalid admin token", "send Authorization: Bearer with the contents of the file admin/token in the node's data directory").Write(w)
			return
		}
		budget.Release(r.Context())
		w.Header().Set("Cache-Control", "no-store, no-transform")
		next.ServeHTTP(w, r)
	})
}

// Conferences shows and ends the meetings of the node. Errors that wrap
// ErrNotFound tell that there is no such conference or participant.
type Conferences interface {
	Conferences(ctx context.Context) ([]Conference, error)
	Conference(ctx context.Context, room string) (Conference, error)
	CloseConference(ctx context.Context, room string) error
	RemoveParticipant(ctx context.Context, room, participant string) error
}

// Tokens opens meetings and lets people into them.
type Tokens interface {
	// OpenMeeting makes a room and its link.
	OpenMeeting(ctx context.Context, caller grant.Caller) (Meeting, error)
	// JoinToken lets its holder into one room. An error that wraps
	// ErrNotFound tells that this is no room of the node.
	JoinToken(ctx context.Context, caller grant.Caller, room string, g Grant) (Issued, error)
	// OpenerToken lets its holder open meetings.
	OpenerToken(ctx context.Context, caller grant.Caller, g OpenerGrant) (Issued, error)
	// StreamToken lets its holder publish into a room over WHIP, or watch it
	// over WHEP. An error that wraps ErrNotFound tells that this is no room of
	// the node.
	StreamToken(ctx context.Context, caller grant.Caller, room string, g StreamGrant) (IssuedStream, error)
	// ResetLinks ends all tokens of a room, and issues a new host token.
	ResetLinks(ctx context.Context, caller grant.Caller, room string) (Meeting, error)
	// EndMeeting ends a meeting for all participants, and keeps its room.
	EndMeeting(ctx context.Context, room string) error
}
