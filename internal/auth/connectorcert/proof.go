package connectorcert

import (
	"crypto/ed25519"
	"crypto/hpke"
	"encoding/base64"
	"fmt"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

const labelLeaf = "sotto connector 1 leaf\x00"

// A Holder is a certificate with the private key of its service account.
type Holder struct {
	*Certificate
	PrivateKey ed25519.PrivateKey
}

// Prove returns the field `certificate` of the credential of a leaf. Outside a meeting, leafKey is
// nil.
func (h *Holder) Prove(inbox *Inbox, leafKey []byte) string {
	public := inbox.key.PublicKey().Bytes()
	signature := ed25519.Sign(h.PrivateKey, Leaf{Room: inbox.room, Participant: inbox.participant, Key: leafKey}.encodeMessage(public))
	return base64.RawURLEncoding.EncodeToString(append(appendVectors(nil, h.encoded, public), signature...))
}

// A Leaf is what a proof must be for.
type Leaf struct {
	Type              string // the kind in the credential
	Room, Participant string
	Key               []byte // the leaf's signature key
}

func (l Leaf) encodeMessage(encryptionKey []byte) []byte {
	return appendVectors([]byte(labelLeaf), []byte(l.Room), []byte(l.Participant), l.Key, encryptionKey)
}

// A Proof shows that the holder of a certificate owns a leaf and an encryption key.
type Proof struct {
	Certificate *Certificate
	leaf        Leaf
	key         hpke.PublicKey
}

// CheckProof makes the checks that need no trust roots. The caller must then verify the
// certificate. Every error wraps ErrInvalid.
func CheckProof(text string, leaf Leaf) (*Proof, error) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	r := plain.Read(data)
	encoded, public, signature := takeVector(&r), takeVector(&r), r.Take(ed25519.SignatureSize)
	// The decoder skips line breaks and spare bits, and browsers skip other characters.
	if err != nil || r.End() != nil || base64.RawURLEncoding.EncodeToString(data) != text {
		return nil, fmt.Errorf("%w: malformed proof", ErrInvalid)
	}
	p := &Proof{leaf: leaf}
	if p.Certificate, err = Parse(encoded); err != nil {
		return nil, err
	}
	p.key, err = kem.NewPublicKey(public)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: malformed encryption key", ErrInvalid)
	case p.Certificate.Type != leaf.Type || !IsType(leaf.Type):
		return nil, fmt.Errorf("%w: issued for another type of connector", ErrInvalid)
	case !ed25519.Verify(p.Certificate.Key, leaf.encodeMessage(public), signature):
		return nil, fmt.Errorf("%w: not signed for this room, participant and leaf", ErrInvalid)
	}
	return p, nil
}
