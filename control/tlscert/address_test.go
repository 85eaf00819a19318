package tlscert

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/netip"
	"testing"
)

type connAt struct {
	net.Conn
	local netip.Addr
}

func (c connAt) LocalAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.local, 8443))
}

func TestCertificateNamesNewAddress(t *testing.T) {
	addr, dir := netip.MustParseAddr("198.18.77.5"), t.TempDir()
	start := func(cfg Config) (source *Source, presented *x509.Certificate) {
		source, err := New(cfg, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		cert, err := source.TLSConfig().GetCertificate(&tls.ClientHelloInfo{Conn: connAt{local: addr}})
		if err != nil {
			t.Fatal(err)
		}
		return source, cert.Leaf
	}
	source, presented := start(Config{Dir: dir})
	roots := x509.NewCertPool()
	roots.AddCert(presented)
	for _, name := range []string{addr.String(), "127.0.0.1"} {
		if _, err := presented.Verify(x509.VerifyOptions{Roots: roots, DNSName: name}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if !source.CoversAddress(addr) {
		t.Error("the address is not reported as covered")
	}
	if restarted, again := start(Config{Dir: dir}); !bytes.Equal(again.Raw, presented.Raw) || !restarted.Leaf().Equal(source.Leaf()) {
		t.Error("a restart changed a certificate")
	}
	for name, cfg := range map[string]Config{
		"certificate file": {Files: Files{Cert: CertFile(dir), Key: keyFile(dir)}},
		"configured name":  {Dir: t.TempDir(), Names: []string{"meet.example"}},
	} {
		if source, presented := start(cfg); !presented.Equal(source.Leaf()) || source.CoversAddress(addr) {
			t.Errorf("%s: another certificate was issued", name)
		}
	}
}
