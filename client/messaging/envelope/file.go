package envelope

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	chunkLabel = label + " file"

	// MaxPreviewBytes and MaxPreviewPixels limit the size and each side of a preview.
	MaxPreviewBytes  = 512 << 10
	MaxPreviewPixels = 1024
)

// Blob locates and decrypts an upload (docs/reference/messaging-api.md#files).
type Blob struct {
	ID   string `json:"id"`
	Key  []byte `json:"key"`
	Size int64  `json:"size"` // of the plaintext
}

// File is an attachment in the plaintext of a message.
type File struct {
	Blob
	Name    string   `json:"name"`
	Type    string   `json:"type,omitempty"` // media type
	Preview *Preview `json:"preview,omitempty"`
}

// Preview is a JPEG image that the sender has made of a file.
type Preview struct {
	Blob
	Width  int `json:"width"`
	Height int `json:"height"`
}

// Valid reports whether the members are well-formed. Any member of a space can write any plaintext.
func (b Blob) Valid() bool {
	return wire.IsFileID(b.ID) && len(b.Key) == 32 && b.Size >= 0 && b.Size <= wire.MaxFileBytes
}

// Valid reports whether the preview is well-formed and within the limits.
func (p Preview) Valid() bool {
	return p.Blob.Valid() && p.Size <= MaxPreviewBytes && min(p.Width, p.Height) > 0 && max(p.Width, p.Height) <= MaxPreviewPixels
}

// SealChunk encrypts one chunk. The nonce is random, so a resumed upload may encrypt a chunk again.
func (b Blob) SealChunk(index int64, plaintext []byte) ([]byte, error) {
	aead, err := b.newAEAD()
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, plaintext, b.encodeChunkContext(index)), nil
}

// OpenChunk decrypts a chunk, and fails unless it is the whole chunk at that index of this blob.
func (b Blob) OpenChunk(index int64, data []byte) ([]byte, error) {
	aead, err := b.newAEAD()
	if err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, nil, data, b.encodeChunkContext(index))
	if err != nil || int64(len(plaintext)) != wire.ChunkSize(b.Size, index) {
		return nil, ErrAuthentication
	}
	return plaintext, nil
}

func (b Blob) encodeChunkContext(index int64) (out []byte) {
	for _, field := range []string{chunkLabel, b.ID} {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(field))), field...)
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(out, uint64(b.Size)), uint64(index))
}

func (b Blob) newAEAD() (cipher.AEAD, error) {
	if !b.Valid() {
		return nil, fmt.Errorf("envelope: a file needs an ID, a key of 32 bytes and a size of at most %d bytes", int64(wire.MaxFileBytes))
	}
	block, err := aes.NewCipher(b.Key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
