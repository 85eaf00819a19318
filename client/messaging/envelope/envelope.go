// Package envelope encrypts the content of spaces (docs/reference/messaging-api.md#encryption).
//
// Call [Seal] and [Open]. A ciphertext opens only in the [Context] that it was made for, so the
// server cannot move it to another space, sender, message or thread.
package envelope

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	label = "sotto messaging 1"
	// paddingBlock hides the length of short messages, and which emoji a reaction is.
	paddingBlock = 128
)

// ErrAuthentication means that a ciphertext was modified, or belongs to another context or key.
var ErrAuthentication = errors.New("envelope: authentication failed")

// Purposes of a ciphertext.
const (
	ForMessage   = "message"
	ForTitle     = "title"
	ForReactions = "reactions"
)

// Context is the associated data of a ciphertext.
type Context struct {
	Purpose  string `json:"purpose"`
	Resource string `json:"resource"` // URI of the space's resource
	Key      string `json:"key"`      // URI of the key
	Sender   string `json:"sender"`
	// Message is the message ID. For reactions it is the target's sender, a slash and its ID.
	Message  string `json:"message"`
	Thread   int64  `json:"thread"`
	Revision int64  `json:"revision"`
}

func (c Context) encode() []byte {
	var out []byte
	for _, field := range []string{label, c.Purpose, c.Resource, c.Key, c.Sender, c.Message} {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(field))), field...)
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(out, uint64(c.Thread)), uint64(c.Revision))
}

// Message is the plaintext of a message.
type Message struct {
	Text     string   `json:"text"` // Markdown
	Mentions []string `json:"mentions,omitempty"`
	Meeting  string   `json:"meeting,omitempty"` // URL of a meeting that the sender has started
	Files    []File   `json:"files,omitempty"`

	// Username is the claim of a source. Readers use Webhook, which OpenChecked sets.
	Username string              `json:"username,omitempty"`
	Webhook  *wire.WebhookSender `json:"-"`
}

// Title is the plaintext of a title.
type Title struct {
	Text string `json:"text"`
}

// Reactions is the plaintext of one member's reactions to one message.
type Reactions struct {
	Emoji []string `json:"emoji"`
}

// Seal encodes content as JSON, pads it, and encrypts it under a key of the space.
func Seal(key []byte, in Context, content any) ([]byte, error) {
	aead, err := newAEAD(key)
	if err != nil {
		return nil, err
	}
	var plaintext bytes.Buffer
	encoder := json.NewEncoder(&plaintext)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(content); err != nil {
		return nil, fmt.Errorf("envelope: %w", err)
	}
	plaintext.Write(bytes.Repeat([]byte{' '}, -plaintext.Len()&(paddingBlock-1)))
	return aead.Seal(nil, nil, plaintext.Bytes(), in.encode()), nil
}

// Open decrypts data and decodes it into content.
func Open(key []byte, in Context, data []byte, content any) error {
	aead, err := newAEAD(key)
	if err != nil {
		return err
	}
	plaintext, err := aead.Open(nil, nil, data, in.encode())
	if err != nil {
		return ErrAuthentication
	}
	if err := decodePlaintext(plaintext, content); err != nil {
		return fmt.Errorf("envelope: malformed content: %w", err)
	}
	return nil
}

// newAEAD derives the content key, so that other uses of the KMS key stay independent.
func newAEAD(key []byte) (cipher.AEAD, error) {
	if len(key) != 32 {
		return nil, fmt.Errorf("envelope: the key has %d bytes, want 32", len(key))
	}
	derived, err := hkdf.Key(sha256.New, key, nil, label+" content", 32)
	if err != nil {
		return nil, err
	}
	defer clear(derived)
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
