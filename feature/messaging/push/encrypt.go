package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	saltBytes   = 16
	authBytes   = 16
	recordBytes = 4096
	// lastRecord is the padding delimiter of the final record (RFC 8188 §2).
	lastRecord = 2
)

// encrypt returns the body of a push message (RFC 8291): one aes128gcm record with the plaintext and
// padding zero bytes. The ephemeral key and the salt must be new for each message.
func encrypt(to subscription, ephemeral *ecdh.PrivateKey, salt, plaintext []byte, padding int) ([]byte, error) {
	userAgent, err := ecdh.P256().NewPublicKey(to.publicKey)
	if err != nil {
		return nil, err
	}
	shared, err := ephemeral.ECDH(userAgent)
	if err != nil {
		return nil, err
	}
	own := ephemeral.PublicKey().Bytes()
	secret, secretErr := hkdf.Key(sha256.New, shared, to.auth, "WebPush: info\x00"+string(to.publicKey)+string(own), 32)
	key, keyErr := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, nonceErr := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00", 12)
	block, err := aes.NewCipher(key)
	if err := errors.Join(secretErr, keyErr, nonceErr, err); err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	header := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordBytes), []byte{byte(len(own))}, own)
	return aead.Seal(header, nonce, slices.Concat(plaintext, []byte{lastRecord}, make([]byte, padding)), nil), nil
}
