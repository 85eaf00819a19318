package egress

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"golang.org/x/net/proxy"
)

const (
	// lookupTimeout bounds the local lookup that precedes a tunnel. A firewall that blocks external
	// DNS may drop the queries.
	lookupTimeout  = 2 * time.Second
	maxHeaderBytes = 64 << 10
)

// resolveHost returns the addresses of a host, or none if it does not resolve locally in time.
func resolveHost(ctx context.Context, resolver *net.Resolver, host string) []netip.Addr {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address.Unmap()}
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, _ := resolver.LookupNetIP(ctx, "ip", host) // after a failure, only the proxy resolves the name
	for i := range addresses {
		addresses[i] = addresses[i].Unmap()
	}
	return addresses
}

// refusalError is the status with which a proxy has refused a tunnel.
type refusalError int

func (status refusalError) Error() string {
	return fmt.Sprintf("the proxy refused the connection with status %d (%s)", int(status), http.StatusText(int(status)))
}

// Authenticator returns the Proxy-Authorization header for a CONNECT request, or "" for none. It is
// called without challenges for the first request, and then with the Proxy-Authenticate headers of
// each 407 response (RFC 9110 §11.7), until it returns "".
type Authenticator func(challenges []string) string

// dialTunnel is DialTunnel with Basic authentication, if the proxy's URL has a user.
func dialTunnel(ctx context.Context, via *url.URL, roots *x509.CertPool, address string) (net.Conn, error) {
	return DialTunnel(ctx, via, roots, address, func(challenges []string) string {
		if via.User == nil || challenges != nil {
			return ""
		}
		return FormatBasic(via.User)
	})
}

// FormatBasic returns the credentials of the Basic scheme (RFC 7617).
func FormatBasic(user *url.Userinfo) string {
	password, _ := user.Password()
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password))
}

// DialTunnel connects to a TLS server at "host:port" through an HTTP, HTTPS or SOCKS5 proxy. As in
// net/http, the roots that verify the server also verify an HTTPS proxy.
func DialTunnel(ctx context.Context, via *url.URL, roots *x509.CertPool, address string, authenticate Authenticator) (conn net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if via.Scheme == "socks5" || via.Scheme == "socks5h" {
		dialer, err := proxy.FromURL(via, proxy.Direct)
		if err != nil {
			return nil, err
		}
		return dialer.(proxy.ContextDialer).DialContext(ctx, "tcp", address)
	}
	for credentials := authenticate(nil); ; {
		if conn == nil {
			if conn, err = dialProxy(ctx, via, roots); err != nil {
				return nil, fmt.Errorf("connect to the proxy: %w", err)
			}
		}
		response, err := requestTunnel(ctx, conn, credentials, address)
		if err == nil && response.StatusCode/100 == 2 {
			return conn, nil
		}
		if credentials = ""; err == nil && response.StatusCode == http.StatusProxyAuthRequired {
			credentials = authenticate(append([]string{}, response.Header.Values("Proxy-Authenticate")...))
		}
		if credentials == "" {
			_ = conn.Close() // the refusal is the error to report
			if err == nil {
				err = refusalError(response.StatusCode)
			}
			return nil, err
		}
		if response.Close { // otherwise the connection is used again, as NTLM requires
			_ = conn.Close() // the proxy has closed it
			conn = nil
		}
	}
}

func dialProxy(ctx context.Context, via *url.URL, roots *x509.CertPool) (net.Conn, error) {
	if via.Scheme == "https" {
		dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots}}
		return dialer.DialContext(ctx, "tcp", net.JoinHostPort(via.Hostname(), cmp.Or(via.Port(), "443")))
	}
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(via.Hostname(), cmp.Or(via.Port(), "80")))
}

// requestTunnel sends CONNECT (RFC 9110 §9.3.6). It discards the body of a 407 response.
func requestTunnel(ctx context.Context, conn net.Conn, credentials, address string) (response *http.Response, err error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer func() {
		if !stop() {
			err = ctx.Err()
		}
	}()
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if credentials != "" {
		request.Header.Set("Proxy-Authorization", credentials)
	}
	if err := request.Write(conn); err != nil {
		return nil, fmt.Errorf("send CONNECT to the proxy: %w", err)
	}
	// The buffer takes no bytes of the tunnel, because a TLS server waits for the client.
	response, err = http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxHeaderBytes)), request)
	if err != nil {
		return nil, fmt.Errorf("read the proxy's response to CONNECT: %w", err)
	}
	if response.StatusCode == http.StatusProxyAuthRequired && !response.Close {
		_, err := io.Copy(io.Discard, response.Body)
		response.Close = err != nil
	}
	return response, nil
}
