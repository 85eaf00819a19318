package egress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// MaxURLBytes is the length of the longest URL.
const MaxURLBytes = 2048

// ErrRefused is the error of a target that the Guard does not allow.
var ErrRefused = errors.New("the target must be port 443 of a public address")

var (
	errSyntax  = errors.New("want an https URL of at most 2048 bytes, without user information")
	errConnect = errors.New("cannot resolve the host or connect to it")
	errTunnel  = errors.New("cannot connect through the proxy")
)

// Blocks of the IANA special-purpose registries (RFC 6890) that are not globally reachable, or that
// embed an IPv4 address.
var specialPurpose = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("192.0.0.0/24"),
	netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("192.88.99.0/24"), netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("198.51.100.0/24"), netip.MustParsePrefix("203.0.113.0/24"), netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("2001::/23"), netip.MustParsePrefix("2001:db8::/32"), netip.MustParsePrefix("2002::/16"), netip.MustParsePrefix("3fff::/20"),
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	nat64      = netip.MustParsePrefix("64:ff9b::/96") // RFC 6052 §2.1
)

// publicName matches a name with several labels that does not end in a number, because the resolver
// of a proxy reads 127.1 or 0x7f.1 as an address.
var publicName = regexp.MustCompile(`^([a-z0-9_-]+\.)+[a-z][a-z0-9-]*$`)

// privateDomains are reserved for private networks, or commonly used there.
var privateDomains = []string{".localhost", ".localdomain", ".local", ".internal", ".intranet", ".private", ".corp", ".home", ".lan", ".arpa"}

// Guard protects requests to URLs that users supply against server-side request forgery. Check a
// URL with CheckURL when it is registered, and send with NewTransport. The zero value allows public
// addresses only.
//
// A request uses HTTPS, and reaches only port 443 of a public address or one of the Networks. The
// error of a failed connection names no address.
//
// Without a proxy, the address is checked when it is dialed, so a DNS record that changes gains
// nothing. With a proxy, the host is first resolved locally:
//   - If all of its addresses are public and the port is 443, the proxy is asked for the name.
//   - If one is not, the connection is direct and reaches only an address in Networks.
//   - If it does not resolve, the proxy is asked for port 443 of a name that can be public.
//
// The proxy resolves the name again, so it must itself deny private destinations.
type Guard struct {
	Networks []netip.Prefix // also allowed, on any port, without the proxy
	Roots    *x509.CertPool // nil: the system's
	// Unrestricted allows every address and port, under the proxy rule of NewTransport. It is for a URL
	// that the operator vouches for.
	Unrestricted bool
	// TrustProxy leaves the check of a name to the proxy, where one applies: the host is not resolved
	// locally. CheckURL and direct connections are restricted as without it.
	TrustProxy bool
}

func isPublic(address netip.Addr) bool {
	if nat64.Contains(address) {
		bytes := address.As16()
		address = netip.AddrFrom4([4]byte(bytes[12:]))
	}
	return address.IsGlobalUnicast() && !address.IsPrivate() && (address.Is4() || globalIPv6.Contains(address)) && !contains(specialPurpose, address)
}

// IsPublic reports whether an address is globally reachable.
func IsPublic(address netip.Addr) bool { return isPublic(address.Unmap()) }

// isPrivate includes loopback and all other addresses that are not globally reachable.
func isPrivate(address netip.Addr) bool { return !isPublic(address) }

func contains(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
}

// canBePublic reports whether a host name, in ASCII, could be in the public DNS.
func canBePublic(name string) bool {
	name = strings.TrimSuffix(strings.ToLower(name), ".")
	return publicName.MatchString(name) && !slices.ContainsFunc(privateDomains, func(domain string) bool { return strings.HasSuffix(name, domain) })
}

func (g Guard) checkTarget(target netip.AddrPort) error {
	if address := target.Addr().Unmap(); g.Unrestricted || contains(g.Networks, address) || target.Port() == 443 && isPublic(address) {
		return nil
	}
	return ErrRefused
}

// CheckURL refuses a URL that can never be reached. It resolves no name.
func (g Guard) CheckURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || len(text) > MaxURLBytes || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return errSyntax
	}
	port := uint64(443)
	if u.Port() != "" {
		if port, err = strconv.ParseUint(u.Port(), 10, 16); err != nil {
			return errSyntax
		}
	}
	if address, err := netip.ParseAddr(u.Hostname()); err == nil {
		return g.checkTarget(netip.AddrPortFrom(address, uint16(port)))
	}
	if port != 443 && len(g.Networks) == 0 && !g.Unrestricted {
		return ErrRefused
	}
	return nil
}

// NewTransport returns a transport that reaches only allowed targets. It follows no redirect, and
// checks each request of a client that does.
func (g Guard) NewTransport() http.RoundTripper { return g.newTransport(net.DefaultResolver) }

func (g Guard) newTransport(resolver *net.Resolver) http.RoundTripper {
	next := NewDirectTransport(&tls.Config{RootCAs: g.Roots})
	next.DialContext = guardedDialer{g, loadProxyRule(), resolver}.dial
	next.ForceAttemptHTTP2, next.DisableCompression = true, true
	next.MaxIdleConnsPerHost, next.IdleConnTimeout, next.MaxResponseHeaderBytes = 2, time.Minute, maxHeaderBytes
	return guardedTransport{g, next}
}

// guardedDialer applies a Guard to each connection. It opens tunnels itself: with
// http.Transport.Proxy it would see the address of the proxy instead of the target's.
type guardedDialer struct {
	guard    Guard
	rule     proxyRule
	resolver *net.Resolver
}

// route is either a proxy, or the check of a direct connection.
type route struct {
	via   *url.URL
	check func(netip.AddrPort) error
}

func (d guardedDialer) selectRoute(ctx context.Context, address string) (route, error) {
	target := url.URL{Scheme: "https", Host: address}
	via := d.rule.selectProxy(target)
	if via == nil {
		return route{check: d.guard.checkTarget}, nil
	}
	if d.guard.Unrestricted || d.guard.TrustProxy {
		return route{via: via}, nil
	}
	switch addresses := resolveHost(ctx, d.resolver, target.Hostname()); {
	case len(addresses) == 0 && (target.Port() != "443" || !canBePublic(target.Hostname())):
		return route{}, errConnect
	case target.Port() != "443" || slices.ContainsFunc(addresses, isPrivate):
		return route{check: d.checkNetworks}, nil
	}
	return route{via: via}, nil
}

func (d guardedDialer) dial(ctx context.Context, _, address string) (net.Conn, error) {
	r, err := d.selectRoute(ctx, address)
	if err != nil {
		return nil, err
	}
	if r.via == nil {
		return d.dialChecked(ctx, address, r.check)
	}
	conn, err := dialTunnel(ctx, r.via, d.guard.Roots, address)
	if err != nil && !errors.As(err, new(refusalError)) {
		return nil, errTunnel
	}
	return conn, err
}

// checkNetworks allows only the Networks, so that no other target bypasses the proxy.
func (d guardedDialer) checkNetworks(target netip.AddrPort) error {
	if contains(d.guard.Networks, target.Addr().Unmap()) {
		return nil
	}
	return ErrRefused
}

// dialChecked connects directly to an address of the host that passes the check.
func (d guardedDialer) dialChecked(ctx context.Context, address string, check func(netip.AddrPort) error) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 10 * time.Second, Resolver: d.resolver, Control: func(_, address string, _ syscall.RawConn) error {
		target, err := netip.ParseAddrPort(address)
		if err != nil {
			return ErrRefused
		}
		return check(target)
	}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if errors.Is(err, ErrRefused) {
		return nil, ErrRefused
	} else if err != nil {
		return nil, errConnect
	}
	return conn, nil
}

type guardedTransport struct {
	guard Guard
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := t.guard.CheckURL(r.URL.String()); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // the refusal is the error to report
		}
		return nil, err
	}
	return t.next.RoundTrip(r)
}
