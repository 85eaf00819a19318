//go:build linux

package siptest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Certificate names the PEM files of a self-signed certificate that, like one from a public CA, has
// only host names: localhost, GatewayName and PBXName. All servers of a test present it, and all peers
// trust it.
type Certificate struct {
	CertFile, KeyFile string
	bundleFile        string // for baresip, which has no name: the key, and a certificate for its address
}

// NewCertificate creates a certificate.
func NewCertificate(t testing.TB) Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Succeed(t, err)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "localhost"},
		DNSNames:  []string{"localhost", GatewayName, PBXName},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 3, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
	}
	certDER, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must.Succeed(t, err)
	phoneDER, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		Subject: pkix.Name{CommonName: "phone"}, IPAddresses: []net.IP{net.ParseIP("127.0.0.1")}, NotBefore: template.NotBefore, NotAfter: template.NotAfter,
	}, template, key.Public(), key)
	must.Succeed(t, err)
	phonePEM := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: phoneDER}))
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must.Succeed(t, err)
	certPEM := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}))
	keyPEM := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
	dir := t.TempDir()
	return Certificate{
		CertFile: lab.WriteFile(t, filepath.Join(dir, "cert.pem"), certPEM), KeyFile: lab.WriteFile(t, filepath.Join(dir, "key.pem"), keyPEM),
		bundleFile: lab.WriteFile(t, filepath.Join(dir, "bundle.pem"), keyPEM+phonePEM),
	}
}

// NameLoopback replaces 127.0.0.1 in an address by the name that a Certificate has for it.
func NameLoopback(address string) string {
	return strings.Replace(address, "127.0.0.1", "localhost", 1)
}
