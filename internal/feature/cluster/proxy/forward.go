package proxy

import (
	"bytes"
	"io"
	"log"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/feature/cluster/link"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

const forwardPrefix = "/forward"

// AcceptForwarded makes h serve the requests that other nodes pass to [Proxy.Forward].
func (p *Proxy) AcceptForwarded(h http.Handler) {
	p.links.Handle(forwardPrefix+"/", http.StripPrefix(forwardPrefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(w, restoreClient(r, link.Peer(r)))
	})))
}

// Forward passes a request or a WebSocket to another node, whatever its room. body is that of [BufferBody].
// The request uses the shared link, so it waits for no handshake. If Forward returns an error, it has written
// nothing, and reports whether the other node may have received the request.
func (p *Proxy) Forward(w http.ResponseWriter, r *http.Request, body []byte, to node.ID) (wasSent bool, err error) {
	ctx, cancel := p.directory.Watch(r.Context(), "", to)
	defer cancel()
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
	r = r.WithContext(ctx)
	r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
	(&httputil.ReverseProxy{
		Transport: p.links.SharedTransport(to),
		ErrorLog:  log.New(io.Discard, "", 0), // a response that breaks off aborts the client's
		Rewrite: func(r *httputil.ProxyRequest) {
			u := r.Out.URL
			if u.Scheme, u.Host, u.Path, r.Out.Host = "http", "node", forwardPrefix+u.Path, ""; u.RawPath != "" {
				u.RawPath = forwardPrefix + u.RawPath
			}
			r.Out.Header.Del("Expect")
			p.setClient(r.Out.Header, Target{}, r.In.RemoteAddr, r.In.Host)
			r.Out = tracing.Propagate(r.Out)
		},
		ModifyResponse: func(*http.Response) error {
			p.requests.Add(1)
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, failure error) {
			p.retries.Add(1)
			err = failure
		},
	}).ServeHTTP(w, r)
	return sent.Load(), err
}
