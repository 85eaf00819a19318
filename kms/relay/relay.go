// Package relay implements the untrusted relay between clients and a KMS or identity service. Each
// client has a WebSocket; the service is reached over a WebSocket that it has dialled, or over its
// Unix socket. The relay authenticates services, not clients.
//
// Guarantees:
//   - A service needs no inbound port.
//   - Frames pass unchanged and are not stored. The relay holds no key and imports no code that
//     could decrypt a frame.
//   - The number of concurrent clients is bounded.
package relay

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/kms/internal/keepalive"
	"github.com/sotto-edge/sotto/kms/link"
)

// Subprotocol is that of the WebSockets of a service.
func Subprotocol(service string) string { return "sotto." + service + ".v1" }

// Config says who may do what.
type Config struct {
	// Service is what it is the way to, as it stands in paths: kms or identity. [kms]
	Service string
	// Authorized says whether a bearer token is that of the KMS of a domain. nil: no KMS may dial in.
	Authorized func(domain, bearer string) bool
	// Clients is how many there are at a time [10 000]. One address has no more of them than it leaves to others.
	Clients int
	Log     *slog.Logger // [discards]
}

// Dial reaches a KMS that runs beside the relay.
type Dial func(context.Context) (link.Conn, error)

// Relay serves /kms/DOMAIN for clients and /kms/DOMAIN/serve for KMSes, or the same below /identity for identity services. All methods
// may be called from any goroutine.
type Relay struct {
	cfg    Config
	mux    *http.ServeMux
	ctx    context.Context
	cancel context.CancelFunc
	busy   sync.WaitGroup

	mu      sync.Mutex
	ended   bool
	clients int
	from    ratelimit.Shares // of the clients
	beside  map[string]Dial
	lines   map[string][]*link.Mux // the latest last
}

// New returns a relay that no KMS has come to yet.
func New(cfg Config) *Relay {
	if cfg.Service == "" {
		cfg.Service = "kms"
	}
	if cfg.Clients == 0 {
		cfg.Clients = 10_000
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	r := &Relay{
		cfg: cfg, mux: http.NewServeMux(), beside: map[string]Dial{}, lines: map[string][]*link.Mux{},
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.mux.HandleFunc("GET "+r.Pattern()+"{domain}", r.client)
	r.mux.HandleFunc("GET "+r.Pattern()+"{domain}/serve", r.serve)
	return r
}

// Pattern returns the path to mount the Relay at.
func (r *Relay) Pattern() string { return "/" + r.cfg.Service + "/" }

// ServeHTTP implements http.Handler.
func (r *Relay) ServeHTTP(w http.ResponseWriter, req *http.Request) { r.mux.ServeHTTP(w, req) }

// Beside has the clients of a domain taken to a KMS that is reached by dialling, where none has dialled in.
func (r *Relay) Beside(domain string, dial Dial) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.beside[domain] = dial
}

// Close ends all connections and waits. It may be called twice.
func (r *Relay) Close() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	r.cancel()
	r.busy.Wait()
}

// enter counts a connection in, unless the relay is being closed.
func (r *Relay) enter() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return false
	}
	r.busy.Add(1)
	return true
}

// seat gives a client a place, unless there is none, or his address has its share: nobody keeps all others away.
func (r *Relay) seat(from netip.Prefix) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if left := r.cfg.Clients - r.clients; left <= 0 || r.from.OverShare(from, left) {
		return false
	}
	r.clients++
	r.from.Acquire(from)
	return true
}

func (r *Relay) leave(from netip.Prefix) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.clients--
	r.from.Release(from)
}

// client carries one client's frames.
func (r *Relay) client(w http.ResponseWriter, req *http.Request) {
	if !r.enter() {
		http.Error(w, "closing", http.StatusServiceUnavailable)
		return
	}
	defer r.busy.Done()
	from := ratelimit.SourceOf(req.RemoteAddr)
	if !r.seat(from) {
		http.Error(w, "too many clients", http.StatusServiceUnavailable)
		return
	}
	defer r.leave(from)
	kms, err := r.Reach(req.Context(), req.PathValue("domain"))
	if refusal := (interface{ ExplainToClient() string })(nil); errors.As(err, &refusal) {
		http.Error(w, refusal.ExplainToClient(), http.StatusServiceUnavailable)
		return
	} else if err != nil {
		http.Error(w, "no "+r.cfg.Service+" service for this domain is connected", http.StatusServiceUnavailable)
		return
	}
	conn, err := r.accept(w, req)
	if err != nil {
		_ = kms.Close()
		return // it has been answered
	}
	if err := pumpMetered(r.ctx, link.Socket(conn), kms, budget.FromContext(req.Context()).Conn); err != nil {
		r.cfg.Log.Debug(r.cfg.Service+" client disconnected", slog.Any("err", err))
	}
}

// accept lets pages of any site in: what a client may do depends on what it proves inside, never on where its page is from.
func (r *Relay) accept(w http.ResponseWriter, req *http.Request) (*websocket.Conn, error) {
	return websocket.Accept(w, req, &websocket.AcceptOptions{Subprotocols: []string{Subprotocol(r.cfg.Service)}, InsecureSkipVerify: true})
}

// errNone is a domain without KMS.
type errNone struct{}

func (errNone) Error() string { return "relay: no KMS" }

// Reach opens a connection to the KMS of a domain: the one that dialled in last, or the one beside.
func (r *Relay) Reach(ctx context.Context, domain string) (link.Conn, error) {
	r.mu.Lock()
	dial := r.beside[domain]
	r.mu.Unlock()
	return r.ReachOrDial(ctx, domain, dial)
}

// ReachOrDial is Reach with dial, which may be nil, in place of the function that was passed to Beside.
func (r *Relay) ReachOrDial(ctx context.Context, domain string, dial Dial) (link.Conn, error) {
	r.mu.Lock()
	lines := slices.Clone(r.lines[domain])
	r.mu.Unlock()
	for _, m := range slices.Backward(lines) {
		if c, err := m.Open(); err == nil {
			return c, nil
		}
	}
	if dial == nil {
		return nil, errNone{}
	}
	return dial(ctx)
}

// serve has a KMS that has dialled in serve a domain.
func (r *Relay) serve(w http.ResponseWriter, req *http.Request) {
	domain := req.PathValue("domain")
	bearer, ok := strings.CutPrefix(req.Header.Get("Authorization"), "Bearer ")
	if !ok || r.cfg.Authorized == nil || !r.cfg.Authorized(domain, bearer) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="`+r.cfg.Service+`"`) // RFC 9110 §11.6.1
		http.Error(w, "invalid token for the "+r.cfg.Service+" service of this domain", http.StatusUnauthorized)
		return
	}
	budget.Release(req.Context())
	if err := version.CheckRequest(w, req); err != nil {
		r.cfg.Log.Error("connection refused", slog.String("service", r.cfg.Service), slog.String("remote", req.RemoteAddr), slog.Any("err", err))
		return
	}
	if !r.enter() {
		http.Error(w, "closing", http.StatusServiceUnavailable)
		return
	}
	defer r.busy.Done()
	conn, err := r.accept(w, req)
	if err != nil {
		return
	}
	m := link.NewMux(link.Socket(conn), false)
	r.mu.Lock()
	r.lines[domain] = append(r.lines[domain], m)
	r.mu.Unlock()
	log := r.cfg.Log.With(slog.String("domain", domain), slog.String("remote", req.RemoteAddr))
	log.Info(r.cfg.Service + " connected")
	stop := keepalive.Start(r.ctx, conn)
	err = m.Run(r.ctx)
	stop()
	r.mu.Lock()
	r.lines[domain] = slices.DeleteFunc(r.lines[domain], func(o *link.Mux) bool { return o == m })
	if len(r.lines[domain]) == 0 {
		delete(r.lines, domain)
	}
	r.mu.Unlock()
	log.Info(r.cfg.Service+" disconnected", slog.Any("err", err))
}
