package inboundlink

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
)

// handshakeSigner lets the child present the appliance's certificate without holding its key. The
// appliance learns no traffic secret, because every permitted cipher suite has an ephemeral key exchange.
type handshakeSigner struct {
	source *tlscert.Source

	mu      sync.Mutex
	current tls.Certificate
}

func (s *handshakeSigner) loadCertificate() (tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.source.Leaf().Equal(s.current.Leaf) {
		return s.current, nil
	}
	text, err := s.source.PEM()
	if err == nil {
		s.current, err = tls.X509KeyPair(text, text)
	}
	return s.current, err
}

func (s *handshakeSigner) fetchChain(context.Context, struct{}) ([][]byte, error) {
	certificate, err := s.loadCertificate()
	return certificate.Certificate, err
}

func (s *handshakeSigner) signHandshake(_ context.Context, in Handshake) ([]byte, error) {
	// Any other signature could revoke an ACME certificate, or issue one under a self-signed certificate.
	if !isServerCertificateVerify(in.Message) && !isServerKeyExchange(in.Message) {
		return nil, wire.Errorf(wire.CodeBadRequest, "the message is not part of a TLS server's handshake")
	}
	certificate, err := s.loadCertificate()
	if err != nil {
		return nil, err
	}
	hashes := []crypto.Hash{crypto.SHA256, crypto.SHA384, crypto.SHA512}
	if certificate.Leaf.PublicKeyAlgorithm == x509.Ed25519 {
		hashes = []crypto.Hash{0}
	}
	if !slices.Contains(hashes, in.Hash) {
		return nil, wire.Errorf(wire.CodeBadRequest, "unsupported hash function")
	}
	var options crypto.SignerOpts = in.Hash
	if in.PSS {
		options = &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash, Hash: in.Hash}
	}
	return crypto.SignMessage(certificate.PrivateKey.(crypto.Signer), rand.Reader, in.Message, options)
}

// isServerCertificateVerify recognizes what a TLS 1.3 server signs (RFC 8446 §4.4.3).
func isServerCertificateVerify(message []byte) bool {
	transcript, ok := bytes.CutPrefix(message, []byte(strings.Repeat(" ", 64)+"TLS 1.3, server CertificateVerify\x00"))
	return ok && (len(transcript) == crypto.SHA256.Size() || len(transcript) == crypto.SHA384.Size())
}

// isServerKeyExchange recognizes what a TLS 1.2 server signs: two random values and a point on a named
// curve (RFC 8422 §5.4).
func isServerKeyExchange(message []byte) bool {
	const randomBytes, headerBytes, namedCurve = 64, 4, 3
	if len(message) < randomBytes+headerBytes {
		return false
	}
	header, point := message[randomBytes:], message[randomBytes+headerBytes:]
	curves := map[tls.CurveID]ecdh.Curve{tls.X25519: ecdh.X25519(), tls.CurveP256: ecdh.P256(), tls.CurveP384: ecdh.P384(), tls.CurveP521: ecdh.P521()}
	curve := curves[tls.CurveID(binary.BigEndian.Uint16(header[1:]))]
	if header[0] != namedCurve || curve == nil || int(header[3]) != len(point) {
		return false
	}
	_, err := curve.NewPublicKey(point)
	return err == nil
}

// FetchCertificate returns the appliance's certificate for one handshake, which the context bounds.
func FetchCertificate(ctx context.Context, appliance http.RoundTripper) (*tls.Certificate, error) {
	chain, err := FetchChain.Call(ctx, appliance, struct{}{})
	if err != nil {
		return nil, err
	} else if len(chain) == 0 {
		return nil, errors.New("inboundlink: the appliance has no certificate")
	}
	leaf, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return nil, err
	}
	sign := func(h Handshake) ([]byte, error) { return SignHandshake.Call(ctx, appliance, h) }
	return &tls.Certificate{Certificate: chain, Leaf: leaf, PrivateKey: remoteKey{leaf.PublicKey, sign}}, nil
}

// remoteKey is a private key that stays in the appliance.
type remoteKey struct {
	public crypto.PublicKey
	sign   func(Handshake) ([]byte, error)
}

// Public implements crypto.Signer.
func (k remoteKey) Public() crypto.PublicKey { return k.public }

// Sign implements crypto.Signer. TLS 1.2 and later call SignMessage instead.
func (remoteKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("inboundlink: the appliance signs no digest")
}

// SignMessage implements crypto.MessageSigner.
func (k remoteKey) SignMessage(_ io.Reader, message []byte, options crypto.SignerOpts) ([]byte, error) {
	_, pss := options.(*rsa.PSSOptions)
	return k.sign(Handshake{message, options.HashFunc(), pss})
}
