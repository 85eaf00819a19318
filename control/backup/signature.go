package backup

import (
	"archive/tar"
	"crypto/ed25519"
	"fmt"
	"io"
)

const (
	// signatureName follows the manifest, where a reader without support for signatures ignores it.
	signatureName    = "manifest.sig"
	signatureContext = "sotto backup manifest v1\x00"
)

func (a *archive) addSignature(key ed25519.PrivateKey, manifest []byte) error {
	if key == nil {
		return nil
	}
	if len(key) != ed25519.PrivateKeySize {
		return fmt.Errorf("the signing key has %d bytes instead of %d", len(key), ed25519.PrivateKeySize)
	}
	return a.add(signatureName, 0o600, ed25519.Sign(key, append([]byte(signatureContext), manifest...)))
}

func (o *Opened) readSignature(t *tar.Reader, manifest []byte) error {
	if h, _ := t.Next(); h == nil || h.Name != signatureName { // Open detects a truncated file
		return nil
	}
	o.signed, o.signature = append([]byte(signatureContext), manifest...), make([]byte, ed25519.SignatureSize)
	if _, err := io.ReadFull(t, o.signature); err != nil {
		return fmt.Errorf("backup: damaged or truncated: %w", err)
	}
	return nil
}

// IsSignedBy reports whether the manifest has a valid signature by the key. That authenticates the name
// and content of every entry, including the rows that an incremental backup takes from its full one.
func (o *Opened) IsSignedBy(key ed25519.PublicKey) bool {
	return len(key) == ed25519.PublicKeySize && ed25519.Verify(key, o.signed, o.signature)
}
