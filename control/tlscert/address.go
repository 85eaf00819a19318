package tlscert

import (
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/netip"
	"slices"
)

// A laptop gets a new address in each network. Replacing the self-signed certificate would
// invalidate every browser's exception for it, so a client that connects to an address which it
// does not name receives a second certificate with the same key.

// maxAddressCertificates limits the cache of such certificates.
const maxAddressCertificates = 16

// CoversAddress reports whether a client that connects to one of this machine's addresses receives
// a certificate that names it.
func (s *Source) CoversAddress(addr netip.Addr) bool {
	cert, err := s.findCertificate(addr)
	return err == nil && cert.Leaf.VerifyHostname(addr.String()) == nil
}

// selectCertificate implements tls.Config.GetCertificate.
func (s *Source) selectCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if cert := s.findIssued(hello); cert != nil {
		return cert, nil
	}
	if hello == nil || hello.ServerName != "" || hello.Conn == nil { // RFC 6066 §3: SNI never carries an address
		return s.current.Load(), nil
	}
	local, ok := hello.Conn.LocalAddr().(*net.TCPAddr)
	if !ok {
		return s.current.Load(), nil
	}
	return s.findCertificate(local.AddrPort().Addr().Unmap())
}

// findCertificate returns the certificate for connections to a local address. A server with
// configured names is reached by those, possibly through NAT, and always presents the same one.
func (s *Source) findCertificate(addr netip.Addr) (*tls.Certificate, error) {
	if cert := s.current.Load(); len(s.cfg.Names) > 0 || !addr.IsGlobalUnicast() || cert.Leaf.VerifyHostname(addr.String()) == nil {
		return cert, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	root := s.current.Load()
	if s.files != (Files{}) {
		return root, nil
	}
	if cert := s.byAddress[addr]; cert != nil {
		return cert, nil
	}
	cert, err := issueForAddress(root, addr)
	if err != nil {
		return nil, fmt.Errorf("tlscert: issue a certificate for %s: %w", addr, err)
	}
	if s.byAddress == nil || len(s.byAddress) >= maxAddressCertificates {
		s.byAddress = map[netip.Addr]*tls.Certificate{}
	}
	s.byAddress[addr] = cert
	return cert, nil
}

// issueForAddress returns a certificate for the root's names and one more address. It is the same
// on every call, so a browser's exception for it survives a restart.
func issueForAddress(root *tls.Certificate, addr netip.Addr) (*tls.Certificate, error) {
	key, ok := root.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("a %T cannot sign", root.PrivateKey)
	}
	serial := sha256.Sum256(slices.Concat(root.Leaf.Raw, addr.AsSlice()))
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial[:16]),
		Subject:      pkix.Name{CommonName: "Sotto at " + addr.String()},
		NotBefore:    root.Leaf.NotBefore, NotAfter: root.Leaf.NotAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames:    root.Leaf.DNSNames,
		IPAddresses: append(slices.Clone(root.Leaf.IPAddresses), addr.AsSlice()),

		BasicConstraintsValid: !root.Leaf.IsCA,
	}
	issuer := template
	if root.Leaf.IsCA { // from version 1.0.0 or earlier, and kept until its renewal because clients have copies
		issuer = root.Leaf
	}
	der, err := x509.CreateCertificate(nil, template, issuer, key.Public(), deterministicSigner{key})
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// deterministicSigner makes an ECDSA key sign according to RFC 6979.
type deterministicSigner struct{ crypto.Signer }

func (s deterministicSigner) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return s.Signer.Sign(nil, digest, opts)
}
