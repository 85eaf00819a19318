package dbsetup

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// commonName is that of every certificate of the CA. PostgreSQL maps it to its roles.
const commonName = "sotto-database"

// noExpiry means that a certificate has no expiration date (RFC 5280 §4.1.2.5). A shorter life would
// protect nothing, because every node holds the CA's key.
var noExpiry = time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)

// newAuthority returns the certificate and the key of a new CA.
func newAuthority() ([]byte, error) {
	return issuePair(nil, &x509.Certificate{
		Subject: pkix.Name{CommonName: "Sotto database CA"}, KeyUsage: x509.KeyUsageCertSign, IsCA: true, MaxPathLenZero: true,
	})
}

// newObserver returns a self-signed client certificate with its key, which the CA does not vouch for.
func newObserver() ([]byte, error) {
	return issuePair(nil, &x509.Certificate{
		Subject: pkix.Name{CommonName: "sotto-observer"}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

// issueNodePair returns the certificate and the key of a server at an address, which is also a client.
func issueNodePair(ca tls.Certificate, addr netip.Addr) ([]byte, error) {
	return issuePair(&ca, &x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, DNSNames: pgconfig.BuiltinNames[:], IPAddresses: []net.IP{addr.AsSlice()},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	})
}

// issuePair returns a certificate followed by its new key. Without an issuer, it is self-signed.
func issuePair(issuer *tls.Certificate, template *x509.Certificate) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	// A machine that boots with a wrong clock must still reach the others.
	template.NotBefore, template.NotAfter, template.BasicConstraintsValid = time.Unix(0, 0), noExpiry, true
	certificate, signErr := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append([]byte(encodeCertificate(certificate)), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), errors.Join(signErr, err)
}

func encodeCertificate(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func parseAuthority(pair []byte) (tls.Certificate, error) {
	ca, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return ca, fmt.Errorf("the database's CA: %w", err)
	}
	return ca, nil
}

// isNodePair reports whether issueNodePair could have returned a pair.
func isNodePair(pair []byte, ca tls.Certificate, addr netip.Addr) bool {
	own, err := tls.X509KeyPair(pair, pair)
	return err == nil && own.Leaf.CheckSignatureFrom(ca.Leaf) == nil && own.Leaf.VerifyHostname(addr.String()) == nil
}

// NewClientConfig returns the TLS settings of an administrator of PostgreSQL and etcd. Its key exists
// only in memory.
func (c Cluster) NewClientConfig() (*tls.Config, error) {
	ca, err := parseAuthority(c.Authority)
	if err != nil {
		return nil, err
	}
	pair, err := issuePair(&ca, &x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return nil, err
	}
	own, err := tls.X509KeyPair(pair, pair)
	cfg := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{own}}
	cfg.RootCAs.AddCert(ca.Leaf)
	return cfg, err
}
