// Package proxy connects to one server through the proxy that a user's system prescribes.
//
// Start with [Dialer]. The first source that has a setting decides: the command line, HTTPS_PROXY,
// and then the desktop's settings, which may be a fixed proxy, a PAC file or WPAD. They are read
// again after a minute and after a failure, because laptops change networks.
//
// A connection that a proxy refuses is not attempted directly, unless the PAC file says so.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/egress"
)

const (
	routeLifetime = time.Minute
	// attemptTimeout is short enough for the next address or proxy to be tried within a request of
	// the web client.
	attemptTimeout = 6 * time.Second
	wpadURL        = "http://wpad/wpad.dat"
)

// Settings are the proxy settings of a system. The zero value means direct connections.
type Settings struct {
	Discover bool     // WPAD, by DNS
	PAC      string   // the URL of a proxy auto-configuration file
	Proxy    string   // "host:port" or a URL; applies if there is no PAC file
	Bypass   []string // hosts that Proxy does not apply to: patterns with "*", prefixes, "<local>"
}

// Dialer connects to Server. It is safe for concurrent use.
type Dialer struct {
	Server   url.URL
	Settings *Settings     // nil: those of the environment or the desktop
	User     *url.Userinfo // for a proxy whose URL has no user
	Log      *slog.Logger

	mu      sync.Mutex
	routes  []*url.URL // nil stands for a direct connection
	expires time.Time
}

// Dial has the signature of http.Transport.DialContext.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	routes, err := d.findRoutes(ctx)
	if err != nil {
		return nil, err
	}
	for i, via := range routes {
		conn, failure := d.dialRoute(ctx, via, network, address)
		if failure == nil {
			d.mu.Lock()
			d.routes = slices.Concat(routes[i:], routes[:i]) // so that a dead proxy is waited for only once
			d.mu.Unlock()
			return conn, nil
		}
		err = errors.Join(err, failure)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.expires = time.Time{}
	return nil, err
}

func (d *Dialer) dialRoute(ctx context.Context, via *url.URL, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if via == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	proxy := *via
	if proxy.User == nil {
		proxy.User = d.User
	}
	a := authentication{user: proxy.User, address: address}
	conn, err := egress.DialTunnel(ctx, &proxy, nil, address, a.answer)
	if err != nil {
		return nil, fmt.Errorf("proxy %s: %w%s", via.Host, err, a.hint)
	}
	return conn, nil
}

func (d *Dialer) findRoutes(ctx context.Context) ([]*url.URL, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Now().Before(d.expires) {
		return d.routes, nil
	}
	routes, err := d.selectRoutes(context.WithoutCancel(ctx)) // other requests wait for the result
	if err != nil {
		return nil, err
	}
	if text := describeRoutes(routes); text != describeRoutes(d.routes) {
		d.Log.Info("route to the appliance", slog.String("via", text))
	}
	d.routes, d.expires = routes, time.Now().Add(routeLifetime)
	return routes, nil
}

func (d *Dialer) selectRoutes(ctx context.Context) ([]*url.URL, error) {
	if d.Settings != nil {
		return d.applySettings(ctx, *d.Settings)
	}
	if os.Getenv("HTTPS_PROXY")+os.Getenv("https_proxy") != "" {
		via, err := egress.NewProxyFunc()(&http.Request{URL: &d.Server})
		return []*url.URL{via}, err
	}
	return d.applySettings(ctx, readSystemSettings(ctx))
}

func (d *Dialer) applySettings(ctx context.Context, s Settings) ([]*url.URL, error) {
	var files []string
	if s.PAC != "" {
		files = append(files, s.PAC)
	}
	if s.Discover {
		files = append(files, wpadURL)
	}
	for _, file := range files {
		// As in browsers, the next setting applies if a file is unavailable, as it is away from the office.
		routes, err := applyPAC(ctx, file, d.Server)
		if err == nil {
			return routes, nil
		}
		if file != wpadURL {
			d.Log.Warn("the PAC file was not used", slog.String("url", file), slog.Any("error", err))
		}
	}
	if s.Proxy == "" || slices.ContainsFunc(s.Bypass, func(rule string) bool { return matchHost(rule, d.Server.Hostname()) }) {
		return []*url.URL{nil}, nil
	}
	via, err := ParseURL(s.Proxy)
	return []*url.URL{via}, err
}

// ParseURL parses the address of a proxy. The default scheme is http.
func ParseURL(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || !slices.Contains([]string{"http", "https", "socks5", "socks5h"}, u.Scheme) {
		return nil, errors.New("the proxy must be HOST:PORT, or an http, https or socks5 URL") // the text may hold a password
	}
	return u, nil
}

// matchHost reports whether an entry of a bypass list covers a host.
func matchHost(rule, host string) bool {
	rule, host = strings.ToLower(strings.TrimSpace(rule)), strings.ToLower(host)
	address, _ := netip.ParseAddr(host)
	if prefix, err := netip.ParsePrefix(rule); err == nil {
		return prefix.Contains(address)
	}
	switch {
	case rule == "<local>":
		return !address.IsValid() && !strings.Contains(host, ".")
	case strings.HasPrefix(rule, "."):
		rule = "*" + rule
	}
	matched, _ := path.Match(rule, host) // a malformed rule covers nothing
	return matched
}

func describeRoutes(routes []*url.URL) string {
	var names []string
	for _, via := range routes {
		if via == nil {
			names = append(names, "direct")
		} else {
			names = append(names, via.Scheme+"://"+via.Host)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
