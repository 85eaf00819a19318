// Package trust decides whether a TLS server is the appliance that sotto-client was set up for.
//
// A [Policy] accepts a pinned key, a chain through a pinned CA, or a chain through a CA that the
// machine's administrator has installed, as a TLS-intercepting proxy needs. Any other CA that the
// system trusts is accepted only until there is a pin.
package trust

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

const pinPrefix = "sha256/"

// ComputePin returns "sha256/" and the SPKI fingerprint of a certificate (RFC 7469 §2.4).
func ComputePin(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return pinPrefix + base64.StdEncoding.EncodeToString(sum[:])
}

// ParsePin returns a pin in the form of ComputePin. The prefix is optional, and may be curl's.
func ParsePin(text string) (string, error) {
	encoded := strings.TrimPrefix(text, pinPrefix)
	if size := base64.StdEncoding.EncodedLen(sha256.Size); len(encoded) == size+1 {
		encoded = strings.TrimPrefix(encoded, "/")
	}
	sum, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(sum) != sha256.Size {
		return "", fmt.Errorf("%q is not a pin: want sha256/ and 44 characters of base64", text)
	}
	return pinPrefix + base64.StdEncoding.EncodeToString(sum), nil
}

// RefusalError is the error for a server that the policy does not accept.
type RefusalError struct {
	Pin    string // of the server's own key
	Issuer string
	Pinned bool  // the policy has pins
	Cause  error // why the chain is invalid; nil if it is valid but not pinned
}

func (e *RefusalError) Error() string {
	text := fmt.Sprintf("the appliance's certificate (key %s, issued by %q) ", e.Pin, e.Issuer)
	if e.Pinned && (e.Cause == nil || errors.As(e.Cause, new(x509.UnknownAuthorityError))) {
		return text + "matches no pin"
	}
	return text + "is not trusted: " + e.Cause.Error()
}

// Policy verifies the connections to one host. It is safe for concurrent use.
type Policy struct {
	Host      string
	Pins      []string
	CAs       []*x509.Certificate       // pinned roots that the system need not trust
	Installed []*x509.Certificate       // see ListInstalled
	System    *x509.CertPool            // nil: the system's roots
	Remember  func(pins []string) error // stores the pins that the first connection yields

	mu sync.Mutex // guards Pins
}

// NewTLSConfig returns a configuration that accepts only what the policy does.
func (p *Policy) NewTLSConfig() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection replaces the default verification
		VerifyConnection:   func(s tls.ConnectionState) error { return p.verify(s.PeerCertificates) },
	}
}

func (p *Policy) verify(presented []*x509.Certificate) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	leaf := presented[0]
	isPinned := func(c *x509.Certificate) bool { return slices.Contains(p.Pins, ComputePin(c)) }
	if isPinned(leaf) { // the handshake proves the key, so its name and dates add nothing
		return nil
	}
	refusal := &RefusalError{Pin: ComputePin(leaf), Issuer: leaf.Issuer.String(), Pinned: len(p.Pins)+len(p.CAs) > 0}
	options := x509.VerifyOptions{DNSName: p.Host, Intermediates: x509.NewCertPool(), Roots: x509.NewCertPool()}
	for _, c := range p.CAs {
		options.Roots.AddCert(c)
	}
	for _, c := range presented[1:] {
		if options.Intermediates.AddCert(c); isPinned(c) { // anyone can present it, so it must also have signed the chain
			options.Roots.AddCert(c)
		}
	}
	_, pinnedErr := leaf.Verify(options)
	if pinnedErr == nil {
		return nil
	}
	options.Roots = p.System
	chains, err := leaf.Verify(options)
	if refusal.Cause = err; err != nil {
		return refusal
	}
	var roots []string
	for _, chain := range chains {
		if slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return isPinned(c) || slices.ContainsFunc(p.Installed, c.Equal) }) {
			return nil
		}
		if root := ComputePin(chain[len(chain)-1]); !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
	}
	if refusal.Pinned {
		return refusal
	}
	if err := p.Remember(roots); err != nil {
		return fmt.Errorf("store the pin: %w", err)
	}
	p.Pins = roots
	return nil
}
