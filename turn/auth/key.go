package auth

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// Algorithm is how a password becomes a key (RFC 8489 §18.5).
type Algorithm uint16

// The algorithms.
const (
	MD5    Algorithm = 1
	SHA256 Algorithm = 2
)

// Key is the key of a long-term credential (RFC 8489 §9.2.2). It cannot be printed or marshalled: the bytes sit behind a pointer.
type Key struct {
	redact.Guard
	secret *secret
}

type secret struct{ b []byte }

// NewKey makes the key of a user's password.
func NewKey(user, realm, password string, a Algorithm) Key {
	text := []byte(user + ":" + realm + ":" + password)
	if a == SHA256 {
		sum := sha256.Sum256(text)
		return Key{secret: &secret{sum[:]}}
	}
	sum := md5.Sum(text)
	return Key{secret: &secret{sum[:]}}
}

// IsZero says whether there is no key at all.
func (k Key) IsZero() bool { return k.secret == nil }

// Integrity is which attribute proves that the bearer of a key wrote a message.
type Integrity uint8

// The attributes: MESSAGE-INTEGRITY and MESSAGE-INTEGRITY-SHA256 (RFC 8489 §14.5, §14.6).
const (
	SHA1Integrity Integrity = iota
	SHA256Integrity
)

func (i Integrity) describe() (attr stun.AttrType, size int) {
	if i == SHA256Integrity {
		return stun.AttrMessageIntegritySHA256, sha256.Size
	}
	return stun.AttrMessageIntegrity, sha1.Size
}

// blockSize is that of SHA-1 and SHA-256. No key is longer.
const blockSize = 64

// sum computes the HMAC (RFC 2104) over a message that an integrity attribute of size bytes is to follow.
// A key serves only one request and its response, for which crypto/hmac would allocate twelve objects.
func (k Key) sum(message []byte, i Integrity, size int) [sha256.Size]byte {
	var buffer [blockSize + 448]byte
	text := append(k.appendPadded(buffer[:0], 0x36), message...)
	binary.BigEndian.PutUint16(text[blockSize+2:], uint16(len(message)-stun.HeaderLen+4+size))
	inner, n := i.digest(text)
	outer, _ := i.digest(append(k.appendPadded(buffer[:0], 0x5c), inner[:n]...))
	return outer
}

func (k Key) appendPadded(b []byte, pad byte) []byte {
	var block [blockSize]byte
	copy(block[:], k.secret.b)
	for i := range block {
		block[i] ^= pad
	}
	return append(b, block[:]...)
}

// digest returns a hash in the first n bytes of sum.
func (i Integrity) digest(text []byte) (sum [sha256.Size]byte, n int) {
	if i == SHA256Integrity {
		return sha256.Sum256(text), sha256.Size
	}
	short := sha1.Sum(text)
	n = copy(sum[:], short[:])
	return sum, n
}

// Seal appends the integrity attribute to a message and makes its length right.
func (k Key) Seal(message []byte, i Integrity) []byte {
	attr, size := i.describe()
	sum := k.sum(message, i, size)
	message = binary.BigEndian.AppendUint16(message, uint16(attr))
	message = binary.BigEndian.AppendUint16(message, uint16(size))
	message = append(message, sum[:size]...)
	binary.BigEndian.PutUint16(message[2:], uint16(len(message)-stun.HeaderLen))
	return message
}

// Opens says whether the integrity attribute of the message, which m is a view of, was made with this key. When both attributes are
// there the stronger one counts (RFC 8489 §9.2.4).
func (k Key) Opens(m *stun.Message, raw []byte) (Integrity, bool) {
	if k.IsZero() {
		return SHA1Integrity, false
	}
	for _, i := range []Integrity{SHA256Integrity, SHA1Integrity} {
		attr, _ := i.describe()
		got, ok := m.Attr(attr)
		if !ok {
			continue
		}
		at := offset(raw, attr)
		if at < 0 {
			return i, false
		}
		// RFC 8489 §14.6: the longer hash may be cut to a multiple of four, 16 bytes at least, which internal/net/stun has checked.
		sum := k.sum(raw[:at], i, len(got))
		return i, hmac.Equal(sum[:len(got)], got)
	}
	return SHA1Integrity, false
}

// offset returns where the first attribute of that type begins in a message that has been parsed; -1 without one.
func offset(raw []byte, t stun.AttrType) int {
	for at := stun.HeaderLen; at+4 <= len(raw); {
		if stun.AttrType(binary.BigEndian.Uint16(raw[at:])) == t {
			return at
		}
		at += 4 + (int(binary.BigEndian.Uint16(raw[at+2:]))+3)&^3
	}
	return -1
}
