package streamlink

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

const (
	maxConnectors = 64 // per node
	// statusTimeout keeps a connector whose machine is gone from delaying the answers of the others.
	statusTimeout = 1500 * time.Millisecond
)

// Stats holds the metrics of a Hub.
type Stats struct {
	Connectors   int   `metric:"connectors" help:"Streaming connectors connected to this node."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Requests to the streaming connector link without the connector token."`
}

// Connector is a connected connector and its answer to a Query.
type Connector struct {
	Link   string // identifies the connection
	Remote string // address of the connection
	Node   string // for the caller to set
	Status
}

// Call is a call of one connector.
type Call struct {
	Link string
	Path string
	Body json.RawMessage
}

// Result is the outcome of a Call.
type Result struct {
	Body    json.RawMessage
	Refusal *Refusal
}

// Hub is the appliance's end of the links of all connectors. Serve it at Service.Pattern.
type Hub struct {
	Service Service
	Token   string // of its connectors

	log      *slog.Logger
	auth     reversehttp.Authenticator
	refusals reversehttp.Refusals
	mux      *http.ServeMux
	serving  sync.WaitGroup

	mu     sync.Mutex
	links  []*hubLink // in the order of connecting
	closed bool
}

type hubLink struct {
	id       string
	remote   string
	separate bool // see Job
	conn     *reversehttp.Conn
	client   *http.ClientConn
}

func (l *hubLink) call(ctx context.Context, path string, in, out any) error {
	return newClient(l.client.RoundTrip).Call(ctx, http.MethodPost, "http://connector"+path, in, out)
}

// NewHub returns a Hub that admits the holders of a service's token. The caller closes it.
func NewHub(service Service, seed token.Seed, log *slog.Logger) *Hub {
	h := &Hub{Service: service, Token: service.DeriveToken(seed), log: log, mux: http.NewServeMux()}
	h.auth.Matches = token.NewBearer(h.Token).Matches
	h.mux.HandleFunc("GET "+service.Pattern()+linkPath, h.serveLink)
	return h
}

// Handle serves a call that connectors make with Link.Call. The path begins with Pattern.
func (h *Hub) Handle(path string, handler http.Handler) { h.mux.Handle("POST "+path, handler) }

// ServeHTTP serves the requests of connectors.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.auth.Authenticate(w, r) {
		http.Error(w, "the connector token is not valid on this server", http.StatusUnauthorized)
		return
	}
	h.mux.ServeHTTP(w, r)
}

// List returns the streaming connectors that answer a query in time.
func (h *Hub) List(ctx context.Context, q Query) (list []Connector) {
	for _, a := range CollectStatus[Status](ctx, h, q) {
		list = append(list, Connector{Link: a.Link, Remote: a.Remote, Status: a.Status})
	}
	return list
}

// Answer is the status of the connector at one link.
type Answer[S any] struct {
	Link, Remote string
	Status       S
}

// CollectStatus returns the answers to StatusPath that arrive in time.
func CollectStatus[S any](ctx context.Context, h *Hub, q any) []Answer[S] {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	links := h.listLinks()
	all := make([]Answer[S], len(links))
	var asking sync.WaitGroup
	for i, l := range links {
		asking.Go(func() {
			if l.call(ctx, StatusPath, q, &all[i].Status) == nil {
				all[i].Link, all[i].Remote = l.id, l.remote
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(all, func(a Answer[S]) bool { return a.Link == "" })
}

// Connection is the link of one connector.
type Connection struct {
	ID, Remote string
	Transport  http.RoundTripper
}

// ListConnections returns the links without calling the connectors.
func (h *Hub) ListConnections() (list []Connection) {
	for _, l := range h.listLinks() {
		list = append(list, Connection{l.id, l.remote, l.client})
	}
	return list
}

// ListJobs returns the jobs of the connectors that answer in time.
func (h *Hub) ListJobs(ctx context.Context) []Job {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	links := h.listLinks()
	jobs := make([][]Job, len(links))
	var asking sync.WaitGroup
	for i, l := range links {
		asking.Go(func() {
			_ = l.call(ctx, JobsPath, struct{}{}, &jobs[i]) // it may have disconnected
			for j := range jobs[i] {
				jobs[i][j].Separate = l.separate
			}
		})
	}
	asking.Wait()
	return slices.Concat(jobs...)
}

// Call calls a connector of this node. Its error is always nil: a failure is in the Result, which
// can cross to another node.
func (h *Hub) Call(ctx context.Context, c Call) (r Result, _ error) {
	r.Refusal = &Refusal{Detail: "the " + h.Service.Name + " connector has disconnected", Busy: true}
	for _, l := range h.listLinks() {
		if l.id == c.Link {
			r.Refusal = AsRefusal(l.call(ctx, c.Path, c.Body, &r.Body))
		}
	}
	return r, nil
}

// Stats returns the current metrics.
func (h *Hub) Stats() Stats {
	return Stats{Connectors: len(h.listLinks()), Unauthorized: h.auth.Refused.Load()}
}

// Close disconnects the connectors, which reconnect by themselves.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	for _, l := range h.listLinks() {
		_ = l.conn.Close()
	}
	h.serving.Wait()
}

func (h *Hub) listLinks() []*hubLink {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.links)
}

func (h *Hub) serveLink(w http.ResponseWriter, r *http.Request) {
	conn, err := h.refusals.Accept(w, r, h.log)
	if err != nil {
		return // Accept has answered
	}
	defer conn.Close()
	l := &hubLink{id: id.New("l_"), remote: r.RemoteAddr, separate: isFromOtherMachine(r), conn: conn}
	if l.client, err = reversehttp.Open(context.WithoutCancel(r.Context()), conn); err != nil {
		return
	}
	if !h.add(l) {
		return
	}
	defer h.remove(l)
	h.log.Info(h.Service.Name+" connector connected", slog.String("remote", r.RemoteAddr))
	<-conn.Closed()
	h.log.Info(h.Service.Name+" connector disconnected", slog.String("remote", r.RemoteAddr))
}

func isFromOtherMachine(r *http.Request) bool {
	remote, _, _ := net.SplitHostPort(r.RemoteAddr) // the server has formatted both
	local, _, _ := net.SplitHostPort(fmt.Sprint(r.Context().Value(http.LocalAddrContextKey)))
	return remote != local
}

func (h *Hub) add(l *hubLink) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || len(h.links) >= maxConnectors {
		return false
	}
	h.links = append(h.links, l)
	h.serving.Add(1)
	return true
}

func (h *Hub) remove(l *hubLink) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.links = slices.DeleteFunc(h.links, func(other *hubLink) bool { return other == l })
	h.serving.Done()
}
