package httpserver

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// hstsPolicy lasts a year. It leaves out subdomains, which may belong to other servers.
	hstsPolicy = "max-age=31536000"
	// verdictLifetime is how long the result of verifying a certificate is reused.
	verdictLifetime = time.Minute
)

// HSTS adds Strict-Transport-Security (RFC 6797) to the responses for one host name, where browsers
// are known to get a trusted certificate for it. With any other certificate the header would lock
// users out, because a browser then offers no way past its warning.
type HSTS struct {
	// URL is the server's public URL. No header is sent unless it is HTTPS and has a host name other
	// than localhost.
	URL string
	// Certificate returns the certificate that a client receives.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Proxies are the reverse proxies, besides those on loopback, that present their own certificate.
	Proxies Networks
	// Roots are the trusted CAs; nil selects the system's.
	Roots *x509.CertPool

	last atomic.Pointer[verdict]
}

type verdict struct {
	certificate *tls.Certificate
	trusted     bool
	expires     time.Time
}

// Handler must see the peer's own address, so it goes outside [Proxies.Handler].
func (h *HSTS) Handler(next http.Handler) http.Handler {
	u, err := url.Parse(h.URL)
	if err != nil || u.Scheme != "https" {
		return next
	}
	name := parseHostname(u.Host)
	if _, err := netip.ParseAddr(name); err == nil || name == "" || name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h.appliesTo(r, name) {
			w.Header().Set("Strict-Transport-Security", hstsPolicy)
		}
		next.ServeHTTP(w, r)
	})
}

func (h *HSTS) appliesTo(r *http.Request, name string) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err == nil && r.Header.Get("X-Forwarded-For") != "" && (peer.Addr().Unmap().IsLoopback() || h.Proxies.Contains(peer.Addr())) {
		return parseHostname(r.Host) == name || parseHostname(r.Header.Get("X-Forwarded-Host")) == name
	}
	return parseHostname(r.Host) == name && h.hasTrustedCertificate(name)
}

func (h *HSTS) hasTrustedCertificate(name string) bool {
	certificate, err := h.Certificate(&tls.ClientHelloInfo{ServerName: name})
	if err != nil {
		return false
	}
	v := h.last.Load()
	if now := time.Now(); v == nil || v.certificate != certificate || now.After(v.expires) {
		v = &verdict{certificate, verifyChain(certificate, name, h.Roots), now.Add(verdictLifetime)}
		h.last.Store(v)
	}
	return v.trusted
}

// verifyChain reports false for a self-signed certificate, even if this machine trusts it.
func verifyChain(certificate *tls.Certificate, name string, roots *x509.CertPool) bool {
	chain, err := x509.ParseCertificates(bytes.Join(certificate.Certificate, nil))
	if err != nil || len(chain) == 0 || bytes.Equal(chain[0].RawIssuer, chain[0].RawSubject) {
		return false
	}
	options := x509.VerifyOptions{DNSName: name, Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err = chain[0].Verify(options)
	return err == nil
}

func parseHostname(host string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: host}).Hostname()), ".")
}
