// Package ciphersuite implements the labeled operations of RFC 9420 §5 for cipher suites 1 and 2,
// which share SHA-256 and AES-128-GCM.
//
// Private keys are byte slices so that their owner can zeroize them. The copies that the standard
// library makes during an operation are left to the garbage collector.
package ciphersuite

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/hpke"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/system/memo"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
)

// Sizes in bytes.
const (
	HashSize      = sha256.Size
	KeySize       = 16
	NonceSize     = 12
	MaxExpandSize = 255 * HashSize
)

const labelPrefix = "MLS 1.0 "

var errSignatureKey = errors.New("mls: invalid signature key")

// ID identifies a cipher suite. Its methods require a supported one.
type ID uint16

// The supported cipher suites (RFC 9420 §17.1).
const (
	X25519 ID = 1
	P256   ID = 2
)

// Check returns an error unless the suite is supported.
func (s ID) Check() error {
	if s != X25519 && s != P256 {
		return fmt.Errorf("mls: unsupported cipher suite %d", s)
	}
	return nil
}

// Hash returns the digest of data.
func Hash(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

// RefHash implements RFC 9420 §5.2. The label includes its prefix.
func RefHash(label string, value []byte) []byte {
	return Hash(codec.Marshal(codec.Opaque([]byte(label)), codec.Opaque(value)))
}

// MAC returns the HMAC of data.
func MAC(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}

// Extract is KDF.Extract.
func Extract(salt, ikm []byte) []byte { return MAC(salt, ikm) }

// ExpandWithLabel implements RFC 9420 §8. It panics if length exceeds MaxExpandSize.
func ExpandWithLabel(secret []byte, label string, context []byte, length int) []byte {
	info := codec.Marshal(codec.Number(uint16(length)), codec.Raw(labeled(label, context)))
	out, err := hkdf.Expand(sha256.New, secret, string(info), length)
	if err != nil {
		panic(err)
	}
	return out
}

// DeriveSecret implements RFC 9420 §8.
func DeriveSecret(secret []byte, label string) []byte {
	return ExpandWithLabel(secret, label, nil, HashSize)
}

// DeriveTreeSecret implements RFC 9420 §9.1.
func DeriveTreeSecret(secret []byte, label string, generation uint32, length int) []byte {
	return ExpandWithLabel(secret, label, codec.Marshal(codec.Number(generation)), length)
}

// RandomSecret returns HashSize random bytes.
func RandomSecret() []byte {
	secret := make([]byte, HashSize)
	rand.Read(secret)
	return secret
}

// An AEADKey is the key and nonce for one message.
type AEADKey struct {
	Key   [KeySize]byte
	Nonce [NonceSize]byte
}

// DeriveAEADKey expands a secret with the labels "key" and "nonce".
func DeriveAEADKey(secret, context []byte) *AEADKey {
	key := ExpandWithLabel(secret, "key", context, KeySize)
	defer clear(key)
	return &AEADKey{[KeySize]byte(key), [NonceSize]byte(ExpandWithLabel(secret, "nonce", context, NonceSize))}
}

// Seal encrypts plaintext.
func (k *AEADKey) Seal(aad, plaintext []byte) []byte {
	return k.newGCM().Seal(nil, k.Nonce[:], plaintext, aad)
}

// Open decrypts ciphertext.
func (k *AEADKey) Open(aad, ciphertext []byte) ([]byte, error) {
	return k.newGCM().Open(nil, k.Nonce[:], ciphertext, aad)
}

// Erase zeroizes the key.
func (k *AEADKey) Erase() { *k = AEADKey{} }

func (k *AEADKey) newGCM() cipher.AEAD {
	block, err := aes.NewCipher(k.Key[:])
	if err != nil {
		panic(err)
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		panic(err)
	}
	return gcm
}

// A KeyPair is a serialized HPKE or signature key pair.
type KeyPair struct{ Private, Public []byte }

// DeriveKeyPair is KEM.DeriveKeyPair.
func (s ID) DeriveKeyPair(ikm []byte) (KeyPair, error) {
	key, err := s.kem().DeriveKeyPair(ikm)
	if err != nil {
		return KeyPair{}, err
	}
	private, err := key.Bytes()
	return KeyPair{private, key.PublicKey().Bytes()}, err
}

// GenerateKeyPair returns a random HPKE key pair.
func (s ID) GenerateKeyPair() (KeyPair, error) {
	ikm := RandomSecret()
	defer clear(ikm)
	return s.DeriveKeyPair(ikm)
}

// CheckPublicKey checks the encoding of an HPKE public key.
func (s ID) CheckPublicKey(public []byte) error {
	if _, err := s.kem().NewPublicKey(public); err != nil {
		return fmt.Errorf("mls: invalid HPKE public key: %w", err)
	}
	return nil
}

// A Ciphertext is an HPKECiphertext (RFC 9420 §7.6).
type Ciphertext struct{ KEMOutput, Data []byte }

// Code implements codec.Value.
func (t *Ciphertext) Code(c *codec.Coder) {
	c.Bytes(&t.KEMOutput)
	c.Bytes(&t.Data)
}

// EncryptWithLabel implements RFC 9420 §5.1.3.
func (s ID) EncryptWithLabel(public []byte, label string, context, plaintext []byte) (Ciphertext, error) {
	key, err := s.kem().NewPublicKey(public)
	if err != nil {
		return Ciphertext{}, fmt.Errorf("mls: encrypt %s: %w", label, err)
	}
	output, sender, err := hpke.NewSender(key, hpke.HKDFSHA256(), hpke.AES128GCM(), labeled(label, context))
	if err != nil {
		return Ciphertext{}, fmt.Errorf("mls: encrypt %s: %w", label, err)
	}
	data, err := sender.Seal(nil, plaintext)
	return Ciphertext{output, data}, err
}

// DecryptWithLabel implements RFC 9420 §5.1.3.
func (s ID) DecryptWithLabel(private []byte, label string, context []byte, t Ciphertext) (plaintext []byte, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("mls: decrypt %s: %w", label, err)
		}
	}()
	key, err := s.kem().NewPrivateKey(private)
	if err != nil {
		return nil, err
	}
	recipient, err := hpke.NewRecipient(t.KEMOutput, key, hpke.HKDFSHA256(), hpke.AES128GCM(), labeled(label, context))
	if err != nil {
		return nil, err
	}
	return recipient.Open(nil, t.Data)
}

// NewSignatureKey returns the key pair for a copy of a private key, or a random one for nil.
func (s ID) NewSignatureKey(private []byte) (KeyPair, error) {
	if s == P256 { // ECDSA and HPKE serialize P-256 keys alike
		if private == nil {
			return s.GenerateKeyPair()
		}
		key, err := s.kem().NewPrivateKey(private)
		if err != nil {
			return KeyPair{}, errSignatureKey
		}
		return KeyPair{bytes.Clone(private), key.PublicKey().Bytes()}, nil
	}
	seed := bytes.Clone(private)
	if seed == nil {
		seed = RandomSecret()
	}
	if len(seed) != ed25519.SeedSize {
		return KeyPair{}, errSignatureKey
	}
	key := ed25519.NewKeyFromSeed(seed)
	defer clear(key)
	return KeyPair{seed, key.Public().(ed25519.PublicKey)}, nil
}

// SignWithLabel implements RFC 9420 §5.1.2.
func (s ID) SignWithLabel(private []byte, label string, content []byte) ([]byte, error) {
	if s == P256 {
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), private)
		if err != nil {
			return nil, fmt.Errorf("mls: sign %s: %w", label, err)
		}
		return ecdsa.SignASN1(rand.Reader, key, Hash(labeled(label, content)))
	}
	if len(private) != ed25519.SeedSize {
		return nil, errSignatureKey
	}
	key := ed25519.NewKeyFromSeed(private)
	defer clear(key)
	return ed25519.Sign(key, labeled(label, content)), nil
}

var validSignatures = memo.Table[struct{}]{Size: 4096}

// VerifyWithLabel implements RFC 9420 §5.1.2.
func (s ID) VerifyWithLabel(public []byte, label string, content, signature []byte) error {
	_, err := validSignatures.Compute(func() (struct{}, error) {
		return struct{}{}, s.verifySignature(public, label, content, signature)
	}, []byte{byte(s)}, public, []byte(label), content, signature)
	return err
}

func (s ID) verifySignature(public []byte, label string, content, signature []byte) error {
	var valid bool
	if s == P256 {
		key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), public)
		valid = err == nil && ecdsa.VerifyASN1(key, Hash(labeled(label, content)), signature)
	} else {
		valid = len(public) == ed25519.PublicKeySize && ed25519.Verify(public, labeled(label, content), signature)
	}
	if !valid {
		return fmt.Errorf("mls: invalid signature of %s", label)
	}
	return nil
}

func (s ID) kem() hpke.KEM {
	if s == P256 {
		return hpke.DHKEM(ecdh.P256())
	}
	return hpke.DHKEM(ecdh.X25519())
}

func labeled(label string, content []byte) []byte {
	return codec.Marshal(codec.Opaque([]byte(labelPrefix+label)), codec.Opaque(content))
}
