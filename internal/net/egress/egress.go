// Package egress makes outbound HTTP and WebSocket connections, through the proxy that the
// environment names.
//
// Use [NewTransport] for a URL that the operator has configured, and a [Guard] for one that a user
// supplies. A client that accepts only a dial function uses a [Peer].
//
// Guarantees:
//   - HTTPS_PROXY applies to https and wss URLs, and HTTP_PROXY to http and ws URLs, except for
//     loopback and the hosts in NO_PROXY. A variable in upper case overrides the one in lower case.
//   - The proxy is given the host name, so no external DNS is needed.
//   - A connection that the proxy refuses is not attempted directly.
package egress

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
)

const (
	dialTimeout      = 30 * time.Second
	handshakeTimeout = 10 * time.Second
	idleTimeout      = 20 * time.Second // below that of an appliance's HTTPS port
)

// NewTransport returns an HTTP/1.1 transport that uses the proxy. A nil trust selects the system's
// CAs. The caller may adjust its timeouts and limits before the first request.
func NewTransport(trust *tls.Config) *http.Transport {
	transport := NewDirectTransport(trust)
	transport.Proxy = NewProxyFunc()
	transport.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
		if response.StatusCode != http.StatusOK { // the error of net/http does not mention the proxy
			return refusalError(response.StatusCode)
		}
		return nil
	}
	return transport
}

// NewDirectTransport is [NewTransport] without a proxy, for connections that are not outbound, such
// as those to the admin API.
func NewDirectTransport(trust *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext:     (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSClientConfig: trust.Clone(), TLSHandshakeTimeout: handshakeTimeout,
		MaxIdleConns: 100, MaxIdleConnsPerHost: 32, IdleConnTimeout: idleTimeout,
	}
}

// NewProxyFunc returns the proxy rule in the form of http.Transport.Proxy, for libraries that create
// their own transport.
func NewProxyFunc() func(*http.Request) (*url.URL, error) {
	rule := loadProxyRule()
	return func(r *http.Request) (*url.URL, error) { return rule.selectProxy(*r.URL), nil }
}

// IsProxied reports whether a proxy applies to an HTTP or WebSocket URL.
func IsProxied(target url.URL) bool { return loadProxyRule().selectProxy(target) != nil }

type proxyRule func(*url.URL) (*url.URL, error)

// loadProxyRule reads the environment with the precedence of net/http, which httpproxy reverses.
func loadProxyRule() proxyRule {
	get := func(name string) string { return cmp.Or(os.Getenv(name), os.Getenv(strings.ToLower(name))) }
	cfg := httpproxy.Config{HTTPSProxy: get("HTTPS_PROXY"), HTTPProxy: get("HTTP_PROXY"), NoProxy: get("NO_PROXY")}
	return cfg.ProxyFunc()
}

// selectProxy returns the proxy for a URL, or nil for a direct connection.
func (rule proxyRule) selectProxy(target url.URL) *url.URL {
	target.Scheme = strings.Replace(target.Scheme, "ws", "http", 1)
	proxy, _ := rule(&target) // it fails only with httpproxy.Config.CGI
	return proxy
}
