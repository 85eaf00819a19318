package member

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

// ShareHandler returns a handler that uses local, a proxy to this node's KMS or identity service, and
// while that service is down or stuck the handler of the same name on another node. The service
// authorizes each request itself. A request is sent to one instance only.
func (p *PeerServices) ShareHandler(name string, own *LocalService, local http.Handler) http.Handler {
	if local == nil || own.probe == nil {
		return local
	}
	prefix := "/services/" + name
	p.links.Handle(prefix+"/", http.StripPrefix(prefix, local))
	p.links.Handle("GET "+prefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if own.stuck.Load() || own.probe.Check(r.Context()) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handler := local
		if own.down.Load() {
			if peer := p.findReadyPeer(r.Context(), prefix); peer != nil {
				handler = newPeerProxy(peer, prefix)
			}
		}
		handler.ServeHTTP(w, r)
	})
}

// findReadyPeer returns a transport to a node that answers a path with 200, or nil.
func (p *PeerServices) findReadyPeer(ctx context.Context, path string) http.RoundTripper {
	for _, peer := range p.listPeers("") {
		transport := NewPeerTransport(p.member, peer.ID)
		if (rpc.Client{Send: transport.RoundTrip, Timeout: peerServiceTimeout}).Call(ctx, http.MethodGet, "http://node"+path, nil, nil) == nil {
			return transport
		}
	}
	return nil
}

func newPeerProxy(peer http.RoundTripper, prefix string) http.Handler {
	return &httputil.ReverseProxy{
		Transport: peer,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: "node", Path: prefix})
			r.Out.Host = r.In.Host
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			problem.New(http.StatusServiceUnavailable, "the service of another node is not responding", "try again").Write(w)
		},
	}
}
