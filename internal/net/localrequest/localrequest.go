// Package localrequest tells HTTP requests of this machine's own programs from those that a reverse
// proxy on this machine forwards. Both come from a loopback address.
package localrequest

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
)

// IsLocalHost reports whether a host, which may have a port, is a loopback address or a localhost name
// (RFC 6761 §6.3).
func IsLocalHost(host string) bool {
	name := strings.ToLower((&url.URL{Host: host}).Hostname())
	addr, err := netip.ParseAddr(name)
	return err == nil && addr.Unmap().IsLoopback() || strings.HasSuffix("."+name, ".localhost")
}

// IsLocalURL reports whether a URL or an origin has a local host.
func IsLocalURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && IsLocalHost(u.Host)
}

// IsDirect reports whether a request comes from a loopback address, and shows no sign of a proxy.
// HTTP/1.0 is such a sign, because nginx uses it unless it is configured, and clients do not.
func IsDirect(r *http.Request) bool {
	return isFromLoopback(r) && !hasProxyHeader(r) && r.Proto != "HTTP/1.0"
}

func isFromLoopback(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && peer.Addr().Unmap().IsLoopback()
}

func hasProxyHeader(r *http.Request) bool {
	for name := range r.Header {
		switch name {
		case "Forwarded", "Via", "Cdn-Loop", "X-Real-Ip", "True-Client-Ip", "Cf-Connecting-Ip":
			return true
		}
		if strings.HasPrefix(name, "X-Forwarded-") {
			return true
		}
	}
	return false
}

// revealsSilentProxy reports whether a request has come through a proxy that adds no header, under a
// name that is not local. A page of another site cannot make a browser send such a request.
func revealsSilentProxy(r *http.Request) bool {
	if !isFromLoopback(r) || hasProxyHeader(r) {
		return false
	}
	if IsLocalHost(r.Host) { // the proxy has replaced it
		origin := r.Header.Get("Origin")
		return r.Header.Get("Sec-Fetch-Site") == "same-origin" && strings.HasPrefix(origin, "https://") && !IsLocalURL(origin)
	}
	// The machine's own name may resolve to loopback, but then Host has the listener's port.
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return ok && findPort(r.Host) != findPort(local.String())
}

func findPort(host string) string {
	if _, port, err := net.SplitHostPort(host); err == nil {
		return port
	}
	return "443"
}

// Detector notices a proxy that adds no header. Its other requests may look direct, because a visitor
// chooses Host and Origin, so from then on none is.
type Detector struct {
	// Found is called once, with the request that has revealed the proxy.
	Found func(*http.Request)

	found atomic.Bool
}

// Wrap returns a handler that examines requests. Once there is a proxy, it marks those from loopback
// as forwarded (RFC 7239 §6.2).
func (d *Detector) Wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if revealsSilentProxy(r) && !d.found.Swap(true) {
			d.Found(r)
		}
		if d.found.Load() && IsDirect(r) {
			r = r.Clone(r.Context())
			r.Header.Set("Forwarded", "for=unknown")
		}
		next.ServeHTTP(w, r)
	})
}
