package proxy

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

const (
	forwardPrefix    = "/forward"
	headerCredential = "Sotto-Credential" // see credentialReporter
)

// AcceptForwarded makes h serve the requests that other nodes pass to [Proxy.Forward].
func (p *Proxy) AcceptForwarded(h http.Handler) {
	p.links.Handle(forwardPrefix+"/", http.StripPrefix(forwardPrefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		counted := new(budget.Request)
		r = r.WithContext(budget.NewContext(r.Context(), counted))
		h.ServeHTTP(&credentialReporter{ResponseWriter: w, counted: counted}, restoreClient(r, link.Peer(r)))
	})))
}

// credentialReporter tells the forwarding node that a request has shown a credential, which that node does
// not check. It would otherwise keep the client's connection in its budget.
type credentialReporter struct {
	http.ResponseWriter
	counted *budget.Request
}

func (w *credentialReporter) report() {
	if w.counted.IsReleased() {
		w.Header().Set(headerCredential, "true")
	}
}

// WriteHeader implements http.ResponseWriter.
func (w *credentialReporter) WriteHeader(status int) {
	w.report()
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *credentialReporter) Write(b []byte) (int, error) {
	w.report()
	return w.ResponseWriter.Write(b)
}

// Unwrap is for http.ResponseController.
func (w *credentialReporter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// closingSocket turns the other node's end of a WebSocket into an error. After io.EOF, httputil would keep the
// client's connection open until the client closes it.
type closingSocket struct{ io.ReadWriteCloser }

// Read implements io.Reader.
func (s closingSocket) Read(b []byte) (int, error) {
	n, err := s.ReadWriteCloser.Read(b)
	if errors.Is(err, io.EOF) {
		err = net.ErrClosed
	}
	return n, err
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
		ModifyResponse: func(response *http.Response) error {
			p.requests.Add(1)
			if response.Header.Get(headerCredential) != "" {
				response.Header.Del(headerCredential)
				budget.Release(ctx)
			}
			if socket, ok := response.Body.(io.ReadWriteCloser); ok {
				response.Body = closingSocket{socket}
			}
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, failure error) {
			p.retries.Add(1)
			err = failure
		},
	}).ServeHTTP(w, r)
	return sent.Load(), err
}
