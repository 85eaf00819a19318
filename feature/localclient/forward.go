package localclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"mime"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// Only these headers pass. Cookies do not: browsers share those of localhost among all its ports.
// Neither does WWW-Authenticate, with which the appliance could open the browser's password prompt
// under the local origin, or have it answer an NTLM challenge with the user's Windows account.
var (
	requestHeaders = []string{
		"Accept", "Accept-Language", "Authorization", "Content-Range", "Content-Type", "Dpop", "Idempotency-Key", "If-Match", "If-None-Match", "If-Range",
		"Last-Event-Id", "Range", "User-Agent", "Connection", "Upgrade", "Sec-Websocket-Extensions", "Sec-Websocket-Key", "Sec-Websocket-Protocol", "Sec-Websocket-Version",
	}
	responseHeaders = []string{
		"Accept-Ranges", "Allow", "Content-Length", "Content-Range", "Date", "Dpop-Nonce", "Etag", "Retry-After",
		"Connection", "Upgrade", "Sec-Websocket-Accept", "Sec-Websocket-Extensions", "Sec-Websocket-Protocol",
	}
)

// extensions maps the media types that pass to the extension under which a browser may save them.
// Browsers run and render none of them.
var extensions = map[string]string{
	"application/json": ".json", "application/problem+json": ".json", "text/event-stream": ".txt", "text/plain": ".txt",
	"application/sdp": ".txt", "application/trickle-ice-sdpfrag": ".txt",
	"application/octet-stream": ".bin", "application/zip": ".zip", "text/calendar": ".ics", "video/mp4": ".mp4",
}

// forwarder passes API requests to the appliance, and makes its responses inert.
type forwarder struct {
	origin       string
	identityPins string
	appliance    url.URL
	proxy        httputil.ReverseProxy
	log          *slog.Logger

	mu     sync.Mutex
	warned map[string]time.Time // by message
}

func newForwarder(cfg Config) *forwarder {
	f := &forwarder{origin: FormatOrigin(cfg.Port), appliance: cfg.Appliance, log: cfg.Log, warned: map[string]time.Time{}}
	f.identityPins = cmp.Or(strings.Join(cfg.IdentityPins, " "), "none")
	f.proxy = httputil.ReverseProxy{
		Transport: cfg.Transport, Rewrite: f.rewriteRequest, ModifyResponse: f.filterResponse, ErrorHandler: f.reportFailure,
		ErrorLog: slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
	}
	return f
}

func (f *forwarder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	switch {
	case origin != "" && origin != f.origin, site != "" && site != "same-origin" && site != "none":
		f.warn("refused a request from another site", slog.String("origin", origin))
		writeText(w, http.StatusForbidden, "only the client at "+f.origin+" can use this port")
	case !slices.Contains([]string{"", "empty", "websocket", "document", "video"}, r.Header.Get("Sec-Fetch-Dest")):
		writeText(w, http.StatusForbidden, "the appliance supplies only data")
	default:
		f.proxy.ServeHTTP(finalResponse{w}, r)
	}
}

// finalResponse drops interim responses, whose headers the reverse proxy passes unfiltered.
type finalResponse struct{ http.ResponseWriter }

func (w finalResponse) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w finalResponse) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (f *forwarder) rewriteRequest(r *httputil.ProxyRequest) {
	r.SetURL(&f.appliance)
	r.Out.Header = selectHeaders(r.Out.Header, requestHeaders)
	if r.In.Header.Get("Origin") != "" {
		r.Out.Header.Set("Origin", f.appliance.String())
	}
}

func selectHeaders(from http.Header, names []string) http.Header {
	selected := http.Header{}
	for _, name := range names {
		if values := from[name]; values != nil {
			selected[name] = values
		}
	}
	return selected
}

func (f *forwarder) filterResponse(r *http.Response) error {
	theirs := r.Header
	r.Header, r.Trailer = selectHeaders(theirs, responseHeaders), nil
	switch status := r.StatusCode; {
	case status == http.StatusSwitchingProtocols && strings.EqualFold(r.Request.Header.Get("Upgrade"), "websocket"):
		return nil
	case status < 200, status/100 == 3 && status != http.StatusNotModified:
		return fmt.Errorf("the appliance answered with status %d", status)
	}
	kind, _, _ := mime.ParseMediaType(theirs.Get("Content-Type"))
	if extensions[kind] == "" {
		if kind != "" && r.StatusCode < 400 {
			return fmt.Errorf("the appliance answered with %.60q", kind)
		}
		_ = r.Body.Close() // such as the error page of a load balancer, of which the status is enough
		kind, r.Body, r.ContentLength = "text/plain", http.NoBody, 0
		r.Header.Del("Content-Length")
	}
	r.Header.Set("Content-Type", kind)
	r.Header.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": selectFileName(theirs) + extensions[kind]}))
	r.Header.Set("Content-Security-Policy", "sandbox; default-src 'none'; frame-ancestors 'none'")
	r.Header.Set("Cross-Origin-Resource-Policy", "same-origin")
	r.Header.Set("X-Content-Type-Options", "nosniff")
	r.Header.Set("Cache-Control", "no-store")
	if location, err := url.Parse(theirs.Get("Location")); err == nil && r.StatusCode == http.StatusCreated && location.Path != "" {
		r.Header.Set("Location", f.origin+r.Request.URL.ResolveReference(location).RequestURI())
	}
	if r.Request.URL.Path == identityPath {
		r.Header.Set(identityPinHeader, f.identityPins)
	}
	if strings.HasPrefix(r.Request.URL.Path, "/whep/") { // ICE servers, RFC 9725 §4.6
		r.Header["Link"] = theirs["Link"]
	}
	return nil
}

// selectFileName returns the name that the appliance proposes for a download, without its extension.
func selectFileName(header http.Header) string {
	_, parameters, _ := mime.ParseMediaType(header.Get("Content-Disposition"))
	if name := strings.TrimSuffix(parameters["filename"], path.Ext(parameters["filename"])); name != "" {
		return name
	}
	return "download"
}

func (f *forwarder) reportFailure(w http.ResponseWriter, _ *http.Request, err error) {
	if !errors.Is(err, context.Canceled) {
		f.warn("a request to the appliance failed", slog.Any("error", err))
	}
	writeText(w, http.StatusBadGateway, "sotto-client could not use the appliance; its output says why")
}

// warn logs a message at most every ten seconds, because the web client retries.
func (f *forwarder) warn(message string, detail slog.Attr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.warned[message]) > 10*time.Second {
		f.warned[message] = time.Now()
		f.log.Warn(message, detail)
	}
}
