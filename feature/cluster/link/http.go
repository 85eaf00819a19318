package link

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

const (
	httpProtocol = "http"
	// httpUserTimeout ends an HTTP link whose peer does not acknowledge data.
	httpUserTimeout = 10 * time.Second
	// The client closes idle links first, so that a request never races with the server's close.
	clientIdleTimeout = time.Minute
	serverIdleTimeout = 2 * time.Minute
	maxIdleLinks      = 16 // per peer
)

// httpLinks carries HTTP/1.1 between nodes.
type httpLinks struct {
	mux      *http.ServeMux
	server   *http.Server
	accepted sync.Map // the *yamux.Session of each shared link from another node

	mu    sync.Mutex
	pools map[node.ID]*pool
}

type peerKey struct{}

func newHTTPLinks(e *Endpoint) *httpLinks {
	h := &httpLinks{mux: http.NewServeMux(), pools: map[node.ID]*pool{}}
	h.server = &http.Server{
		Handler: h.mux, ReadHeaderTimeout: serverIdleTimeout, IdleTimeout: serverIdleTimeout,
		ErrorLog: slog.NewLogLogger(e.cfg.Log.Handler(), slog.LevelWarn),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			var peer node.ID
			switch c := c.(type) {
			case *Conn:
				setUserTimeout(c, httpUserTimeout)
				peer = c.Peer()
			case *stream:
				peer = c.peer
			}
			return context.WithValue(ctx, peerKey{}, peer)
		},
	}
	if e.cfg.WrapHandler != nil {
		h.server.Handler = e.cfg.WrapHandler(h.mux)
	}
	l, shared := e.Listen(httpProtocol), e.Listen(sharedProtocol)
	e.wg.Go(func() { h.serveSharedLinks(shared) })
	e.wg.Go(func() { h.server.Serve(l) })
	return h
}

func (h *httpLinks) close() {
	h.server.Close()
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.pools {
		p.closeIdle()
	}
}

// Handle registers a handler for requests from other nodes, with a pattern of [http.ServeMux].
// Handlers may hijack the connection, as a WebSocket upgrade does.
func (e *Endpoint) Handle(pattern string, h http.Handler) { e.http.mux.Handle(pattern, h) }

// Peer returns the node that sent a request, or "" if the request did not arrive over a link.
func Peer(r *http.Request) node.ID {
	id, _ := r.Context().Value(peerKey{}).(node.ID)
	return id
}

// Transport returns the pooled transport to a node. URLs have the form http://node/path, in which
// the host is ignored. A request to a lost host fails within about ten seconds; only its context
// bounds a request to a process that hangs.
func (e *Endpoint) Transport(to node.ID) http.RoundTripper { return e.http.getPool(e, to).requests }

// pool holds the HTTP links to one node.
type pool struct {
	requests, streams *http.Transport
	shared            *streamDialer
}

func (h *httpLinks) getPool(e *Endpoint, to node.ID) *pool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p := h.pools[to]; p != nil {
		return p
	}
	dial := func(ctx context.Context, protocol string) (net.Conn, error) {
		c, err := e.Dial(ctx, to, protocol)
		if err != nil {
			return nil, err
		}
		setUserTimeout(c, httpUserTimeout)
		return c, nil
	}
	p := &pool{shared: &streamDialer{dial: dial, dialing: make(chan struct{}, 1)}}
	p.requests = &http.Transport{
		MaxIdleConnsPerHost: maxIdleLinks, IdleConnTimeout: clientIdleTimeout, DisableCompression: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, httpProtocol) },
	}
	p.streams = &http.Transport{DisableKeepAlives: true, DisableCompression: true, DialContext: p.shared.openStream}
	h.pools[to] = p
	return p
}

func (p *pool) closeIdle() {
	p.requests.CloseIdleConnections()
	p.shared.retireLink(nil)
}

// CloseIdle closes the pooled HTTP links to a node, after it has failed or restarted. A shared link
// takes no further streams, and closes with its last one.
func (e *Endpoint) CloseIdle(to node.ID) {
	e.http.mu.Lock()
	p := e.http.pools[to]
	e.http.mu.Unlock()
	if p != nil {
		p.closeIdle()
	}
}
