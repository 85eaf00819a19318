package recording

import (
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

const (
	// LinkPath is where a connector on another machine dials in.
	LinkPath = "/recorder/v1/link"
	// PeerPrefix is the path of Hub.PeerHandler on the links between nodes.
	PeerPrefix = "/recorder/"

	tunnelPath    = "/v1/tunnel"
	maxDialedIn   = 64
	lookupTimeout = 2 * time.Second // for one connector or node
)

// HubConfig configures a Hub.
type HubConfig struct {
	Socket string // of a connector on this machine; empty: none
	// Authorized verifies the bearer token of a connector that dials in; nil: none may.
	Authorized func(bearer string) bool
	// Peers returns transports to the PeerHandler of the other nodes; nil on a single node.
	Peers func() []http.RoundTripper
	// Connected, if not nil, is called when a connector has dialed in.
	Connected func()
	Log       *slog.Logger // required with Authorized
}

// Stats holds the metrics of a Hub.
type Stats struct {
	Connections  int   `metric:"connections" help:"Recording connectors that have dialed in to this node."`
	Unauthorized int64 `metric:"unauthorized_total" help:"Connections to the recording connector's link without its token."`
	RejectedKeys int64 `metric:"rejected_keys_total" help:"Wrapped keys of recordings that a connector could not decrypt."`
}

// Hub reaches the connectors of a node and of its cluster. It is safe for concurrent use.
type Hub struct {
	cfg          HubConfig
	local        *http.Transport // nil without a socket
	auth         reversehttp.Authenticator
	refusals     reversehttp.Refusals
	rejectedKeys atomic.Int64
	lifetime     context.Context
	stop         context.CancelFunc

	mu       sync.Mutex
	dialedIn []*endpoint // the newest first
}

// endpoint is a way to one connector.
type endpoint struct {
	key       string // its public key in hex
	transport http.RoundTripper
	path      string // of its sessions
	remote    string // address of one that has dialed in to this node
}

// NewHub returns a Hub, which must be closed.
func NewHub(cfg HubConfig) *Hub {
	h := &Hub{cfg: cfg}
	h.auth.Matches = cfg.Authorized
	h.lifetime, h.stop = context.WithCancel(context.Background())
	if cfg.Socket != "" {
		h.local = unixsock.Transport(cfg.Socket)
		h.local.DisableKeepAlives = true
	}
	return h
}

// ServeHTTP serves a connector that dials in. Mount it at LinkPath.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.auth.Authenticate(w, r) {
		http.Error(w, "the token does not match recording.connector_token_file", http.StatusUnauthorized)
		return
	}
	link, err := h.refusals.Accept(w, r, h.cfg.Log)
	if err != nil {
		return // Accept has answered
	}
	defer link.Close()
	e, err := openDialedIn(h.lifetime, link)
	if err != nil {
		return // the connector reconnects
	}
	if e.remote = r.RemoteAddr; !h.addDialedIn(e) {
		return
	}
	if h.cfg.Connected != nil {
		h.cfg.Connected()
	}
	select {
	case <-link.Closed():
	case <-h.lifetime.Done():
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dialedIn = slices.DeleteFunc(h.dialedIn, func(other *endpoint) bool { return other == e })
}

func (h *Hub) addDialedIn(e *endpoint) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.dialedIn) >= maxDialedIn {
		return false
	}
	h.dialedIn = slices.Insert(h.dialedIn, 0, e)
	return true
}

// openDialedIn reaches a connector through tunnels, because a WebSocket needs HTTP/1.1.
func openDialedIn(ctx context.Context, link *reversehttp.Conn) (*endpoint, error) {
	client, err := reversehttp.Open(ctx, link)
	if err != nil {
		return nil, err
	}
	transport := egress.NewDirectTransport(nil)
	transport.DisableKeepAlives = true
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return reversehttp.DialTunnel(ctx, func(ctx context.Context, body io.Reader) (io.ReadCloser, error) {
			return rpc.Client{Send: client.RoundTrip}.Open(ctx, http.MethodPost, "http://recorder"+tunnelPath, body)
		})
	}
	return identifyConnector(ctx, transport)
}

func lookUp(ctx context.Context, transport http.RoundTripper, path string, out any) error {
	return rpc.Client{Send: transport.RoundTrip, MaxResponseBytes: 16 << 10, Timeout: lookupTimeout}.Call(ctx, http.MethodGet, "http://recorder"+path, nil, out)
}

func identifyConnector(ctx context.Context, transport http.RoundTripper) (*endpoint, error) {
	var key ed25519.PublicKey
	err := lookUp(ctx, transport, keyPath, &key)
	if err == nil && len(key) != ed25519.PublicKeySize {
		err = errors.New("the connector has a malformed key")
	}
	return &endpoint{key: hex.EncodeToString(key), transport: transport, path: sessionPath}, err
}

// listOwn returns the connectors of this node that respond.
func (h *Hub) listOwn(ctx context.Context) []*endpoint {
	h.mu.Lock()
	own := slices.Clone(h.dialedIn)
	h.mu.Unlock()
	if h.local != nil {
		if e, err := identifyConnector(ctx, h.local); err == nil {
			own = append(own, e)
		}
	}
	return own
}

// listOfPeers asks all other nodes at once, and leaves out those that do not answer.
func (h *Hub) listOfPeers(ctx context.Context) []*endpoint {
	if h.cfg.Peers == nil {
		return nil
	}
	peers := h.cfg.Peers()
	lists := make([][]*endpoint, len(peers))
	var asking sync.WaitGroup
	for i, peer := range peers {
		asking.Go(func() {
			var keys []ed25519.PublicKey
			if lookUp(ctx, peer, PeerPrefix+"keys", &keys) != nil {
				return
			}
			for _, key := range keys {
				if text := hex.EncodeToString(key); len(key) == ed25519.PublicKeySize {
					lists[i] = append(lists[i], &endpoint{key: text, transport: peer, path: PeerPrefix + "sessions/" + text})
				}
			}
		})
	}
	asking.Wait()
	return slices.Concat(lists...)
}

// listConnectors yields this node's connectors, those that are preferred first, and then in the same
// way those of the other nodes.
func (h *Hub) listConnectors(ctx context.Context, preferred func(*endpoint) bool) iter.Seq[*endpoint] {
	return func(yield func(*endpoint) bool) {
		for _, list := range []func(context.Context) []*endpoint{h.listOwn, h.listOfPeers} {
			all := list(ctx)
			for _, wanted := range []bool{true, false} {
				for _, e := range all {
					if (preferred == nil || preferred(e)) == wanted && !yield(e) {
						return
					}
				}
			}
		}
	}
}

// PeerHandler lets the other nodes use this node's connectors.
func (h *Hub) PeerHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+PeerPrefix+"keys", func(w http.ResponseWriter, r *http.Request) {
		var keys [][]byte
		for _, e := range h.listOwn(r.Context()) {
			key, _ := hex.DecodeString(e.key) // identifyConnector has encoded it
			keys = append(keys, key)
		}
		_ = json.NewEncoder(w).Encode(keys) // the caller may have disconnected
	})
	mux.HandleFunc("GET "+PeerPrefix+"sessions/{key}", func(w http.ResponseWriter, r *http.Request) {
		own := h.listOwn(r.Context())
		i := slices.IndexFunc(own, func(e *endpoint) bool { return e.key == r.PathValue("key") })
		if i < 0 {
			http.NotFound(w, r)
			return
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(h.lifetime, cancel)()
		proxy := httputil.ReverseProxy{
			Transport: own[i].transport,
			Rewrite: func(p *httputil.ProxyRequest) {
				p.Out.URL.Scheme, p.Out.URL.Host, p.Out.URL.Path = "http", "recorder", sessionPath
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		}
		proxy.ServeHTTP(w, r.WithContext(ctx))
	})
	return mux
}

// dial opens a connection that lasts until it is closed.
func (e *endpoint) dial(ctx context.Context) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	socket, _, err := websocket.Dial(ctx, "ws://recorder"+e.path, &websocket.DialOptions{HTTPClient: &http.Client{Transport: e.transport}})
	if err != nil {
		return nil, fmt.Errorf("connect to the connector: %w", err)
	}
	return newConn(context.Background(), socket), nil
}

// countRejection counts an error if it says that a wrapped key has failed, and reports that.
func (h *Hub) countRejection(err error) bool {
	rejected := errors.Is(err, errBadKey)
	if rejected {
		h.rejectedKeys.Add(1)
	}
	return rejected
}

// Stats returns the current metrics.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	return Stats{len(h.dialedIn), h.auth.Refused.Load(), h.rejectedKeys.Load()}
}

// Close disconnects the connectors that have dialed in.
func (h *Hub) Close() { h.stop() }
