// Package localclient is sotto-client: it serves the embedded web client on a loopback port, and
// forwards that client's API requests to a remote appliance.
//
// Start with [NewHandler] and [Listen]. A [Profile] holds what the user has set up.
//
// Guarantees:
//   - No response of the appliance becomes a page, a script or a redirect on the local origin.
//   - Other sites cannot use the port: Host must be the local one, and API requests must come from
//     the local origin.
package localclient

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// DefaultPort is fixed, because browsers store keys by origin and identity providers register it.
const DefaultPort = 8470

// InstancePath answers with the appliance's origin, so that a second start can find the first.
const InstancePath = "/.well-known/sotto-client"

// apiPatterns are the paths that the web client requests from the appliance.
var apiPatterns = []string{"/ws", "/api/", "/identity/", "/kms/", "/whep/"}

// Config configures a handler.
type Config struct {
	Port      int
	Appliance url.URL           // an origin
	Transport http.RoundTripper // to the appliance
	Pages     http.Handler      // all that is served from the binary
	Log       *slog.Logger

	IdentityPins []string // see ParseIdentityPin; without any, the web client asks before the first sign-in
}

// FormatOrigin returns the origin at which browsers open the client.
func FormatOrigin(port int) string { return "http://localhost:" + strconv.Itoa(port) }

// NewHandler returns the handler of the loopback port.
func NewHandler(cfg Config) http.Handler {
	origin, port := FormatOrigin(cfg.Port), strconv.Itoa(cfg.Port)
	mux, api := http.NewServeMux(), newForwarder(cfg)
	for _, pattern := range apiPatterns {
		mux.Handle(pattern, api)
	}
	mux.HandleFunc("GET "+InstancePath, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		writeText(w, http.StatusOK, cfg.Appliance.String())
	})
	mux.Handle("/assets/", cfg.Pages)
	mux.Handle("/", nameAppliance(cfg.Pages, cfg.Appliance.String()))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch strings.ToLower(r.Host) {
		case "localhost:" + port:
			mux.ServeHTTP(w, r)
		case "127.0.0.1:" + port, "[::1]:" + port: // another origin, which would have other keys
			http.Redirect(w, r, origin+(&url.URL{Path: "/" + strings.TrimLeft(r.URL.Path, "/"), RawQuery: r.URL.RawQuery}).String(), http.StatusSeeOther)
		default: // DNS rebinding
			writeText(w, http.StatusMisdirectedRequest, "open "+origin)
		}
	})
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, text, status)
}

// nameAppliance adds the appliance's origin to the client's page, which needs it for the links that
// it shares and for DPoP proofs.
func nameAppliance(pages http.Handler, appliance string) http.Handler {
	element := fmt.Appendf(nil, `<meta name="sotto-appliance" content="%s"><title>`, html.EscapeString(appliance))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = r.Clone(r.Context())
		for _, name := range []string{"Accept-Encoding", "If-None-Match", "Range"} {
			r.Header.Del(name)
		}
		page := &bufferedResponse{ResponseWriter: w, status: http.StatusOK}
		pages.ServeHTTP(page, r)
		w.Header().Del("Content-Length")
		w.Header().Del("ETag")
		w.WriteHeader(page.status)
		_, _ = w.Write(bytes.Replace(page.body.Bytes(), []byte("<title>"), element, 1)) // the browser has gone
	})
}

type bufferedResponse struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

func (b *bufferedResponse) WriteHeader(status int)      { b.status = status }
func (b *bufferedResponse) Write(p []byte) (int, error) { return b.body.Write(p) }

// Listen binds the port on both loopback addresses, because a browser may use either for
// "localhost", and another program on the free one would get the client's origin.
func Listen(port int) ([]net.Listener, error) {
	v4, err := net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, err
	}
	v6, err := net.Listen("tcp6", net.JoinHostPort("::1", strconv.Itoa(port)))
	if err == nil {
		return []net.Listener{v4, v6}, nil
	}
	if probe, noIPv6 := net.Listen("tcp6", "[::1]:0"); noIPv6 == nil {
		return nil, errors.Join(err, probe.Close(), v4.Close())
	}
	return []net.Listener{v4}, nil
}
