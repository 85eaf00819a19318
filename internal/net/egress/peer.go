package egress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"sync/atomic"
)

// DialFunc has the signature of net.Dialer.DialContext.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Peer selects the route to an HTTPS server with which this process also exchanges media. A server
// with a private address is on site and is reached directly; any other follows the proxy rule. It is
// safe for concurrent use.
type Peer struct {
	host     string
	proxy    *url.URL // nil: always direct
	roots    *x509.CertPool
	resolver *net.Resolver
	// tunneled is set while tunnels succeed. It saves the lookup, which is slow where DNS is blocked.
	tunneled atomic.Bool
}

// NewPeer returns the Peer of an https URL. trust may be nil.
func NewPeer(server url.URL, trust *tls.Config) *Peer {
	p := &Peer{host: server.Hostname(), proxy: loadProxyRule().selectProxy(server), resolver: net.DefaultResolver}
	if trust != nil {
		p.roots = trust.RootCAs
	}
	return p
}

// SelectTunnel returns a function that connects through the proxy, or nil if the route is direct.
func (p *Peer) SelectTunnel(ctx context.Context) DialFunc {
	if p.proxy == nil || !p.tunneled.Load() && slices.ContainsFunc(resolveHost(ctx, p.resolver, p.host), isPrivate) {
		return nil
	}
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		conn, err := dialTunnel(ctx, p.proxy, p.roots, address)
		p.tunneled.Store(err == nil)
		return conn, err
	}
}

// Dial connects to the server over the selected route.
func (p *Peer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if dial := p.SelectTunnel(ctx); dial != nil {
		return dial(ctx, network, address)
	}
	return (&net.Dialer{Timeout: dialTimeout, Resolver: p.resolver}).DialContext(ctx, network, address)
}
