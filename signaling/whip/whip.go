// Package whip is the signaling frontend for clients that send an SDP offer over HTTP: WHIP (RFC
// 9725) to publish into a room, and WHEP (draft-ietf-wish-whep) to watch it.
//
// It serves one endpoint URL per room and one session URL per stream (trickle ICE, ICE restart and
// DELETE, with entity tags), each viewer's feed, and the wrapped keys of encrypted viewer links. It applies
// per-address limits. Package signaling authorizes the offers and selects the tracks for viewers.
//
// Guarantees:
//   - A refused request leaves no session behind.
//   - A session URL works only with the token that created it.
//   - A session whose media has ended returns 404.
//   - A session URL keeps working when its meeting moves to this node.
//   - The package starts no goroutines.
package whip

import (
	"log/slog"
	"net/http"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/whiprelay"
)

// Config configures a Handler.
type Config struct {
	// Origins are the hosts, with their port unless it is 443, whose pages are accepted in addition
	// to the request's Host.
	Origins []string
	// DistrustLoopback makes requests from this host need a token like any other. Set it if a
	// reverse proxy may run on the same host.
	DistrustLoopback bool
	// PerAddress limits the concurrent sessions of one IPv4 address or IPv6 /64 [64].
	PerAddress int
	// OffersPerSecond and OfferBurst limit the offers of one source, including refused ones [2,
	// 64]. Requests to session URLs may be ten times as many. Loopback is exempt from the per-source
	// limits: a reverse proxy on this host must limit its clients.
	OffersPerSecond float64
	OfferBurst      int
	// FindConnector returns the streaming connectors, which take the publishers of encrypted meetings, or
	// nil if there are none [none].
	FindConnector func() whiprelay.Connector
}

func (c *Config) defaults() {
	if c.FindConnector == nil {
		c.FindConnector = func() whiprelay.Connector { return nil }
	}
	if c.PerAddress == 0 {
		c.PerAddress = 64
	}
	if c.OffersPerSecond == 0 {
		c.OffersPerSecond = 2
	}
	if c.OfferBurst == 0 {
		c.OfferBurst = 64
	}
}

// Handler serves /whip/ and /whep/.
type Handler struct {
	svc *signaling.Service
	cfg Config
	log *slog.Logger
	mux *http.ServeMux

	mu          sync.Mutex
	sessions    map[string]*session
	guests      guests
	linkViewers guests // the sources of requests with the token of an encrypted viewer link
}

// New returns the WHIP and WHEP frontend of a Service.
func New(svc *signaling.Service, cfg Config, log *slog.Logger) *Handler {
	cfg.defaults()
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	h := &Handler{svc: svc, cfg: cfg, log: log, mux: http.NewServeMux(), sessions: map[string]*session{}}
	h.guests.init(cfg)
	h.linkViewers.init(linkViewerLimits)
	h.mux.HandleFunc("GET /whep/{room}/keys", h.serveKeys)
	h.mux.HandleFunc("GET /whep/{room}/{id}"+feedSuffix, h.serveFeed)
	h.mux.HandleFunc("POST /whep/{room}/{id}"+feedSuffix, h.serveViewerRequest)
	h.mux.HandleFunc("OPTIONS /whep/{room}/{id}"+feedSuffix, preflight("GET, POST"))
	for _, d := range []endpoint{{"/whip/", sfu.SendOnly, svc.Ingest}, {"/whep/", sfu.RecvOnly, svc.Watch}} {
		h.mux.HandleFunc("POST "+d.path+"{room}", func(w http.ResponseWriter, r *http.Request) { h.offer(w, r, d) })
		h.mux.HandleFunc("GET "+d.path+"{room}", describeEndpoint)
		h.mux.HandleFunc("OPTIONS "+d.path+"{room}", preflight("POST"))
		h.mux.HandleFunc(d.path+"{room}", wrongMethod("GET, HEAD, POST, OPTIONS"))
		h.mux.HandleFunc("GET "+d.path+"{room}/{id}", h.routeSession(h.get))
		h.mux.HandleFunc("PATCH "+d.path+"{room}/{id}", h.routeSession(h.patch))
		h.mux.HandleFunc("DELETE "+d.path+"{room}/{id}", h.routeSession(h.end))
		h.mux.HandleFunc("OPTIONS "+d.path+"{room}/{id}", preflight("PATCH, DELETE"))
		h.mux.HandleFunc(d.path+"{room}/{id}", wrongMethod("GET, HEAD, PATCH, DELETE, OPTIONS"))
	}
	h.mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { refuse(w, nothingHere()) })
	return h
}

// Patterns are the paths to mount the Handler at.
func Patterns() []string { return []string{"/whip/", "/whep/"} }

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Any page may use these URLs, from anywhere, if it has a token: none is sent by a browser of its own accord.
	w.Header().Set("Access-Control-Allow-Origin", "*")
	w.Header().Set("Access-Control-Expose-Headers", "Location, ETag, Link, Accept-Patch, Retry-After")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	h.mux.ServeHTTP(w, r)
}

// describeEndpoint handles GET and HEAD of an endpoint. It has no content (RFC 9725 §4.1), and players recognize a WHEP URL by the media
// type. The response is the same whether or not the room exists.
func describeEndpoint(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", typeOffer)
	w.Header().Set("Content-Length", "0")
	w.WriteHeader(http.StatusOK)
}

// preflight answers what a browser asks before a page of another site may make a request (RFC 9725 §4.2 names the methods).
func preflight(methods string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Methods", methods+", OPTIONS")
		w.Header().Set("Access-Control-Allow-Headers", "Authorization, Content-Type, If-Match, Sotto-Rejoin")
		w.Header().Set("Access-Control-Max-Age", "600")
		if methods == "POST" {
			w.Header().Set("Accept-Post", typeOffer)
		} else if strings.Contains(methods, "PATCH") {
			w.Header().Set("Accept-Patch", typeFragment)
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// caller says who makes a request. Without a token only this machine's own pages and programs are listened to.
func (h *Handler) caller(r *http.Request) (signaling.Caller, bool) {
	bearer, ok := frontend.Bearer(r)
	return signaling.Caller{
		Loopback: bearer == "" && !h.cfg.DistrustLoopback && frontend.Loopback(r, h.cfg.Origins) && frontend.SameOrigin(r, h.cfg.Origins), Bearer: bearer,
	}, ok
}

// find returns the session of a URL, nil if it is not there or not there any more.
func (h *Handler) find(r *http.Request) *session {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.adoptSessions()
	s := h.sessions[r.PathValue("id")]
	if s == nil || s.url != strings.TrimSuffix(r.URL.Path, feedSuffix) || s.over() {
		return nil
	}
	return s
}

// sweep forgets the sessions that have ended. The lock is held.
func (h *Handler) sweep() {
	h.adoptSessions()
	for name, s := range h.sessions {
		if s.over() {
			delete(h.sessions, name)
			h.guests.leave(s.from)
		}
	}
}
