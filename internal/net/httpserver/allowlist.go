package httpserver

import (
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// AllowList restricts the admin listener to some networks and to this host.
type AllowList struct {
	allowed Networks
	log     *slog.Logger
	warning rate.Sometimes
	refused atomic.Uint64
}

// NewAllowList returns an AllowList. Without networks it refuses nothing.
func NewAllowList(allowed Networks, log *slog.Logger) *AllowList {
	return &AllowList{allowed: allowed, log: log, warning: rate.Sometimes{Interval: time.Minute}}
}

// Refused returns the number of connections and forwarded requests refused so far.
func (a *AllowList) Refused() uint64 { return a.refused.Load() }

// Wrap returns a listener that closes other connections before the TLS handshake.
func (a *AllowList) Wrap(inner net.Listener) net.Listener {
	if len(a.allowed) == 0 {
		return inner
	}
	return &allowListener{inner, a}
}

// Handler checks the clients of trusted proxies. It belongs inside [Proxies.Handler].
func (a *AllowList) Handler(next http.Handler) http.Handler {
	if len(a.allowed) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr); !a.admit(r.RemoteAddr, local) {
			http.Error(w, "your address is not in server.admin_allow", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// admit recognizes a client on this host by loopback, or by having the address that it connects to.
func (a *AllowList) admit(remote string, local net.Addr) bool {
	peer, _ := netip.ParseAddrPort(remote) // the zero value matches nothing
	addr := peer.Addr().Unmap()
	if tcp, ok := local.(*net.TCPAddr); addr.IsLoopback() || a.allowed.Contains(addr) || ok && tcp.AddrPort().Addr().Unmap() == addr {
		return true
	}
	refused := a.refused.Add(1)
	a.warning.Do(func() {
		a.log.Warn("admin connection refused: the address is not in server.admin_allow", "remote", remote, "refused_total", refused)
	})
	return false
}

type allowListener struct {
	net.Listener
	list *AllowList
}

// Accept implements net.Listener.
func (l *allowListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil || l.list.admit(c.RemoteAddr().String(), c.LocalAddr()) {
			return c, err
		}
		_ = c.Close()
	}
}
