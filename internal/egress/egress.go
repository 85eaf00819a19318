// Package egress guards requests to URLs that users supply, against server-side request forgery.
//
// Check a URL with [Guard.CheckURL] when it is registered, and send with [Guard.NewTransport].
//
// Guarantees:
//   - A request uses HTTPS, and reaches only port 443 of a public address or a network that the
//     operator has allowed.
//   - The address is checked when it is dialed, so a DNS record that changes later gains nothing.
//   - No proxy is used, and a connection error names no address.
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
	"slices"
	"strconv"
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

// Guard decides which targets may be reached. The zero value allows public addresses only.
type Guard struct {
	Networks []netip.Prefix // also allowed, on any port
	Roots    *x509.CertPool // nil: the system's
}

func isPublic(address netip.Addr) bool {
	if nat64.Contains(address) {
		bytes := address.As16()
		address = netip.AddrFrom4([4]byte(bytes[12:]))
	}
	return address.IsGlobalUnicast() && !address.IsPrivate() && (address.Is4() || globalIPv6.Contains(address)) && !contains(specialPurpose, address)
}

func contains(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
}

func (g Guard) checkTarget(target netip.AddrPort) error {
	if address := target.Addr().Unmap(); contains(g.Networks, address) || target.Port() == 443 && isPublic(address) {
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
	if port != 443 && len(g.Networks) == 0 {
		return ErrRefused
	}
	return nil
}

// NewTransport returns a transport that reaches only allowed targets. It follows no redirect.
func (g Guard) NewTransport() http.RoundTripper {
	dialer := net.Dialer{Timeout: 10 * time.Second, Control: func(_, address string, _ syscall.RawConn) error {
		target, err := netip.ParseAddrPort(address)
		if err != nil {
			return ErrRefused
		}
		return g.checkTarget(target)
	}}
	return transport{g, &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if errors.Is(err, ErrRefused) {
				return nil, ErrRefused
			} else if err != nil {
				return nil, errConnect
			}
			return conn, nil
		},
		TLSClientConfig: &tls.Config{RootCAs: g.Roots}, TLSHandshakeTimeout: 10 * time.Second, ForceAttemptHTTP2: true,
		MaxIdleConns: 100, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
	}}
}

type transport struct {
	guard Guard
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := t.guard.CheckURL(r.URL.String()); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // the refusal is the error to report
		}
		return nil, err
	}
	return t.next.RoundTrip(r)
}
