package sframe

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
)

// ctrHMAC is the AEAD made of AES-128-CTR and HMAC-SHA-256 (RFC 9605 §4.5.1).
type ctrHMAC struct {
	block   cipher.Block
	authKey []byte
	tagLen  int
}

func newCTRHMAC(key []byte, tagLen int) (aead, error) {
	const encryptionKeyLen = 16
	block, err := aes.NewCipher(key[:encryptionKeyLen])
	if err != nil {
		return nil, err
	}
	return &ctrHMAC{block: block, authKey: bytes.Clone(key[encryptionKeyLen:]), tagLen: tagLen}, nil
}

func (c *ctrHMAC) Seal(dst, nonce, plaintext, aad []byte) []byte {
	out := c.appendXOR(dst, nonce, plaintext)
	return append(out, c.computeTag(nonce, aad, out[len(dst):])...)
}

func (c *ctrHMAC) Open(dst, nonce, ciphertext, aad []byte) ([]byte, error) {
	n := len(ciphertext) - c.tagLen
	if n < 0 || !hmac.Equal(ciphertext[n:], c.computeTag(nonce, aad, ciphertext[:n])) {
		return nil, ErrAuthentication
	}
	return c.appendXOR(dst, nonce, ciphertext[:n]), nil
}

func (c *ctrHMAC) appendXOR(dst, nonce, src []byte) []byte {
	var iv [aes.BlockSize]byte
	copy(iv[:], nonce)
	out := append(dst, src...)
	cipher.NewCTR(c.block, iv[:]).XORKeyStream(out[len(dst):], out[len(dst):])
	return out
}

func (c *ctrHMAC) computeTag(nonce, aad, ciphertext []byte) []byte {
	var lengths []byte
	for _, n := range []int{len(aad), len(ciphertext), c.tagLen} {
		lengths = binary.BigEndian.AppendUint64(lengths, uint64(n))
	}
	mac := hmac.New(sha256.New, c.authKey)
	for _, part := range [][]byte{lengths, nonce, aad, ciphertext} {
		mac.Write(part)
	}
	return mac.Sum(nil)[:c.tagLen]
}
