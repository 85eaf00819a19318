package kmsserver

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// newProofVerifier returns the verifier of administrators' DPoP proofs. Instances that share a
// database keep the nonce key there, because a sealed KMS has no secret to derive it from. The key
// grants no access: a nonce only dates a proof.
func newProofVerifier(ctx context.Context, database *store.Store, shared bool) (*dpop.Verifier, error) {
	if !shared {
		return dpop.NewVerifier(dpop.Config{}), nil
	}
	key, err := sharedstate.Agree(ctx, database, "kms/dpop-nonce-key", rand.Text())
	if err != nil {
		return nil, fmt.Errorf("load the DPoP nonce key: %w", err)
	}
	return sharedstate.NewProofVerifier(database, []byte(key), nil), nil
}
