package connectorcert

import (
	"bytes"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hpke"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
)

// MaxSecretBytes is the size of the largest secret.
const MaxSecretBytes = 8 << 10

const (
	labelSecret         = "sotto connector 1 secret\x00"
	labelUnsignedSecret = "sotto connector 1 unsigned secret\x00"
	sealOverhead        = 65 + ed25519.SignatureSize + 16 // encapsulation, signature and tag
)

var (
	kem  = hpke.DHKEM(ecdh.P256())
	kdf  = hpke.HKDFSHA256()
	aead = hpke.AES256GCM()

	// ErrSecret means that a secret is altered, is meant for another use, or is not the host's.
	ErrSecret = errors.New("the secret for the connector fails authentication")
)

// encodeContext returns the HPKE info, which is also the start of what the host signs.
func encodeContext(label, room, participant, purpose string, key hpke.PublicKey) []byte {
	return appendVectors([]byte(label), []byte(room), []byte(participant), []byte(purpose), key.Bytes())
}

// Seal encrypts a secret to the connector, whose certificate the caller has verified. hostKey is
// the signature key of the leaf that admitted it.
func (p *Proof) Seal(purpose string, secret []byte, hostKey ed25519.PrivateKey) ([]byte, error) {
	if len(secret) > MaxSecretBytes {
		return nil, fmt.Errorf("a secret for a connector has at most %d bytes", MaxSecretBytes)
	}
	context := encodeContext(labelSecret, p.leaf.Room, p.leaf.Participant, purpose, p.key)
	message := slices.Concat(context, secret)
	defer clear(message)
	plaintext := slices.Concat(ed25519.Sign(hostKey, message), secret)
	defer clear(plaintext)
	return hpke.Seal(p.key, kdf, aead, context, plaintext)
}

// SealUnsigned is Seal for use outside a meeting. It does not authenticate the sender.
func (p *Proof) SealUnsigned(purpose string, secret []byte) ([]byte, error) {
	if len(secret) > MaxSecretBytes {
		return nil, fmt.Errorf("a secret for a connector has at most %d bytes", MaxSecretBytes)
	}
	return hpke.Seal(p.key, kdf, aead, encodeContext(labelUnsignedSecret, p.leaf.Room, p.leaf.Participant, purpose, p.key), secret)
}

// An Inbox opens the secrets for one connector in one meeting. Its key exists only in memory, so
// the key of the service account does not open recorded traffic. It is safe for concurrent use.
type Inbox struct {
	room, participant, host string
	key                     hpke.PrivateKey

	mu      sync.Mutex
	hostKey ed25519.PublicKey // nil before the first epoch
}

// NewInbox generates an encryption key. host is the participant ID of the admitting host.
func NewInbox(room, participant, host string) (*Inbox, error) {
	key, err := kem.GenerateKey()
	if err != nil {
		return nil, fmt.Errorf("generate the connector's encryption key: %w", err)
	}
	return &Inbox{room: room, participant: participant, host: host, key: key}, nil
}

// NoteEpoch must be called for each epoch, before the connector uses it; after an error it must not
// use the epoch. It pins the host's signature key. Otherwise the node could deliver a secret of its
// own in a group of its own, and then move the connector to the real group.
func (i *Inbox) NoteEpoch(members []mls.Member, byWelcome bool) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	found := false
	for _, member := range members {
		if credential, err := e2eeformat.ParseCredential(member.Credential); err != nil || credential.Participant != i.host {
			continue
		}
		if i.hostKey == nil && len(member.SignatureKey) == ed25519.PublicKeySize {
			i.hostKey = bytes.Clone(member.SignatureKey)
		}
		if found = bytes.Equal(i.hostKey, member.SignatureKey); !found {
			return errors.New("the connector's host has another signature key")
		}
	}
	if byWelcome && !found {
		return errors.New("the connector's host is not in the group that welcomed it")
	}
	return nil
}

// Open returns a secret that the admitting host sealed for this purpose.
func (i *Inbox) Open(purpose string, sealed []byte) ([]byte, error) {
	i.mu.Lock()
	hostKey := i.hostKey
	i.mu.Unlock()
	context := encodeContext(labelSecret, i.room, i.participant, purpose, i.key.PublicKey())
	plaintext, err := i.decrypt(context, sealed)
	if err != nil || hostKey == nil || len(plaintext) < ed25519.SignatureSize {
		return nil, ErrSecret
	}
	signature, secret := plaintext[:ed25519.SignatureSize], plaintext[ed25519.SignatureSize:]
	message := slices.Concat(context, secret)
	defer clear(message)
	if !ed25519.Verify(hostKey, message, signature) {
		return nil, ErrSecret
	}
	return secret, nil
}

// OpenUnsigned returns a secret from SealUnsigned. Anyone can have sent it, including the node.
func (i *Inbox) OpenUnsigned(purpose string, sealed []byte) ([]byte, error) {
	return i.decrypt(encodeContext(labelUnsignedSecret, i.room, i.participant, purpose, i.key.PublicKey()), sealed)
}

func (i *Inbox) decrypt(context, sealed []byte) ([]byte, error) {
	if len(sealed) > MaxSecretBytes+sealOverhead {
		return nil, ErrSecret
	}
	plaintext, err := hpke.Open(i.key, kdf, aead, context, sealed)
	if err != nil {
		return nil, ErrSecret
	}
	return plaintext, nil
}
