// Package sframe implements SFrame (RFC 9605) with its five cipher suites.
//
// Derive the [Key] of a KID with [NewKey]. A receiver finds the KID with [ParseHeader].
//
// A Key has no mutable state and is safe for concurrent use. The caller must never encrypt twice
// with one counter under a key, and is responsible for replay protection; package frame does both.
package sframe

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
)

// Suite is a cipher suite (RFC 9605 §4.5).
type Suite uint16

// The cipher suites. The last number in a name is the length of the tag in bits.
const (
	AES128CTRHMACSHA256Tag80 Suite = 1
	AES128CTRHMACSHA256Tag64 Suite = 2
	AES128CTRHMACSHA256Tag32 Suite = 3
	AES128GCMSHA256Tag128    Suite = 4
	AES256GCMSHA512Tag128    Suite = 5
)

const nonceLen = 12

var (
	// ErrHeader means that the header is truncated.
	ErrHeader = errors.New("sframe: truncated header")
	// ErrAuthentication means that a ciphertext or its metadata was altered, or is of another key.
	ErrAuthentication = errors.New("sframe: authentication failed")
)

type suiteParams struct {
	hash   func() hash.Hash
	keyLen int
	tagLen int // of the suites with AES-CTR and HMAC; 0 for AES-GCM
}

var suites = map[Suite]suiteParams{
	AES128CTRHMACSHA256Tag80: {sha256.New, 48, 10},
	AES128CTRHMACSHA256Tag64: {sha256.New, 48, 8},
	AES128CTRHMACSHA256Tag32: {sha256.New, 48, 4},
	AES128GCMSHA256Tag128:    {sha256.New, 16, 0},
	AES256GCMSHA512Tag128:    {sha512.New, 32, 0},
}

// aead is the part of cipher.AEAD that a Key uses.
type aead interface {
	Seal(dst, nonce, plaintext, aad []byte) []byte
	Open(dst, nonce, ciphertext, aad []byte) ([]byte, error)
}

// Key holds the key and salt of one KID.
type Key struct {
	kid  uint64
	aead aead
	salt []byte
}

// NewKey derives the key and salt of a KID (RFC 9605 §4.4.2). It does not retain baseKey.
func NewKey(suite Suite, kid uint64, baseKey []byte) (*Key, error) {
	params, ok := suites[suite]
	if !ok {
		return nil, fmt.Errorf("sframe: unknown cipher suite %d", suite)
	}
	if len(baseKey) == 0 {
		return nil, errors.New("sframe: empty base key")
	}
	context := string(binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint64(nil, kid), uint16(suite)))
	key, keyErr := hkdf.Key(params.hash, baseKey, nil, "SFrame 1.0 Secret key "+context, params.keyLen)
	defer clear(key)
	salt, saltErr := hkdf.Key(params.hash, baseKey, nil, "SFrame 1.0 Secret salt "+context, nonceLen)
	if err := errors.Join(keyErr, saltErr); err != nil {
		return nil, fmt.Errorf("sframe: derive key: %w", err)
	}
	a, err := newAEAD(params, key)
	if err != nil {
		return nil, fmt.Errorf("sframe: create cipher: %w", err)
	}
	return &Key{kid: kid, aead: a, salt: salt}, nil
}

// Encrypt appends the header, ciphertext and tag to dst (RFC 9605 §4.4.3). The metadata is
// authenticated but not included. dst must not overlap plaintext.
func (k *Key) Encrypt(dst []byte, counter uint64, metadata, plaintext []byte) []byte {
	aad := Header{KID: k.kid, Counter: counter}.Append(make([]byte, 0, maxHeaderLen+len(metadata)))
	dst = append(dst, aad...)
	return k.aead.Seal(dst, k.buildNonce(counter), plaintext, append(aad, metadata...))
}

// Decrypt appends the plaintext of an SFrame ciphertext to dst (RFC 9605 §4.4.4). dst must not
// overlap ciphertext.
func (k *Key) Decrypt(dst, metadata, ciphertext []byte) ([]byte, error) {
	h, n, err := ParseHeader(ciphertext)
	if err != nil {
		return nil, err
	}
	dst, err = k.aead.Open(dst, k.buildNonce(h.Counter), ciphertext[n:], append(ciphertext[:n:n], metadata...))
	if err != nil {
		return nil, ErrAuthentication
	}
	return dst, nil
}

// Format prints the KID only, so that no key material reaches a log.
func (k Key) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "sframe.Key(%#x)", k.kid) }

func (k *Key) buildNonce(counter uint64) []byte {
	nonce := append(make([]byte, 0, nonceLen), k.salt...)
	binary.BigEndian.PutUint64(nonce[4:], binary.BigEndian.Uint64(nonce[4:])^counter)
	return nonce
}

func newAEAD(params suiteParams, key []byte) (aead, error) {
	if params.tagLen > 0 {
		return newCTRHMAC(key, params.tagLen)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
