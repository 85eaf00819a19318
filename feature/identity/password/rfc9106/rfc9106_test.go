// Package rfc9106 runs the test vector of RFC 9106 §5.3. The vector uses a secret and associated
// data, which golang.org/x/crypto/argon2 accepts only internally, so the test links to its
// unexported function.
package rfc9106

import (
	"bytes"
	"encoding/hex"
	"testing"
	_ "unsafe" // for go:linkname

	_ "golang.org/x/crypto/argon2"
)

//go:linkname deriveKey golang.org/x/crypto/argon2.deriveKey
func deriveKey(mode int, password, salt, secret, data []byte, time, memory uint32, threads uint8, keyLen uint32) []byte

// Row I5.
func TestVector(t *testing.T) {
	const argon2id = 2
	got := deriveKey(argon2id, bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 16), bytes.Repeat([]byte{3}, 8), bytes.Repeat([]byte{4}, 12), 3, 32, 4, 32)
	if want := "0d640df58d78766c08c037a34a8b53c9d01ef0452d75b65eb52520e96b01e659"; hex.EncodeToString(got) != want {
		t.Errorf("%x, want %s", got, want)
	}
}
