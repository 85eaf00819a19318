package inboundlink

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

const (
	countLinks contentlink.Procedure[struct{}, int64] = "inbound/links"
	// PeerPattern is where other nodes reach the PeerHandler.
	PeerPattern = "POST /content/" + string(countLinks)

	peerTimeout = 2 * time.Second
)

// Config configures a Hub.
type Config struct {
	Database spaces.Database
	Sources  spaces.Sources
	Uploads  Uploads
	// CheckOwner refuses the account that is responsible for a source, if it may not use one.
	CheckOwner func(ctx context.Context, account string) error
	RelayKMS   func(context.Context, net.Conn)
	// Certificate is presented by the child; nil if that has its own.
	Certificate *tlscert.Source
	// Authorized verifies the bearer token of a service that dials in; nil: none may.
	Authorized func(bearer string) bool
	// ListPeers returns transports to the PeerHandler of the other nodes.
	ListPeers func() []http.RoundTripper
	Log       *slog.Logger
}

// Stats holds the metrics of a Hub.
type Stats struct {
	Processes    int   `metric:"connected_processes" help:"Inbound services connected to this node."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Connections to the inbound link without its token."`
}

// Hub is the appliance's end of the links of all inbound services.
type Hub struct {
	cfg           Config
	child, remote contentlink.Router
	auth          reversehttp.Authenticator
	refusals      reversehttp.Refusals
	accepted      chan link
	stopped       chan struct{}
	links         atomic.Int64
	ready         sync.Map // *atomic.Bool by link: whether the service reaches the KMS
}

// link is the connection of one service.
type link struct {
	conn    *reversehttp.Conn
	address string // redundancy.Local for the child
}

// NewHub returns a Hub. Services can dial in while Run runs.
func NewHub(cfg Config) *Hub {
	h := &Hub{cfg: cfg, accepted: make(chan link), stopped: make(chan struct{})}
	h.auth.Matches = cfg.Authorized
	for _, router := range []*contentlink.Router{&h.child, &h.remote} {
		router.Log = cfg.Log
		ReadEpoch.Handle(router, func(ctx context.Context, space string) (int64, error) {
			return spaces.LookUpEpoch(ctx, cfg.Database, space)
		})
		PostMessage.Handle(router, h.postMessage)
		HasMessage.Handle(router, cfg.Sources.HasMessage)
		PutChunk.Handle(router, cfg.Uploads.putChunk)
		CancelUploads.Handle(router, cfg.Uploads.cancelUploads)
		contentlink.HandleTunnel(router, contentlink.KMSTunnel, cfg.RelayKMS)
	}
	if cfg.Certificate != nil {
		signer := &handshakeSigner{source: cfg.Certificate}
		FetchChain.Handle(&h.child, signer.fetchChain)
		SignHandshake.Handle(&h.child, signer.signHandshake)
	}
	return h
}

func (h *Hub) postMessage(ctx context.Context, in wire.SourceMessage) (struct{}, error) {
	err := h.cfg.CheckOwner(ctx, in.Owner)
	if err == nil {
		err = h.cfg.Sources.SendMessage(ctx, in)
	}
	return struct{}{}, err
}

// DialChild returns a task that keeps the hub connected to the service that listens on a socket.
func (h *Hub) DialChild(socket string) func(context.Context) error {
	return func(ctx context.Context) error {
		return servicelink.KeepDialing(ctx, socket, func(ctx context.Context, conn net.Conn) error {
			h.serveLink(ctx, link{reversehttp.Wrap(conn), redundancy.Local}, &h.child)
			return nil
		})
	}
}

// ServeHTTP accepts a service that dials in. Mount it at Path.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.auth.Authenticate(w, r) {
		http.Error(w, "the token does not match messaging.inbound_token_file", http.StatusUnauthorized)
		return
	}
	conn, err := h.refusals.Accept(w, r, h.cfg.Log)
	if err != nil {
		return // Accept has answered
	}
	defer conn.Close()
	select {
	case h.accepted <- link{conn, r.RemoteAddr}:
		<-conn.Closed()
	case <-h.stopped:
	}
}

// Run serves the services that dial in, until the context ends.
func (h *Hub) Run(ctx context.Context) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	defer close(h.stopped)
	for {
		select {
		case l := <-h.accepted:
			serving.Go(func() { h.serveLink(ctx, l, &h.remote) })
		case <-ctx.Done():
			return nil
		}
	}
}

func (h *Hub) serveLink(ctx context.Context, l link, shared http.Handler) {
	defer l.conn.Close()
	h.links.Add(1)
	defer h.links.Add(-1)
	var ready atomic.Bool
	h.ready.Store(l, &ready)
	defer h.ready.Delete(l)
	own, mux := &contentlink.Router{Log: h.cfg.Log}, http.NewServeMux()
	ReportReady.Handle(own, func(_ context.Context, isReady bool) (struct{}, error) {
		ready.Store(isReady)
		return struct{}{}, nil
	})
	mux.Handle("/content/"+string(ReportReady), own)
	mux.Handle("/", shared)
	reversehttp.Serve(ctx, l.conn, mux)
}

// CheckRedundancy is the redundancy.Check of the services that are connected to this node.
func (h *Hub) CheckRedundancy(_ context.Context, r *redundancy.Report) {
	service := redundancy.Service{
		Kind: redundancy.Inbound, Name: "the webhook service",
		Remedy: "run it on another machine too; its log says why it is not ready (docs/develop/incoming-webhooks.md)",
	}
	for l, ready := range h.ready.Range {
		if ready.(*atomic.Bool).Load() {
			service.Instances = append(service.Instances, l.(link).address)
		}
	}
	r.AddService(service)
}

// PeerHandler tells other nodes how many services are connected to this one.
func (h *Hub) PeerHandler() http.Handler {
	router := &contentlink.Router{Log: h.cfg.Log}
	countLinks.Handle(router, func(context.Context, struct{}) (int64, error) { return h.links.Load(), nil })
	return router
}

// CheckHealth reports that a service should dial in, and that no node has one.
func (h *Hub) CheckHealth(ctx context.Context) []health.Fault {
	if h.cfg.Authorized == nil || h.links.Load() > 0 {
		return nil
	}
	for _, peer := range h.cfg.ListPeers() {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		links, _ := countLinks.Call(ctx, peer, struct{}{}) // a node that does not answer counts as 0
		if cancel(); links > 0 {
			return nil
		}
	}
	return []health.Fault{{
		Kind: health.ServiceNotReady, Subject: "inbound", Grace: health.StartupGrace, Found: "the service runs separately, and is not connected",
		Remedy: "start `sotto inbound serve` on its machine, and read its log; check its --server and --token-file",
	}}
}

// Stats returns the current metrics.
func (h *Hub) Stats() (Stats, error) { return Stats{int(h.links.Load()), h.auth.Refused.Load()}, nil }
