package recording

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

const (
	fileKeyBytes = 32
	// mediaKeysFile is in the directory of a recording that has a file key. It is like escrowFile, but
	// under a key that is derived from the file key.
	mediaKeysFile = "mediakeys.jsonl"
	// fileKeyPurpose, followed by the recording's ID, is the purpose of the host's secret.
	fileKeyPurpose = "recording file key "

	labelMediaKeys = "sotto recording 1 media keys"
	labelVault     = "recording 1 file keys"
)

func newAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// deriveMediaKey returns the key of mediaKeysFile.
func deriveMediaKey(fileKey []byte) (escrowKey, error) {
	if len(fileKey) != fileKeyBytes {
		return escrowKey{}, fmt.Errorf("%w: a file key of %d bytes", errBadKey, len(fileKey))
	}
	key, err := hkdf.Key(sha256.New, fileKey, nil, labelMediaKeys, fileKeyBytes)
	if err != nil {
		return escrowKey{}, err
	}
	defer clear(key)
	aead, err := newAEAD(key)
	return escrowKey{aead: aead}, err
}

// vault encrypts file keys for the connector itself. The node stores them, so that the connector has
// no state but its key.
type vault struct{ aead cipher.AEAD }

func newVault(seed token.Seed) (vault, error) {
	key := seed.Derive(labelVault).Key()
	defer clear(key[:])
	aead, err := newAEAD(key[:])
	return vault{aead}, err
}

func formatVaultAAD(room, recording string) []byte { return []byte(room + "\x00" + recording) }

func (v vault) seal(room, recording string, fileKey []byte) []byte {
	return v.aead.Seal(nil, nil, fileKey, formatVaultAAD(room, recording))
}

func (v vault) open(k sealedFileKey) ([]byte, error) {
	fileKey, err := v.aead.Open(nil, nil, k.Sealed, formatVaultAAD(k.Room, k.Recording))
	if err != nil {
		return nil, fmt.Errorf("%w: the stored file key", errBadKey)
	}
	return fileKey, nil
}
