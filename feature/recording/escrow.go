package recording

import (
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	// escrowFile is in the directory of a recording. It has one escrowRecord per line.
	escrowFile = "escrow.jsonl"
	escrowAAD  = "sotto escrow 1"
)

// escrowRecord is an escrowedEpoch, encrypted under a KMS key or, in mediaKeysFile, the file key.
type escrowRecord struct {
	Key    string `json:"key,omitempty"` // URI of the KMS key
	Sealed []byte `json:"sealed"`        // a random nonce and the AES-256-GCM ciphertext
}

// escrowedEpoch is what decrypts the media of one epoch.
type escrowedEpoch struct {
	Room    string            `json:"room"`
	Epoch   uint64            `json:"epoch"`
	BaseKey []byte            `json:"baseKey"`
	Senders map[uint32]string `json:"senders"`         // participant IDs by leaf index
	Names   map[string]string `json:"names,omitempty"` // by participant ID; only in mediaKeysFile
}

// escrowKey encrypts the epochs of one recording.
type escrowKey struct {
	uri  string
	aead cipher.AEAD
}

// newEscrowKey zeroizes key.
func newEscrowKey(key wire.Key) (escrowKey, error) {
	defer key.Wipe()
	aead, err := newAEAD(key.Material.Expose())
	return escrowKey{uri: key.URI.String(), aead: aead}, err
}

func (k escrowKey) seal(e escrowedEpoch) (*escrowRecord, error) {
	plaintext, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	return &escrowRecord{Key: k.uri, Sealed: k.aead.Seal(nil, nil, plaintext, []byte(escrowAAD))}, nil
}

func (k escrowKey) open(r escrowRecord) (e escrowedEpoch, err error) {
	plaintext, err := k.aead.Open(nil, nil, r.Sealed, []byte(escrowAAD))
	if err != nil {
		return e, errors.New("authentication failed")
	}
	defer clear(plaintext)
	if err := json.Unmarshal(plaintext, &e); err != nil {
		return e, fmt.Errorf("malformed epoch: %w", err)
	}
	return e, nil
}
