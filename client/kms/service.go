package kms

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// ServiceCredentials returns Config.Key and Config.Token for a plaintext service, which signs its
// own tokens.
//
// The arguments are the KMS's domain, the name and type (such as "index") of the service account,
// and the contents of the key file that `sotto kms services add` wrote. The KMS accepts the
// credentials once a second officer has approved the account.
func ServiceCredentials(domain, name, kind string, keyFile []byte) (crypto.Signer, func(context.Context) (string, error), error) {
	seed, err := token.ParseSeed(bytes.TrimSpace(textfile.Decode(keyFile)))
	if err != nil {
		return nil, nil, fmt.Errorf("kms: invalid service key file: %w", err)
	}
	return Service(domain, name, kind, seed)
}

// Service is like ServiceCredentials, but takes a parsed seed, which only code in this module can
// construct. Other programs use ServiceCredentials.
func Service(domain, name, kind string, seed token.Seed) (crypto.Signer, func(context.Context) (string, error), error) {
	b := seed.Key()
	key := ed25519.NewKeyFromSeed(b[:])
	proof, err := token.NewProofKey(key.Public())
	if err != nil {
		return nil, nil, err
	}
	signer := token.NewSigner(seed)
	return key, func(context.Context) (string, error) {
		return signer.Sign(token.Claims{
			Audience: token.KMS, Subject: name, Domain: domain, Service: kind, Proof: proof.Thumbprint(), ID: id.New("t_"), Expires: time.Now().Add(5 * time.Minute),
		})
	}, nil
}
