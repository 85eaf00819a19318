package autocert

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// markerFile, next to the self-signed certificate, tells a provisional one from one that an
// installation has relied on and whose clients may pin it.
const (
	markerFile = "acme-allowed"
	markerText = "An ACME certificate may replace the self-signed certificate for server.url.\n"
)

// Decision says whether a server uses ACME.
type Decision struct {
	// Name is the DNS name to obtain a certificate for; empty: ACME is off.
	Name string
	// Reason explains why acme.mode = "auto" leaves it off for a name that could have one.
	Reason string
}

// Decide applies acme.mode. tlsDir is the directory of the self-signed certificate.
func Decide(cfg config.Config, tlsDir string) Decision {
	name := cfg.ACMEName()
	host, port, _ := net.SplitHostPort(cfg.Server.Listen)
	addr, _ := netip.ParseAddr(host)
	switch {
	case name == "" || cfg.TLS.CertFile != "" || cfg.ACME.Mode == config.ACMEOff:
		return Decision{}
	case cfg.ACME.Mode == config.ACMEOn || cfg.ACME.Directory != "" || cfg.ACME.Email != "":
		return Decision{Name: name}
	case len(cfg.Server.TrustedProxies) > 0:
		return Decision{Reason: "server.trusted_proxies is set"}
	case host == "localhost" || addr.Unmap().IsLoopback():
		return Decision{Reason: "server.listen is a loopback address, as behind a reverse proxy"}
	case port != PublicPort(cfg.Server):
		return Decision{Reason: "server.listen and server.url have different ports, as behind a reverse proxy"}
	case reliesOnSelfSigned(tlsDir, name):
		return Decision{Reason: "this installation already serves the name with a self-signed certificate, which clients may pin"}
	}
	return Decision{Name: name}
}

// PublicPort returns the port of server.url.
func PublicPort(s config.Server) string {
	u, err := url.Parse(s.URL)
	if err != nil {
		return ""
	}
	return cmp.Or(u.Port(), "443")
}

// MarkProvisional records that Decide may replace the self-signed certificate, unless the
// installation relies on it. Call it before that certificate is created.
func MarkProvisional(cfg config.Config, tlsDir string) error {
	marker := filepath.Join(tlsDir, markerFile)
	if _, err := os.Stat(marker); err == nil || cfg.TLS.CertFile != "" {
		return nil
	}
	if u, err := url.Parse(cfg.Server.URL); err == nil && reliesOnSelfSigned(tlsDir, u.Hostname()) {
		return nil
	}
	return cmp.Or(os.MkdirAll(tlsDir, 0o700), atomicfile.Put(marker, []byte(markerText), 0o600))
}

func reliesOnSelfSigned(tlsDir, name string) bool {
	if _, err := os.Stat(filepath.Join(tlsDir, markerFile)); err == nil {
		return false
	}
	text, _ := os.ReadFile(tlscert.CertFile(tlsDir)) // absent before the first start
	block, _ := pem.Decode(text)
	if block == nil {
		return false
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	return err == nil && leaf.VerifyHostname(name) == nil
}
