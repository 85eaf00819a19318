package httpserver

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// Networks is a set of address ranges. IPv4 ranges must not be in IPv4-mapped form.
type Networks []netip.Prefix

// Contains reports whether one of the networks contains the address.
func (n Networks) Contains(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// Proxies attributes the requests of trusted reverse proxies to their clients.
type Proxies struct {
	Trusted Networks
	// Limiter counts each forwarded request in progress as a connection of its client.
	Limiter *Limiter

	unattributed atomic.Uint64
}

// Unattributed returns the number of requests from trusted proxies that named no valid client.
func (p *Proxies) Unattributed() uint64 { return p.unattributed.Load() }

// Handler replaces RemoteAddr with the client's address, and port 0, if the peer is a trusted proxy.
// It keeps the header, by which handlers know that a request is not local.
func (p *Proxies) Handler(next http.Handler) http.Handler {
	if len(p.Trusted) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil || !p.Trusted.Contains(peer.Addr()) {
			next.ServeHTTP(w, r)
			return
		}
		client := findClient(r.Header.Values("X-Forwarded-For"), p.Trusted)
		if !client.IsValid() {
			p.unattributed.Add(1)
			next.ServeHTTP(w, r)
			return
		}
		if source := ratelimit.SourceOfAddr(client); source.IsValid() && p.Limiter.perSource != 0 {
			if !p.Limiter.acquire(source) {
				p.Limiter.recordRefusal(source)
				w.Header().Set("Retry-After", "1")
				http.Error(w, "too many concurrent requests from your address", http.StatusTooManyRequests)
				return
			}
			defer p.Limiter.release(source)
		}
		counted := budget.FromContext(r.Context())
		counted.Source = ratelimit.SourceOfAddr(client)
		counted.Account.Move(counted.Source)
		if r.ProtoMajor == 1 { // it has a connection to itself
			counted.Account.Charge(budget.ConnCost)
		}
		forwarded := *r
		forwarded.RemoteAddr = netip.AddrPortFrom(client, 0).String()
		next.ServeHTTP(w, &forwarded)
	})
}

// findClient returns the last address that is not a trusted proxy. Each proxy appends its peer, so
// everything before that address is the client's own claim. If the entries run out or one is
// malformed, it returns the last proxy that it reached, or the zero Addr.
func findClient(fields []string, trusted Networks) (client netip.Addr) {
	for _, field := range slices.Backward(fields) {
		for field != "" {
			comma := strings.LastIndexByte(field, ',')
			entry := strings.TrimSpace(field[comma+1:])
			if field = field[:max(comma, 0)]; entry == "" { // RFC 9110 §5.6.1.2
				continue
			}
			addr, ok := parseForwardedAddress(entry)
			if !ok {
				return client
			}
			if client = addr; !trusted.Contains(addr) {
				return client
			}
		}
	}
	return client
}

// parseForwardedAddress also accepts the brackets and ports that some load balancers write.
func parseForwardedAddress(entry string) (netip.Addr, bool) {
	if withPort, err := netip.ParseAddrPort(entry); err == nil {
		return withPort.Addr().Unmap().WithZone(""), true
	}
	addr, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(entry, "["), "]"))
	return addr.Unmap().WithZone(""), err == nil
}
