// Package ws is the signaling frontend for browsers and SDKs: the WebSocket at /ws and the HTTP
// calls under /api/v1 that precede it (docs/reference/signaling.md).
//
// It checks the origin, limits the size of frames, applies write timeouts, detects dead connections
// with WebSocket pings, and closes a connection with the code that package signaling specifies. In a
// cluster it reads the room from a connection's first request, and proxies the connection to the
// room's owner. It does not otherwise interpret frames.
//
// Guarantees:
//   - A connection is disconnected from the Service only after its goroutines have stopped, and
//     Service.Close waits for that.
//   - An idle connection costs one goroutine.
package ws

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Config configures a Handler. The zero value suits an appliance without a reverse proxy.
type Config struct {
	// Origins are the hosts, with their port unless it is 443, whose pages are accepted in addition
	// to the request's Host: the public names of a reverse proxy.
	Origins []string
	// Embedders are the origins whose pages may open a WebSocket with a token obtained elsewhere.
	// Of the HTTP API, they may call only reset-links.
	Embedders []string
	// DistrustLoopback makes requests from this host need a token like any other. Set it if a
	// reverse proxy may run on the same host.
	DistrustLoopback bool
	// WriteTimeout bounds one write to a socket [10 s]. Large messages get up to 30 s more.
	WriteTimeout time.Duration
	// Cluster routes connections to other nodes; nil on a single node.
	Cluster Cluster
	// Schedule serves the meetings that accounts have scheduled; nil disables its routes.
	Schedule *signaling.Schedule
	// ShareAddress returns the origin at which other devices can reach this server. Optional.
	ShareAddress func() wire.ShareAddress
	// Webhooks stores the webhooks of applications; nil disables its routes.
	Webhooks applicationWebhooks
}

// Handler serves /ws and /api/v1/meetings.
type Handler struct {
	svc *signaling.Service
	cfg Config
	log *slog.Logger
	mux *strictapi.Mux

	watched    watched
	guesses    *guesses
	keepalives atomic.Int64 // connections that get keepalive frames
}

// New returns the WebSocket frontend of a Service. Its handlers have returned once the Service is
// closed.
func New(svc *signaling.Service, cfg Config, log *slog.Logger) *Handler {
	if cfg.WriteTimeout == 0 {
		cfg.WriteTimeout = 10 * time.Second
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	h := &Handler{svc: svc, cfg: cfg, log: log, mux: strictapi.NewMux(refuseInput), guesses: newGuesses()}
	h.watched = watched{began: time.Now(), open: make(map[*socket]struct{})}
	h.mux.HandleUnchecked("GET /ws", h.socket)
	h.mux.HandleUnchecked("/ws", wrongMethod(http.MethodGet))
	for _, call := range []struct {
		method, path string
		input        strictapi.Input
		handle       http.HandlerFunc
	}{
		{http.MethodPost, "/api/v1/meetings", takesBody, h.openMeeting},
		{http.MethodPost, "/api/v1/meetings/{room}/token", takesBody, h.joinToken},
		{http.MethodPost, "/api/v1/meetings/{room}/watch-token", takesBody, h.watchToken},
		{http.MethodPost, "/api/v1/meetings/{room}/reset-links", takesBody, h.resetLinks},
		{http.MethodPost, "/api/v1/meetings/{room}/rules", takesBody, h.changeRules},
		{http.MethodPost, "/api/v1/meetings/{room}/host-pin", takesBody, hostPINHandler{svc, h.body}.ServeHTTP},
		{http.MethodPost, "/api/v1/meetings/{room}/stage", takesBody, h.answerInvitation},
		{http.MethodPost, "/api/v1/meetings/{room}/code", takesBody, h.roomCode},
		{http.MethodGet, "/api/v1/meetings/{room}/invitation.ics", strictapi.Input{Query: []string{"at", "code", "for", "title"}}, h.invitation},
		{http.MethodGet, "/api/v1/meetings/{room}/encryption", takesNothing, h.describeEncryption},
		{http.MethodPost, "/api/v1/codes", takesBody, h.findRoom},
		{http.MethodGet, "/api/v1/access", takesNothing, h.serveAccess},
		{http.MethodGet, "/api/v1/address", takesNothing, h.serveShareAddress},
		{http.MethodGet, "/api/v1/dial-in", takesNothing, h.serveDialIn},
	} {
		h.mux.Handle(call.method+" "+call.path, call.input, call.handle)
		h.mux.HandleUnchecked(call.path, wrongMethod(call.method))
	}
	h.mux.HandleUnchecked("OPTIONS /api/v1/meetings/{room}/reset-links", embedders(cfg.Embedders).answerPreflight)
	h.mountApplication()
	ownerRoutes{signaling.OwnedRooms{Service: svc}, h.body}.mount(h.mux)
	if cfg.Schedule != nil {
		h.mountSchedule()
	}
	h.mux.HandleUnchecked("/", notFound)
	return h
}

// Patterns are the paths to mount the Handler at.
func Patterns() []string {
	return []string{"/ws", "/api/v1/meetings", "/api/v1/meetings/", "/api/v1/rooms", "/api/v1/rooms/", "/api/v1/codes", "/api/v1/schedule", "/api/v1/schedule/invitations", "/api/v1/address", "/api/v1/dial-in", "/api/v1/access", webhookPath}
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) { h.mux.ServeHTTP(w, r) }

// readLimit is above the limit of a frame, so that one which is too large is refused by name and not by a cut.
const readLimit = 4 * wire.MaxFrameBytes

func (h *Handler) socket(w http.ResponseWriter, r *http.Request) {
	h.accept(tracing.Detach(r.Context()), w, r, h.cfg.Cluster, "")
}

// accept performs the handshake of a WebSocket and starts its goroutine, whose context derives from
// ctx. With a nil cluster the connection is served on this node.
func (h *Handler) accept(ctx context.Context, w http.ResponseWriter, r *http.Request, cluster Cluster, entryNode string) {
	if !frontend.SameOrigin(r, h.cfg.Origins) && !slices.Contains(h.cfg.Embedders, r.Header.Get("Origin")) {
		refuse(w, http.StatusForbidden, &wire.Error{
			Code: wire.Forbidden, Message: "cross-origin connection refused",
			Hint: proxyHint + "; if it is another application's, add it to server.embedders",
		})
		return
	}
	if !offers(r, wire.Subprotocol) {
		refuse(w, http.StatusBadRequest, &wire.Error{
			Code: wire.UnsupportedVersion, Message: "the subprotocol " + wire.Subprotocol + " was not requested", Hint: "request it in the WebSocket handshake",
		})
		return
	}
	link, err := h.svc.Connect(r.RemoteAddr, entryNode)
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return
	}
	own := &thrifty{ResponseWriter: w}
	conn, err := websocket.Accept(own, r, &websocket.AcceptOptions{
		Subprotocols:       []string{wire.Subprotocol},
		InsecureSkipVerify: true, // the origin is checked above, against the configured ones too
	})
	if err != nil {
		h.log.Debug("ws: handshake failed", slog.Any("error", err), slog.String("remote", r.RemoteAddr))
		link.Disconnect()
		return // Accept has answered
	}
	conn.SetReadLimit(readLimit)
	// A goroutine of its own, so that the request, its buffers and the stack that has grown with it are let go.
	s := &socket{h: h, conn: conn, out: own.bundle, link: link, cluster: cluster, remote: r.RemoteAddr, counted: budget.FromContext(r.Context()).Conn}
	s.wantsKeepalives = offers(r, wire.KeepaliveSubprotocol)
	s.wantsTransfers = offers(r, wire.TransferSubprotocol)
	s.ctx, s.cancel = context.WithCancel(ctx)
	go s.serve()
}

func offers(r *http.Request, protocol string) bool {
	for _, v := range r.Header.Values("Sec-WebSocket-Protocol") {
		for p := range strings.SplitSeq(v, ",") {
			if strings.TrimSpace(p) == protocol {
				return true
			}
		}
	}
	return false
}
