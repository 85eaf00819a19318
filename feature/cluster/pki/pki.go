// Package pki implements the certificate authority of a cluster and the certificates of its nodes.
//
// Start with [NewAuthority] and [NewIdentity], or with [Load]. Every node holds the CA key, so that
// it can admit nodes and renew its own certificate while its peers are down. A node keeps its key
// for as long as it is a member; its [KeyID] identifies it when it is removed.
package pki

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

const (
	// Lifetime is the validity period of a node certificate.
	Lifetime = 90 * 24 * time.Hour
	// RenewBefore is the remaining validity at which a node certificate is renewed.
	RenewBefore = Lifetime / 3

	authorityYears = 50
	backdating     = 24 * time.Hour // tolerates clock skew
)

var (
	validName  = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	validKeyID = lazyregexp.New(`^[0-9a-f]{32}$`)
)

// CheckName returns an error if name cannot name a node.
func CheckName(name node.ID) error {
	if !validName().MatchString(string(name)) {
		return fmt.Errorf("invalid node name %.80q: use 1 to 63 letters, digits, dots, hyphens and underscores, starting with a letter or digit", name)
	}
	return nil
}

// Pin is the SHA-256 hash of a CA certificate.
type Pin [sha256.Size]byte

// PinOf returns the pin of a CA certificate.
func PinOf(ca *x509.Certificate) Pin { return sha256.Sum256(ca.Raw) }

// ClusterID returns the identifier of the cluster that the pinned CA belongs to.
func (p Pin) ClusterID() string { return hex.EncodeToString(p[:8]) }

// KeyID identifies the public key of a node. It does not change when the certificate is renewed.
type KeyID string

// Valid reports whether k has the form of a KeyID.
func (k KeyID) Valid() bool { return validKeyID().MatchString(string(k)) }

func keyIDOf(key ed25519.PublicKey) KeyID {
	sum := sha256.Sum256(key)
	return KeyID(hex.EncodeToString(sum[:16]))
}

// Key is a private key.
type Key struct {
	redact.Guard
	private *ed25519.PrivateKey
}

// NewKey generates a key.
func NewKey() Key {
	var seed [ed25519.SeedSize]byte
	rand.Read(seed[:])
	return DeriveKey(seed)
}

// DeriveKey returns the key of a random seed.
func DeriveKey(seed [ed25519.SeedSize]byte) Key {
	private := ed25519.NewKeyFromSeed(seed[:])
	return Key{private: &private}
}

// ID returns the identifier of the public key.
func (k Key) ID() KeyID { return keyIDOf(k.public()) }

func (k Key) public() ed25519.PublicKey { return k.private.Public().(ed25519.PublicKey) }

// Authority is the CA of a cluster, with its key.
type Authority struct {
	cert *x509.Certificate
	key  Key
}

// NewAuthority creates the CA of a new cluster.
func NewAuthority() (*Authority, error) {
	key, now := NewKey(), time.Now()
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Sotto cluster CA"},
		NotBefore: now.Add(-backdating), NotAfter: now.AddDate(authorityYears, 0, 0),
		KeyUsage: x509.KeyUsageCertSign, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	cert, err := signCertificate(template, template, key, key)
	if err != nil {
		return nil, err
	}
	return &Authority{cert: cert, key: key}, nil
}

// ParseAuthority parses the result of [Authority.ExposePEM].
func ParseAuthority(text []byte) (*Authority, error) {
	cert, key, err := parsePair(text)
	if err != nil {
		return nil, fmt.Errorf("pki: parse the cluster CA: %w", err)
	}
	if !cert.IsCA {
		return nil, errors.New("pki: parse the cluster CA: not a CA certificate")
	}
	return &Authority{cert: cert, key: key}, nil
}

// ExposePEM returns the certificate and the private key.
func (a *Authority) ExposePEM() []byte { return encodePair(a.cert, a.key) }

// Certificate returns the CA certificate.
func (a *Authority) Certificate() *x509.Certificate { return a.cert }

// Pin returns the pin of the CA certificate.
func (a *Authority) Pin() Pin { return PinOf(a.cert) }

func (a *Authority) issueCertificate(name node.ID, key Key, now time.Time) (*x509.Certificate, error) {
	return signCertificate(&x509.Certificate{
		Subject:   pkix.Name{CommonName: string(name)},
		NotBefore: now.Add(-backdating), NotAfter: now.Add(Lifetime),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.cert, key, a.key)
}

// Peer is the verified subject of a node certificate.
type Peer struct {
	Name node.ID
	Key  KeyID
}

// Verify checks that ca issued the node certificate leaf and that it is valid at now.
func Verify(ca, leaf *x509.Certificate, now time.Time) (Peer, error) {
	if leaf.CheckSignatureFrom(ca) != nil {
		return Peer{}, errors.New("the certificate was not issued by this cluster's CA")
	}
	key, ok := leaf.PublicKey.(ed25519.PublicKey)
	name := node.ID(leaf.Subject.CommonName)
	if !ok || leaf.IsCA || CheckName(name) != nil {
		return Peer{}, errors.New("the certificate is not a node certificate")
	}
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return Peer{}, fmt.Errorf("the certificate of node %s is valid from %s to %s only; check the clocks",
			name, leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	return Peer{Name: name, Key: keyIDOf(key)}, nil
}

func signCertificate(template, parent *x509.Certificate, subject, signer Key) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, subject.public(), *signer.private)
	if err != nil {
		return nil, fmt.Errorf("pki: sign a certificate: %w", err)
	}
	return x509.ParseCertificate(der)
}

// encodePair puts a certificate and its key into one file, so that they are replaced together.
func encodePair(cert *x509.Certificate, key Key) []byte {
	der, _ := x509.MarshalPKCS8PrivateKey(*key.private) // cannot fail for Ed25519
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...)
}

func parsePair(text []byte) (*x509.Certificate, Key, error) {
	certBlock, rest := pem.Decode(text)
	keyBlock, _ := pem.Decode(rest)
	if certBlock == nil || keyBlock == nil {
		return nil, Key{}, errors.New("expected a PEM certificate followed by its key")
	}
	cert, err := x509.ParseCertificate(certBlock.Bytes)
	if err != nil {
		return nil, Key{}, err
	}
	parsed, err := x509.ParsePKCS8PrivateKey(keyBlock.Bytes)
	if err != nil {
		return nil, Key{}, err
	}
	private, ok := parsed.(ed25519.PrivateKey)
	if !ok || !private.Public().(ed25519.PublicKey).Equal(cert.PublicKey) {
		return nil, Key{}, errors.New("the key does not match the certificate")
	}
	return cert, Key{private: &private}, nil
}
