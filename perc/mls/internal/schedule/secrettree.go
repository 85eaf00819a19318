package schedule

import (
	"errors"
	"math"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
)

// window is how many generations a ratchet skips at once, and how long it keeps a skipped key.
const window = 256

// A SecretTree derives the keys of PrivateMessages on demand and deletes each consumed secret
// (RFC 9420 §9.2).
type SecretTree struct {
	root     tree.Index
	secrets  map[tree.Index][]byte
	ratchets map[ratchetID]*Ratchet
}

type ratchetID struct {
	leaf      uint32
	handshake bool
}

// NewSecretTree takes ownership of the encryption secret.
func NewSecretTree(encryptionSecret []byte, leaves uint32) *SecretTree {
	root := tree.Root(leaves)
	return &SecretTree{root, map[tree.Index][]byte{root: encryptionSecret}, map[ratchetID]*Ratchet{}}
}

// Ratchet returns the handshake or application ratchet of a leaf.
func (t *SecretTree) Ratchet(leaf uint32, handshake bool) (*Ratchet, error) {
	if !t.root.Covers(leaf) {
		return nil, errors.New("mls: sender is outside the tree")
	}
	if t.ratchets[ratchetID{leaf, handshake}] == nil {
		secret := t.takeSecret(tree.LeafIndex(leaf))
		defer clear(secret)
		t.ratchets[ratchetID{leaf, true}] = newRatchet(secret, "handshake")
		t.ratchets[ratchetID{leaf, false}] = newRatchet(secret, "application")
	}
	return t.ratchets[ratchetID{leaf, handshake}], nil
}

// Erase zeroizes the secrets. The tree must not be used afterwards.
func (t *SecretTree) Erase() {
	for _, secret := range t.secrets {
		clear(secret)
	}
	for _, r := range t.ratchets {
		clear(r.secret)
		for generation := range r.keys {
			r.Delete(generation)
		}
	}
}

func (t *SecretTree) takeSecret(x tree.Index) []byte {
	if t.secrets[x] == nil {
		parent := x.Parent()
		secret := t.takeSecret(parent)
		defer clear(secret)
		t.secrets[parent.Left()] = ciphersuite.ExpandWithLabel(secret, "tree", []byte("left"), ciphersuite.HashSize)
		t.secrets[parent.Right()] = ciphersuite.ExpandWithLabel(secret, "tree", []byte("right"), ciphersuite.HashSize)
	}
	defer delete(t.secrets, x)
	return t.secrets[x]
}

// A Ratchet yields one sender's keys (RFC 9420 §9.1).
type Ratchet struct {
	secret []byte
	next   uint32 // the generation of secret
	keys   map[uint32]*ciphersuite.AEADKey
}

func newRatchet(leafSecret []byte, label string) *Ratchet {
	return &Ratchet{secret: ciphersuite.DeriveSecret(leafSecret, label), keys: map[uint32]*ciphersuite.AEADKey{}}
}

// Next returns the first generation whose key is not derived yet.
func (r *Ratchet) Next() uint32 { return r.next }

// Key returns a copy of the key of a generation.
func (r *Ratchet) Key(generation uint32) (ciphersuite.AEADKey, error) {
	if generation == math.MaxUint32 || generation >= r.next && generation-r.next >= window {
		return ciphersuite.AEADKey{}, errors.New("mls: generation is too far ahead")
	}
	for ; r.next <= generation; r.next++ {
		r.keys[r.next] = ciphersuite.DeriveAEADKey(r.secret, codec.Marshal(codec.Number(r.next)))
		secret := ciphersuite.DeriveTreeSecret(r.secret, "secret", r.next, ciphersuite.HashSize)
		clear(r.secret)
		r.secret = secret
		r.Delete(r.next - window)
	}
	if r.keys[generation] == nil {
		return ciphersuite.AEADKey{}, errors.New("mls: generation is consumed or too old")
	}
	return *r.keys[generation], nil
}

// Delete zeroizes the key of a generation.
func (r *Ratchet) Delete(generation uint32) {
	if key := r.keys[generation]; key != nil {
		key.Erase()
		delete(r.keys, generation)
	}
}

// SenderDataKey implements RFC 9420 §6.3.2.
func SenderDataKey(senderDataSecret, ciphertext []byte) *ciphersuite.AEADKey {
	return ciphersuite.DeriveAEADKey(senderDataSecret, ciphertext[:min(len(ciphertext), ciphersuite.HashSize)])
}
