package egress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"
)

// site is a proxy with credentials, and the one server to which it connects every tunnel. The
// server's certificate is valid for *.example.com.
type site struct {
	server, proxy *httptest.Server
	roots         *x509.CertPool

	mu      sync.Mutex
	tunnels []string
}

// startSite sets HTTPS_PROXY to a proxy that start creates.
func startSite(t *testing.T, start func(http.Handler) *httptest.Server) *site {
	s := &site{roots: x509.NewCertPool()}
	s.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("redirect"); to != "" {
			http.Redirect(w, r, to, http.StatusFound)
		}
	}))
	t.Cleanup(s.server.Close)
	s.roots.AddCert(s.server.Certificate())
	s.proxy = start(http.HandlerFunc(s.serveTunnel))
	t.Cleanup(s.proxy.Close)
	t.Setenv("HTTPS_PROXY", strings.Replace(s.proxy.URL, "//", "//sotto:p%40ss@", 1))
	t.Setenv("NO_PROXY", "exempt.example.com")
	return s
}

func (s *site) serveTunnel(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Proxy-Authorization") != "Basic c290dG86cEBzcw==" { // sotto:p@ss
		w.WriteHeader(http.StatusProxyAuthRequired)
		return
	}
	s.mu.Lock()
	s.tunnels = append(s.tunnels, r.Host)
	s.mu.Unlock()
	server, err := net.Dial("tcp", s.server.Listener.Addr().String())
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	defer server.Close()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}

// get sends a request, and returns the targets for which it made the proxy open a tunnel.
func (s *site) get(transport http.RoundTripper, target string) (tunnels []string, err error) {
	request, err := http.NewRequest(http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	request.Close = true
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err == nil {
		err = response.Body.Close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	tunnels, s.tunnels = s.tunnels, nil
	return tunnels, err
}

func (s *site) formatURL(host string) string {
	return strings.Replace(s.server.URL, "127.0.0.1", host, 1)
}

// startResolver returns a resolver that knows only a few names under example.com.
func startResolver(t *testing.T) *net.Resolver {
	records := map[string][]string{
		"public.example.com.": {"1.2.3.4"}, "local.example.com.": {"127.0.0.1"}, "exempt.example.com.": {"127.0.0.1"},
		"mixed.example.com.": {"1.2.3.4", "127.0.0.1"},
	}
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = socket.Close() })
	go func() {
		_ = dns.ActivateAndServe(nil, socket, dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
			reply, question := new(dns.Msg).SetRcode(query, dns.RcodeRefused), query.Question[0]
			for _, address := range records[question.Name] {
				if reply.Rcode, reply.Authoritative = dns.RcodeSuccess, true; question.Qtype == dns.TypeA {
					header := dns.RR_Header{Name: question.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}
					reply.Answer = append(reply.Answer, &dns.A{Hdr: header, A: net.ParseIP(address)})
				}
			}
			_ = w.WriteMsg(reply)
		}))
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", socket.LocalAddr().String())
	}}
}

func TestProxyRule(t *testing.T) {
	for name, value := range map[string]string{
		"HTTPS_PROXY": "http://secure.test", "https_proxy": "http://ignored.test", "HTTP_PROXY": "", "http_proxy": "plain.test",
		"NO_PROXY": ".corp.test,198.18.0.0/15",
	} {
		t.Setenv(name, value)
	}
	for target, want := range map[string]string{
		"https://a.test": "secure.test", "wss://a.test": "secure.test", "http://a.test": "plain.test", "ws://a.test": "plain.test",
		"https://10.0.0.1": "secure.test", "https://a.corp.test": "", "https://198.18.0.1": "", "https://localhost": "", "https://[::1]:8443": "",
	} {
		request, got := httptest.NewRequest(http.MethodGet, target, nil), ""
		if proxy, _ := NewTransport(nil).Proxy(request); proxy != nil {
			got = proxy.Host
		}
		if got != want || IsProxied(*request.URL) != (want != "") {
			t.Errorf("%s: proxy %q, want %q", target, got, want)
		}
	}
}

// TR7: each kind of client reaches a name that only the proxy resolves.
func TestClientsUseTheProxy(t *testing.T) {
	const target = "https://remote.example.com"
	for scheme, start := range map[string]func(http.Handler) *httptest.Server{"http": httptest.NewServer, "https": httptest.NewTLSServer} {
		t.Run(scheme, func(t *testing.T) {
			s, resolver := startSite(t, start), startResolver(t)
			trust := &tls.Config{RootCAs: s.roots}
			newClients := func() map[string]http.RoundTripper {
				peer, toPeer := NewPeer(url.URL{Scheme: "https", Host: "remote.example.com"}, trust), NewDirectTransport(trust)
				peer.resolver, toPeer.DialContext = resolver, peer.Dial
				return map[string]http.RoundTripper{"transport": NewTransport(trust), "guard": Guard{Roots: s.roots}.newTransport(resolver), "peer": toPeer}
			}
			for name, transport := range newClients() {
				if tunnels, err := s.get(transport, target); err != nil || !slices.Equal(tunnels, []string{"remote.example.com:443"}) {
					t.Errorf("%s: tunnels %v, error %v", name, tunnels, err)
				}
			}
			t.Setenv("HTTPS_PROXY", strings.Replace(s.proxy.URL, "//", "//sotto:wrong@", 1))
			for name, transport := range newClients() {
				if _, err := s.get(transport, target); err == nil || !strings.Contains(err.Error(), "the proxy refused the connection with status 407") {
					t.Errorf("%s with a wrong password: %v", name, err)
				}
			}
		})
	}
}

// TR7, BT8: a proxy does not open private addresses to users. The test connects to nothing.
func TestGuardRoutes(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "proxy.test")
	t.Setenv("NO_PROXY", "exempt.example.com")
	d := guardedDialer{Guard{}, loadProxyRule(), startResolver(t)}
	describeRoute := func(address string) string {
		switch r, err := d.selectRoute(t.Context(), address); {
		case err != nil:
			return "refused"
		case r.via != nil:
			return "proxy"
		case r.check(netip.MustParseAddrPort("127.0.0.1:443")) == nil:
			return "unchecked"
		case r.check(netip.MustParseAddrPort("1.2.3.4:443")) == nil:
			return "direct"
		}
		return "networks only"
	}
	for want, addresses := range map[string][]string{
		"proxy":         {"public.example.com:443", "remote.example.com:443", "Remote.Example.com.:443", "1.2.3.4:443"},
		"direct":        {"exempt.example.com:443"},
		"networks only": {"local.example.com:443", "mixed.example.com:443", "public.example.com:8443", "10.0.0.1:443", "[::ffff:10.0.0.1]:443"},
		"refused":       {"remote.example.com:8443", "127.1:443", "0x7f.0.0.0x1:443", "2130706433:443", "wiki:443", "Wiki.Internal.:443"},
	} {
		for _, address := range addresses {
			if got := describeRoute(address); got != want {
				t.Errorf("%s: %s, want %s", address, got, want)
			}
		}
	}
	d.guard.Unrestricted = true
	if got := describeRoute("local.example.com:8443"); got != "proxy" {
		t.Errorf("unrestricted: %s, want proxy", got)
	}
}

func TestGuardWithProxy(t *testing.T) {
	s, resolver := startSite(t, httptest.NewServer), startResolver(t)
	strict := Guard{Roots: s.roots}.newTransport(resolver)
	withNetwork := Guard{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, Roots: s.roots}.newTransport(resolver)
	withOtherNetwork := Guard{Networks: []netip.Prefix{netip.MustParsePrefix("198.18.0.0/15")}, Roots: s.roots}.newTransport(resolver)
	for _, c := range []struct {
		transport      http.RoundTripper
		target, tunnel string
		want           error
	}{
		{withNetwork, "https://remote.example.com", "remote.example.com:443", nil},
		{withNetwork, s.formatURL("local.example.com"), "", nil},
		{withNetwork, s.formatURL("exempt.example.com"), "", nil},
		{withOtherNetwork, s.formatURL("local.example.com"), "", ErrRefused},
		{withOtherNetwork, s.formatURL("１２７.0.0.1"), "", ErrRefused},
		{strict, "https://remote.example.com/?redirect=" + s.server.URL, "remote.example.com:443", ErrRefused},
	} {
		if tunnels, err := s.get(c.transport, c.target); !errors.Is(err, c.want) || strings.Join(tunnels, " ") != c.tunnel {
			t.Errorf("%s: tunnels %v, error %v; want %q, %v", c.target, tunnels, err, c.tunnel, c.want)
		}
	}
	s.proxy.Close()
	if _, err := s.get(strict, "https://remote.example.com"); !errors.Is(err, errTunnel) {
		t.Errorf("the error of an unreachable proxy must name no address: %v", err)
	}
}

func TestPeerOnSiteIsDirect(t *testing.T) {
	startSite(t, httptest.NewServer)
	resolver := startResolver(t)
	for host, wantTunnel := range map[string]bool{
		"local.example.com": false, "exempt.example.com": false, "10.0.0.1": false, "public.example.com": true, "remote.example.com": true,
	} {
		peer := NewPeer(url.URL{Scheme: "https", Host: host}, nil)
		peer.resolver = resolver
		if got := peer.SelectTunnel(t.Context()) != nil; got != wantTunnel {
			t.Errorf("%s: through the proxy = %v, want %v", host, got, wantTunnel)
		}
	}
}
