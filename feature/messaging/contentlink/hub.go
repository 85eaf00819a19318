package contentlink

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// Paths of the two WebSockets of a process that dials in.
const (
	Pattern      = "/content/v1/"
	CorePath     = Pattern + "core"
	RequestsPath = Pattern + "requests"
)

// KMSTunnel is the name of the tunnel that carries the frames of a secure channel to the KMS.
const KMSTunnel = "kms"

// ForwardedRequest is the request of a client.
type ForwardedRequest struct {
	Service string
	Account string // as the appliance has authenticated it
	wire.ServiceRequest
}

// Procedures of a content process.
const (
	// ListServices fails with the code unavailable until the process knows which services have consent.
	ListServices Procedure[struct{}, wire.Services]                = "client/services"
	Forward      Procedure[ForwardedRequest, wire.ServiceResponse] = "client/request"
	// ListTasks names what the running services are configured to do in this process alone.
	ListTasks Procedure[struct{}, []string] = "tasks"
	// ListFailures returns, by service, why it does not work although it has consent.
	ListFailures Procedure[struct{}, map[string]string] = "failures"
	// ListDependencies returns the outside services of the running services.
	ListDependencies Procedure[struct{}, []dependency.Status] = "dependencies"
)

// Config configures a Hub.
type Config struct {
	Database spaces.Database
	// Authorized verifies the bearer token of a process that dials in; nil: none may.
	Authorized func(bearer string) bool
	// Expected reports whether a process should be connected. If none is, clients are then told that the
	// services are unavailable, and otherwise that they have no consent.
	Expected func() bool
	// Peers returns transports to the PeerHandler of the other nodes; nil on a single node.
	Peers func() []http.RoundTripper
	// Registry remembers the services of each node; nil on a single node.
	Registry *Registry
	Log      *slog.Logger
}

// Stats holds the metrics of a Hub.
type Stats struct {
	Processes    int   `metric:"processes" help:"Content processes connected to this node."`
	Requests     int64 `metric:"requests_total" help:"Encrypted requests of clients to plaintext services."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Connections to the content link without its token."`
}

// Hub is the appliance's end of the links of all content processes.
type Hub struct {
	// Core serves the core connections. Features add their procedures to it.
	Core Router

	cfg      Config
	hints    hints
	auth     reversehttp.Authenticator
	refusals reversehttp.Refusals
	requests atomic.Int64
	inUse    atomic.Bool
	lifetime context.Context
	stop     context.CancelFunc
	serving  sync.WaitGroup

	mu        sync.Mutex // also orders serving.Add before Close
	processes []process  // in the order of connecting
}

// process is a connected content process.
type process struct {
	http.RoundTripper
	remote string // its address; redundancy.Local for the child
}

// NewHub returns a Hub that serves the feed. Add it to spaces.Config.Publishers, and close it.
func NewHub(cfg Config) *Hub {
	h := &Hub{cfg: cfg, Core: Router{Log: cfg.Log}}
	h.auth.Matches = cfg.Authorized
	h.lifetime, h.stop = context.WithCancel(context.Background())
	registerFeed(&h.Core, cfg.Database, cfg.Peers != nil)
	ClaimFeed.Handle(&h.Core, h.claimFeed)
	h.Core.Handle("POST /content/"+hintsStream, &h.hints)
	return h
}

// Publish implements spaces.Publisher.
func (h *Hub) Publish(_ []string, event wire.Event) {
	if event.Type == wire.TypeMessage || event.Type == wire.TypeReactions {
		h.hints.send(event.Space)
	}
}

// ServeHTTP serves a process that dials in. Mount it at Pattern.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.auth.Authenticate(w, r) {
		http.Error(w, "the token does not match messaging.content_token_file", http.StatusUnauthorized)
		return
	}
	if r.URL.Path != CorePath && r.URL.Path != RequestsPath {
		http.NotFound(w, r)
		return
	}
	if conn, err := h.refusals.Accept(w, r, h.cfg.Log); err == nil { // otherwise Accept has answered
		h.Attach(h.lifetime, r.URL.Path, r.RemoteAddr, conn)
	}
}

// Attach runs one connection, CorePath or RequestsPath, until it ends or the context does.
func (h *Hub) Attach(ctx context.Context, path, remote string, conn *reversehttp.Conn) {
	defer conn.Close()
	h.mu.Lock()
	if h.lifetime.Err() != nil {
		h.mu.Unlock()
		return
	}
	h.serving.Add(1)
	h.mu.Unlock()
	defer h.serving.Done()
	defer context.AfterFunc(h.lifetime, func() { _ = conn.Close() })()
	if path == CorePath {
		reversehttp.Serve(ctx, conn, &h.Core)
		return
	}
	client, err := reversehttp.Open(ctx, conn)
	if err != nil {
		return // the process reconnects
	}
	h.mu.Lock()
	h.processes = append(h.processes, process{client, remote})
	h.mu.Unlock()
	select {
	case <-conn.Closed():
	case <-ctx.Done():
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.processes = slices.DeleteFunc(h.processes, func(p process) bool { return p.RoundTripper == client })
}

// Register adds the operations through which clients reach the services.
func (h *Hub) Register(server *api.Server) {
	api.Register(server, api.Operation("list-services", http.MethodGet, "/services", "List the plaintext services that have consent"),
		func(ctx context.Context, _ string, _ *struct{}) (*api.Body[wire.Services], error) {
			return api.Reply(h.newRoute(true).listServices(ctx, struct{}{}))
		})
	api.Register(server, api.Operation("call-service", http.MethodPost, "/services/{service}/requests", "Send an encrypted request to a plaintext service"),
		func(ctx context.Context, actor string, in *struct {
			Service string `path:"service" pattern:"^[a-z][a-z0-9-]{0,31}$"`
			Body    wire.ServiceRequest
		},
		) (*api.Body[wire.ServiceResponse], error) {
			if size := len(in.Body.Content.Data); size > wire.MaxServiceRequestBytes {
				return nil, wire.Errorf(wire.CodeTooLarge, "the request has %d bytes; the limit is %d", size, wire.MaxServiceRequestBytes)
			}
			h.requests.Add(1)
			return api.Reply(h.newRoute(true).forward(ctx, ForwardedRequest{in.Service, actor, in.Body}))
		})
}

// PeerPattern is where other nodes reach the PeerHandler.
const PeerPattern = "POST /content/client/"

// PeerHandler passes the requests that other nodes forward to this node's processes.
func (h *Hub) PeerHandler() http.Handler {
	router := &Router{Log: h.cfg.Log}
	ListServices.Handle(router, func(ctx context.Context, in struct{}) (wire.Services, error) {
		return h.newRoute(false).listServices(ctx, in)
	})
	Forward.Handle(router, func(ctx context.Context, in ForwardedRequest) (wire.ServiceResponse, error) {
		return h.newRoute(false).forward(ctx, in)
	})
	listNodeTasks.Handle(router, func(ctx context.Context, _ struct{}) ([]string, error) { return h.newRoute(false).listTasks(ctx) })
	return router
}

// Stats returns the current metrics.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	return Stats{len(h.processes), h.requests.Load(), h.auth.Refused.Load()}
}

// Close disconnects the processes and waits for their connections. It may be called twice.
func (h *Hub) Close() {
	h.mu.Lock()
	h.stop()
	h.mu.Unlock()
	h.serving.Wait()
}
