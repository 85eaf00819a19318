package pki

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// File names in a node's cluster directory. Each file holds a certificate and its key.
const (
	AuthorityFile = "ca.pem"
	NodeFile      = "node.pem"
)

// Identity is the certificate and key of a node. It is safe for concurrent use.
type Identity struct {
	ca   *Authority
	key  Key
	cert atomic.Pointer[x509.Certificate]
}

// NewIdentity issues a certificate for a node's key.
func NewIdentity(ca *Authority, name node.ID, key Key) (*Identity, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	cert, err := ca.issueCertificate(name, key, time.Now())
	if err != nil {
		return nil, err
	}
	i := &Identity{ca: ca, key: key}
	i.cert.Store(cert)
	return i, nil
}

// Exists reports whether dir holds a node certificate.
func Exists(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, NodeFile))
	return err == nil
}

// Load reads an identity from dir. Its certificate may have expired; see [Identity.Renew].
func Load(dir string) (*Identity, error) {
	text, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return nil, fmt.Errorf("pki: %w", err)
	}
	ca, err := ParseAuthority(text)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, NodeFile)
	if text, err = os.ReadFile(path); err != nil {
		return nil, fmt.Errorf("pki: %w", err)
	}
	cert, key, err := parsePair(text)
	if err == nil {
		_, err = Verify(ca.cert, cert, cert.NotBefore)
	}
	if err != nil {
		return nil, fmt.Errorf("pki: %s: %w", path, err)
	}
	i := &Identity{ca: ca, key: key}
	i.cert.Store(cert)
	return i, nil
}

// Save writes the identity to dir, the node certificate last.
func (i *Identity) Save(dir string) error {
	if err := atomicfile.Folder(dir); err != nil {
		return err
	}
	if err := atomicfile.Put(filepath.Join(dir, AuthorityFile), i.ca.ExposePEM(), 0o600); err != nil {
		return err
	}
	return atomicfile.Put(filepath.Join(dir, NodeFile), encodePair(i.cert.Load(), i.key), 0o600)
}

// Renew replaces the certificate in memory if it is not valid at now or expires within
// [RenewBefore]. It reports whether it did.
func (i *Identity) Renew(now time.Time) (bool, error) {
	if old := i.cert.Load(); !now.Before(old.NotBefore) && old.NotAfter.Sub(now) > RenewBefore {
		return false, nil
	}
	cert, err := i.ca.issueCertificate(i.Name(), i.key, now)
	if err != nil {
		return false, err
	}
	i.cert.Store(cert)
	return true, nil
}

// Name returns the node's name.
func (i *Identity) Name() node.ID { return node.ID(i.cert.Load().Subject.CommonName) }

// KeyID returns the identifier of the node's key.
func (i *Identity) KeyID() KeyID { return i.key.ID() }

// Expiry returns the end of the certificate's validity.
func (i *Identity) Expiry() time.Time { return i.cert.Load().NotAfter }

// Authority returns the cluster CA.
func (i *Identity) Authority() *Authority { return i.ca }

// TLSCertificate returns the current certificate. Its chain includes the CA certificate, which a
// joining node compares with its pin.
func (i *Identity) TLSCertificate() *tls.Certificate {
	cert := i.cert.Load()
	return &tls.Certificate{Certificate: [][]byte{cert.Raw, i.ca.cert.Raw}, PrivateKey: *i.key.private, Leaf: cert}
}
