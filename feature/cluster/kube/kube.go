// Package kube implements the steps of the Helm chart that would otherwise need a shell in the image.
package kube

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/seal"
)

const (
	certificateLifetime = 10 * 365 * 24 * time.Hour
	clockSkew           = time.Hour
	pollInterval        = time.Second
)

// CreateSecrets creates dir with the subdirectories core, kms and identity, each holding the files
// of one Secret. identityHost is the name by which the KMS reaches the identity service.
func CreateSecrets(dir, domain, identityHost string) error {
	kmsCert, kmsKey, kmsErr := createCertificate(domain)
	identityCert, identityKey, identityErr := createCertificate(domain, identityHost)
	if err := errors.Join(kmsErr, identityErr); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil { // existing keys are never replaced
		return err
	}
	kmsToken, identityToken := []byte(rand.Text()), []byte(rand.Text())
	files := map[string][]byte{
		"core/join-key": []byte(rand.Text() + rand.Text()),
		"core/kms.crt":  kmsCert, "core/kms-token": kmsToken, "core/identity.crt": identityCert, "core/identity-token": identityToken,
		"kms/tls.crt": kmsCert, "kms/tls.key": kmsKey, "kms/relay-token": kmsToken, "kms/identity.crt": identityCert,
		"identity/tls.crt": identityCert, "identity/tls.key": identityKey, "identity/relay-token": identityToken, "identity/kms.crt": kmsCert,
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := putPrivate(filepath.Join(dir, name), files[name]); err != nil {
			return err
		}
	}
	if _, err := token.LoadSeed(datadir.Seed(filepath.Join(dir, "identity"))); err != nil {
		return err
	}
	wrapper, err := seal.NewFile(filepath.Join(dir, "kms", "seal-key"), filepath.Join(dir, "core"))
	if err != nil {
		return err
	}
	return wrapper.Close()
}

// createCertificate returns a self-signed certificate for the names, and its key, as PEM.
func createCertificate(names ...string) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	now := time.Now()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: names[len(names)-1]}, DNSNames: names, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(certificateLifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, BasicConstraintsValid: true,
	}
	if certificate, err = x509.CreateCertificate(rand.Reader, template, template, private.Public(), private); err != nil {
		return nil, nil, fmt.Errorf("create a certificate for %q: %w", names, err)
	}
	key, err = x509.MarshalPKCS8PrivateKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), err
}

// CopySecret copies a file to one that only this user can read. It never replaces other content,
// which may be the only copy of a key.
func CopySecret(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if current, err := os.ReadFile(to); err == nil && !bytes.Equal(current, content) {
		return fmt.Errorf("%s differs from %s: restore the Secret, or delete the file to replace it", to, from)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return putPrivate(to, content)
}

func putPrivate(path string, content []byte) error {
	if err := atomicfile.Folder(filepath.Dir(path)); err != nil {
		return err
	}
	return atomicfile.Put(path, content, 0o400)
}

// DeriveVerifierToken writes the identity service's verifier token, a one-way function of the KMS's
// relay token. The KMS and the appliance have that token, and are the two parties that may verify.
func DeriveVerifierToken(relayTokenFile, to string) error {
	relayToken, err := config.ReadSecret(relayTokenFile)
	if err != nil {
		return err
	}
	return putPrivate(to, fmt.Appendf(nil, "%x", sha256.Sum256([]byte("sotto verifier token 1\x00"+relayToken))))
}
