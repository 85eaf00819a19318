package seal

import (
	"context"
	"crypto/aes"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// RecordNothing is an argument of Reshare.
func RecordNothing(*store.Tx) error { return nil }

// RotateRoot runs all steps of a rotation of the root key.
func (b *Barrier) RotateRoot(ctx context.Context, s *store.Store) (int, error) {
	insert, err := b.PrepareRoot()
	if err == nil {
		err = s.Update(ctx, insert)
	}
	if err != nil {
		return 0, err
	}
	return b.ResumeRoot(ctx, s)
}

// Roots returns copies of the root keys, for tests that look for them.
func (b *Barrier) Roots() (out [][]byte) {
	for _, m := range b.roots {
		_ = m.use(func(k []byte) error {
			out = append(out, slices.Clone(k))
			return nil
		})
	}
	return out
}

// SealXAES is XAES-256-GCM with a nonce that a vector gives.
func SealXAES(key, nonce, plaintext, aad []byte) ([]byte, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := gcm(block, nonce)
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nonce[12:], plaintext, aad), nil
}
