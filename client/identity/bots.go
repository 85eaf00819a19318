package identity

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// SignInWithKey signs a bot or an approved integration in, by its ID and Config.Key. The Client then
// renews its tokens in the same way, so there is no session to store.
func (c *Client) SignInWithKey(ctx context.Context, id string) (wire.Session, error) {
	return c.open(ctx, "/v1/session/key", wire.KeySignIn{ID: id})
}

// Thumbprint returns the thumbprint (RFC 7638) by which an Ed25519 or P-256 key is registered.
func Thumbprint(key crypto.PublicKey) (string, error) {
	proof, err := token.NewProofKey(key)
	return proof.Thumbprint(), err
}

// ParseKey parses an Ed25519 or P-256 private key in PKCS #8 and PEM, as in the key file of a bot.
func ParseKey(text []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(textfile.Decode(text))
	if block == nil || block.Type != "PRIVATE KEY" {
		return nil, errors.New(`identity: want a key that starts with "-----BEGIN PRIVATE KEY-----"`)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	if key, ok := parsed.(crypto.Signer); ok {
		if _, err := Thumbprint(key.Public()); err == nil {
			return key, nil
		}
	}
	return nil, errors.New("identity: want an Ed25519 or P-256 key")
}
