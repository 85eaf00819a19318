package httpserver

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Redirect returns a handler that sends browsers to the same path at baseURL or, if that is empty,
// at the requested host and httpsPort.
func Redirect(baseURL string, httpsPort uint16) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		base := baseURL
		if host := (&url.URL{Host: r.Host}).Hostname(); base == "" && host != "" {
			base = "https://" + strings.TrimSuffix(net.JoinHostPort(host, strconv.Itoa(int(httpsPort))), ":443")
		}
		redirectTo(base, w, r)
	})
}

// redirectTo refuses API calls instead of redirecting them, so that a client which sends its
// credentials in clear text does not appear to work.
func redirectTo(base string, w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	if base == "" || r.Method != http.MethodGet && r.Method != http.MethodHead || r.Header.Get("Authorization") != "" {
		http.Error(w, "this server requires HTTPS", http.StatusBadRequest)
		return
	}
	w.Header().Set("Location", base+"/"+strings.TrimPrefix(r.URL.RequestURI(), "/"))
	w.WriteHeader(http.StatusPermanentRedirect)
}

// Plain returns a task that serves plain HTTP to the public until its context ends.
func Plain(l net.Listener, h http.Handler, timeouts *Timeouts, log *slog.Logger) func(context.Context) error {
	server := newHTTPServer(h, idleTimeout, timeouts, log)
	return func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ignoreClosed(server.Serve(l))
	}
}
