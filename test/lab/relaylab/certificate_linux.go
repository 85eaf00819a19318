package relaylab

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// Certificate is a relay's certificate, which the browsers of a [Site] can be made to trust.
type Certificate struct {
	File string // has the chain and the key

	host, rootFile, keyHash string
}

// IssueCertificate returns a certificate for a host name, from a CA of its own.
func IssueCertificate(t testing.TB, host string) Certificate {
	generateKey := func() *ecdsa.PrivateKey { return must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t) }
	encode := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	rootKey, key, from, until := generateKey(), generateKey(), time.Now().Add(-time.Hour), time.Now().AddDate(0, 3, 0)
	root := &x509.Certificate{Subject: pkix.Name{CommonName: "Lab CA"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, NotBefore: from, NotAfter: until}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: host}, DNSNames: []string{host}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, NotBefore: from, NotAfter: until}
	rootPEM := encode("CERTIFICATE", must.Get(x509.CreateCertificate(rand.Reader, root, root, rootKey.Public(), rootKey))(t))
	leafPEM := encode("CERTIFICATE", must.Get(x509.CreateCertificate(rand.Reader, leaf, root, key.Public(), rootKey))(t))
	dir, hash := t.TempDir(), sha256.Sum256(must.Get(x509.MarshalPKIXPublicKey(key.Public()))(t))
	c := Certificate{filepath.Join(dir, "relay.pem"), host, filepath.Join(dir, "root.pem"), base64.StdEncoding.EncodeToString(hash[:])}
	must.Succeed(t, os.WriteFile(c.rootFile, rootPEM, 0o600),
		os.WriteFile(c.File, slices.Concat(leafPEM, rootPEM, encode("PRIVATE KEY", must.Get(x509.MarshalPKCS8PrivateKey(key))(t))), 0o600))
	return c
}
