package e2ee

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
)

const (
	maxChatKeys = 1024
	epochSize   = 4
	nonceSize   = 12
)

var (
	errNoChatKey = errors.New("e2ee: no chat key for the epoch")
	errMalformed = errors.New("e2ee: malformed message")
)

// chatKeys holds the chat key of each epoch.
type chatKeys map[uint32][]byte

// add takes ownership of the key. An epoch's first key stays.
func (k chatKeys) add(epoch uint32, key []byte) {
	if k[epoch] != nil {
		clear(key)
		return
	}
	if k[epoch] = key; len(k) > maxChatKeys {
		oldest := slices.Min(slices.Collect(maps.Keys(k)))
		clear(k[oldest])
		delete(k, oldest)
	}
}

// wrap encrypts all keys for the members that join in an epoch.
func (k chatKeys) wrap(joined *mls.Epoch) (string, error) {
	gcm, err := newHistoryGCM(joined)
	if err != nil {
		return "", err
	}
	plaintext := make([]byte, 0, len(k)*(epochSize+e2eeformat.KeySize))
	for _, epoch := range slices.Sorted(maps.Keys(k)) {
		plaintext = append(binary.BigEndian.AppendUint32(plaintext, epoch), k[epoch]...)
	}
	defer clear(plaintext)
	return base64url.EncodeToString(gcm.Seal(nil, nil, plaintext, nil)), nil
}

// unwrap adds the wrapped keys of the epochs before the one joined.
func (k chatKeys) unwrap(joined *epoch, wrapped string) error {
	gcm, err := newHistoryGCM(joined.Epoch)
	if err != nil {
		return err
	}
	ciphertext, err := base64url.DecodeString(wrapped)
	if err != nil {
		return err
	}
	plaintext, err := gcm.Open(nil, nil, ciphertext, nil)
	if err != nil {
		return err
	}
	defer clear(plaintext)
	const pairSize = epochSize + e2eeformat.KeySize
	if len(plaintext)%pairSize != 0 || len(plaintext) > maxChatKeys*pairSize {
		return errMalformed
	}
	for pair := range slices.Chunk(plaintext, pairSize) {
		if number := binary.BigEndian.Uint32(pair); int64(number) < joined.number {
			k.add(number, slices.Clone(pair[epochSize:]))
		}
	}
	return nil
}

// seal returns the value of a sealed field. The kind is "chat" or "caption".
func (k chatKeys) seal(epoch uint32, kind string, fields map[string]any) (string, error) {
	gcm, err := newGCM(k[epoch])
	if err != nil {
		return "", err
	}
	plaintext, err := e2eeformat.EncodeObject(fields)
	if err != nil {
		return "", err
	}
	header := binary.BigEndian.AppendUint32(nil, epoch)
	return base64url.EncodeToString(gcm.Seal(header, nil, plaintext, slices.Concat(header, []byte(kind)))), nil
}

// open returns errNoChatKey if the epoch is unknown. The nonce identifies the ciphertext.
func (k chatKeys) open(kind, sealed string) (fields map[string]any, nonce string, err error) {
	data, err := base64url.DecodeString(sealed)
	if err != nil || len(data) < epochSize+nonceSize {
		return nil, "", errMalformed
	}
	gcm, err := newGCM(k[binary.BigEndian.Uint32(data)])
	if err != nil {
		return nil, "", err
	}
	plaintext, err := gcm.Open(nil, nil, data[epochSize:], slices.Concat(data[:epochSize], []byte(kind)))
	if err != nil {
		return nil, "", err
	}
	fields, err = e2eeformat.ParseObject(plaintext)
	return fields, string(data[epochSize:][:nonceSize]), err
}

func (k chatKeys) erase() {
	for _, key := range k {
		clear(key)
	}
	clear(k)
}

func newHistoryGCM(e *mls.Epoch) (cipher.AEAD, error) {
	key, err := e.Export(e2eeformat.LabelChatHistory, nil, e2eeformat.KeySize)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return newGCM(key)
}

// newGCM returns an AEAD that puts a random nonce before the ciphertext.
func newGCM(key []byte) (cipher.AEAD, error) {
	if key == nil {
		return nil, errNoChatKey
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
