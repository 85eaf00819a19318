// Package x509sign signs messages with the key of an X.509 certificate. The key's type selects the
// algorithm, so that a message needs no field for it (docs/reference/kms-protocol.md §3.1).
package x509sign

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"
)

func selectAlgorithm(public any) (x509.SignatureAlgorithm, crypto.SignerOpts) {
	switch pub := public.(type) {
	case *ecdsa.PublicKey:
		switch pub.Curve {
		case elliptic.P256():
			return x509.ECDSAWithSHA256, crypto.SHA256
		case elliptic.P384():
			return x509.ECDSAWithSHA384, crypto.SHA384
		}
	case ed25519.PublicKey:
		return x509.PureEd25519, crypto.Hash(0)
	case *rsa.PublicKey:
		return x509.SHA256WithRSAPSS, &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash, Hash: crypto.SHA256}
	}
	return x509.UnknownSignatureAlgorithm, nil
}

// Sign signs a message, which must start with a label that no other use of the key has.
func Sign(signer crypto.Signer, message []byte) ([]byte, error) {
	_, opts := selectAlgorithm(signer.Public())
	if opts == nil {
		return nil, errors.New("want ECDSA P-256 or P-384, Ed25519, or RSA")
	}
	return crypto.SignMessage(signer, rand.Reader, message, opts)
}

// Verify reports whether the certificate's key has signed the message.
func Verify(certificate *x509.Certificate, message, signature []byte) bool {
	algorithm, _ := selectAlgorithm(certificate.PublicKey)
	return certificate.CheckSignature(algorithm, message, signature) == nil
}
