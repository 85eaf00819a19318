package httpserver

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"
)

func TestHSTS(t *testing.T) {
	public, key, _ := ed25519.GenerateKey(nil)
	issue := func(name string, parent *x509.Certificate) *x509.Certificate {
		c := &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, DNSNames: []string{"meet.test", "localhost"}, NotAfter: time.Now().Add(time.Hour),
			IsCA: parent == nil, BasicConstraintsValid: true,
		}
		if parent == nil {
			parent = c
		}
		der, err := x509.CreateCertificate(rand.Reader, c, parent, public, key)
		if err == nil {
			c, err = x509.ParseCertificate(der)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	root := issue("trusted CA", nil)
	trusted, private := issue("server", root), issue("server", issue("private CA", nil))
	roots := x509.NewCertPool()
	roots.AddCert(root)

	const site, client, proxy = "https://meet.test:8443", "198.18.0.9:1", "198.18.1.1:1"
	for name, c := range map[string]struct {
		url, host, peer string
		forwarded       bool
		certificate     *x509.Certificate
		want            bool
	}{
		"trusted certificate":        {site, "MEET.test:8443", client, false, trusted, true},
		"unknown CA":                 {site, "meet.test", client, false, private, false},
		"self-signed and trusted":    {site, "meet.test", client, false, root, false},
		"another name":               {site, "other.test", client, false, trusted, false},
		"no URL":                     {"", "meet.test", client, false, trusted, false},
		"localhost":                  {"https://localhost", "localhost", proxy, true, trusted, false},
		"address":                    {"https://[2001:db8::1]", "[2001:db8::1]", proxy, true, trusted, false},
		"trusted proxy":              {site, "meet.test", proxy, true, root, true},
		"proxy on loopback":          {site, "meet.test", "127.0.0.1:1", true, root, true},
		"TCP load balancer":          {site, "meet.test", proxy, false, root, false},
		"client that claims a proxy": {site, "meet.test", client, true, root, false},
	} {
		h := &HSTS{URL: c.url, Roots: roots, Proxies: Networks{netip.MustParsePrefix("198.18.1.0/24")}}
		h.Certificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &tls.Certificate{Certificate: [][]byte{c.certificate.Raw}}, nil
		}
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		if r.Host, r.RemoteAddr = c.host, c.peer; c.forwarded {
			r.Header.Set("X-Forwarded-For", "198.18.0.7")
		}
		h.Handler(http.NotFoundHandler()).ServeHTTP(w, r)
		if got := w.Header().Get("Strict-Transport-Security"); (got == hstsPolicy) != c.want {
			t.Errorf("%s: header %q", name, got)
		}
	}
}
