package tlscert

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	// lifetime stays below what Apple's systems refuse even from roots that
	// the user has added (825 days), and below the 398 days of public ones.
	lifetime = 365 * 24 * time.Hour
	// renewBefore is how long before its end a certificate is made anew.
	renewBefore = 30 * 24 * time.Hour
	// skew lets clients whose clock is behind accept a new one.
	skew = time.Hour
)

// serialLimit makes serial numbers of 127 bits: unguessable, and positive in
// the 20 octets of RFC 5280 §4.1.2.2.
var serialLimit = new(big.Int).Lsh(big.NewInt(1), 127)

// due says whether a self-signed certificate has to be made anew.
func due(c *x509.Certificate, now time.Time) bool {
	return now.After(c.NotAfter.Add(-renewBefore)) || now.Before(c.NotBefore)
}

// loadKey returns the kept key, or makes it.
func loadKey(name string) (crypto.Signer, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) {
		return makeKey(name)
	}
	if err != nil {
		return nil, fmt.Errorf("tlscert: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("tlscert: %s contains no PEM data; remove it to generate a new key", name)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("tlscert: %s: %w", name, err)
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("tlscert: %s contains a %T, want an ECDSA key; remove it to generate a new key", name, parsed)
	}
	return key, nil
}

func makeKey(name string) (crypto.Signer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("tlscert: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("tlscert: %w", err)
	}
	if err := writeFile(name, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600); err != nil {
		return nil, err
	}
	return key, nil
}

// chooseSubject returns a subject that differs for each key. OpenSSL finds a trusted certificate by its
// subject, so of several with the same one it trusts only the first. previous may be nil.
func chooseSubject(key crypto.Signer, previous *tls.Certificate) (pkix.Name, error) {
	if previous != nil && previous.Leaf.IsCA { // clients that pin it accept a successor with its subject
		return previous.Leaf.Subject, nil
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return pkix.Name{}, fmt.Errorf("tlscert: %w", err)
	}
	digest := sha256.Sum256(der)
	return pkix.Name{CommonName: "Sotto", Organization: []string{"Sotto, self-signed"}, OrganizationalUnit: []string{hex.EncodeToString(digest[:8])}}, nil
}

// issue signs a certificate for the names with the key itself. It is no CA, so a
// client that trusts it trusts the key for these names only.
func issue(key crypto.Signer, previous *tls.Certificate, names []string, now time.Time) ([]byte, error) {
	subject, err := chooseSubject(key, previous)
	if err != nil {
		return nil, err
	}
	serial, err := rand.Int(rand.Reader, serialLimit)
	if err != nil {
		return nil, fmt.Errorf("tlscert: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               subject,
		NotBefore:             now.Add(-skew),
		NotAfter:              now.Add(lifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("tlscert: %w", err)
	}
	return der, nil
}

// localNames returns under what this machine may be reached: its name and the
// addresses that it has now. What it cannot find out it leaves out.
func localNames() []string {
	names := []string{"localhost", "127.0.0.1", "::1"}
	if host, err := os.Hostname(); err == nil && validName(host) {
		names = append(names, host)
		if !strings.Contains(host, ".") {
			names = append(names, host+".local")
		}
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return names
	}
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			names = append(names, n.IP.String())
		}
	}
	return names
}

// validName keeps a host name out that no certificate can hold.
func validName(host string) bool {
	for _, r := range host {
		if r != '-' && r != '.' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') {
			return false
		}
	}
	return host != "" && net.ParseIP(host) == nil
}

// writeFile writes a file whole or not at all.
func writeFile(name string, text []byte, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return fmt.Errorf("tlscert: %w", err)
	}
	if err := atomicfile.Put(name, text, mode); err != nil {
		return fmt.Errorf("tlscert: write %s: %w", name, err)
	}
	return nil
}

// saveCertificate overwrites the file on a full disk. If that is interrupted, the next start issues another.
func saveCertificate(name string, text []byte) error {
	err := writeFile(name, text, 0o644)
	if !atomicfile.IsDiskFull(err) {
		return err
	}
	f, openErr := os.OpenFile(name, os.O_WRONLY, 0)
	if openErr != nil || errors.Join(atomicfile.Overwrite(f, text), f.Close()) != nil {
		return err
	}
	return nil
}
