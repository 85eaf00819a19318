// Package secrets encrypts and hashes the secrets that the identity service stores.
package secrets

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

const wrappedPrefix = "v1."

var errUnwrap = errors.New("identity: cannot decrypt a stored secret: the seed file does not belong to this database, or the row was modified")

// Wrapper encrypts the secrets that the service must be able to read back, such as TOTP keys.
// Its keys derive from the seed file, which is outside the database, is part of every backup and is
// the same on all instances.
type Wrapper struct {
	redact.Guard
	wrapKey, digestKey [32]byte
}

// NewWrapper returns the Wrapper of a seed.
func NewWrapper(seed token.Seed) Wrapper {
	return Wrapper{wrapKey: seed.Derive("identity secret wrapping").Key(), digestKey: seed.Derive("identity secret digests").Key()}
}

// Wrap encrypts a secret for a TEXT column with XChaCha20-Poly1305. The purpose and the ID of the
// row are authenticated, so a value that is copied to another column or row does not decrypt.
func (w Wrapper) Wrap(purpose, row string, secret []byte) string {
	aead, _ := chacha20poly1305.NewX(w.wrapKey[:]) // fails only for another key size
	nonce := make([]byte, aead.NonceSize())
	_, _ = rand.Read(nonce) // never fails
	return wrappedPrefix + base64.RawURLEncoding.EncodeToString(aead.Seal(nonce, nonce, secret, []byte(purpose+"\x00"+row)))
}

// Unwrap reverses wrap, or returns errUnwrap.
func (w Wrapper) Unwrap(purpose, row, wrapped string) ([]byte, error) {
	aead, _ := chacha20poly1305.NewX(w.wrapKey[:])
	encoded, known := strings.CutPrefix(wrapped, wrappedPrefix)
	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	if !known || err != nil || len(sealed) < aead.NonceSize() {
		return nil, errUnwrap
	}
	secret, err := aead.Open(nil, sealed[:aead.NonceSize()], sealed[aead.NonceSize():], []byte(purpose+"\x00"+row))
	if err != nil {
		return nil, errUnwrap
	}
	return secret, nil
}

// Digest returns a keyed hash of a secret that is only compared or looked up.
func (w Wrapper) Digest(purpose, secret string) string {
	mac := hmac.New(sha256.New, w.digestKey[:])
	mac.Write([]byte(purpose + "\x00" + secret))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}
