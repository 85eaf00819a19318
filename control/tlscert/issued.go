package tlscert

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"strings"
)

// challengeProtocol is the ALPN protocol of the TLS-ALPN-01 challenge (RFC 8737 §6.2).
const challengeProtocol = "acme-tls/1"

// Issuance is the state of an ACME client that supplies a Source.
type Issuance struct {
	// Name is the DNS name that certificates are issued for.
	Name string
	// Certificate is nil until the CA has issued one. Its Leaf must be set.
	Certificate *tls.Certificate
	// Challenge returns the certificate that answers a pending TLS-ALPN-01 challenge; it may be nil.
	Challenge func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Error and Failures are reported by [Source.Status].
	Error    string
	Failures uint64
}

// SetIssuance replaces the state of the ACME client. Its certificate takes the place of the
// self-signed one for clients of the public name; configured files take precedence over both.
func (s *Source) SetIssuance(i Issuance) {
	if before := s.issuance.Swap(&i); i.Certificate != nil && (before == nil || before.Certificate != i.Certificate) {
		s.announce(i.Certificate)
	}
}

// Changed returns a channel that is closed when the certificate is next replaced. Call it before
// [Source.PEM], so that no replacement is missed.
func (s *Source) Changed() <-chan struct{} { return *s.changed.Load() }

// PEM returns the chain and the private key that clients of the public name receive, for another
// process that serves the same name. The result is both arguments of [tls.X509KeyPair].
func (s *Source) PEM() ([]byte, error) {
	cert := s.publicCertificate()
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return nil, fmt.Errorf("tlscert: encode the private key: %w", err)
	}
	var text []byte
	for _, der := range cert.Certificate {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), nil
}

func (s *Source) announce(cert *tls.Certificate) {
	s.log.Info("certificate in use", "subject", cert.Leaf.Subject.String(), "issuer", cert.Leaf.Issuer.String(),
		"names", Names(cert.Leaf), "not_after", cert.Leaf.NotAfter)
	next := make(chan struct{})
	if before := s.changed.Swap(&next); before != nil {
		close(*before)
	}
}

func (s *Source) publicCertificate() *tls.Certificate {
	if cert := s.findIssued(nil); cert != nil {
		return cert
	}
	return s.current.Load()
}

// findIssued returns the ACME certificate if it suits the client. Clients of other names, and local
// clients of an address, keep the self-signed certificate, which is valid for them.
func (s *Source) findIssued(hello *tls.ClientHelloInfo) *tls.Certificate {
	i := s.issuance.Load()
	if i == nil || s.fromFiles.Load() {
		return nil
	}
	if hello != nil && hello.ServerName != "" && !strings.EqualFold(hello.ServerName, i.Name) {
		return nil
	}
	if hello != nil && hello.ServerName == "" && hello.Conn != nil {
		if local, ok := hello.Conn.LocalAddr().(*net.TCPAddr); ok && local.IP.IsLoopback() {
			return nil
		}
	}
	return i.Certificate
}

// selectChallengeConfig implements tls.Config.GetConfigForClient for TLS-ALPN-01 (RFC 8737 §3).
func (s *Source) selectChallengeConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	i := s.issuance.Load()
	if i == nil || i.Challenge == nil || !strings.EqualFold(hello.ServerName, i.Name) || !slices.Equal(hello.SupportedProtos, []string{challengeProtocol}) {
		return nil, nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{challengeProtocol}, GetCertificate: i.Challenge, SessionTicketsDisabled: true}, nil
}
