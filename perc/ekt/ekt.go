// Package ekt implements the tags of Encrypted Key Transport (RFC 8870 §4), in which an SRTP sender
// announces its master key, encrypted under a key that the whole conference shares.
//
// A sender ends every packet with [Key.AppendFull] or [AppendShort]. Receivers and Media
// Distributors find the tag with [Split]; receivers decrypt a full tag with [Key.Open]. The ciphers
// are AESKW128 and AESKW256 (RFC 5649).
//
// The package keeps no state per stream, and does not implement the DTLS messages of RFC 8870 §5.
// Split does not allocate.
package ekt

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"

	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// ErrAuth reports a tag that was not made with the key, was modified, or has a malformed plaintext.
var ErrAuth = errors.New("ekt: authentication failed")

var (
	errKeySize       = errors.New("ekt: the EKT key must have 16 or 32 bytes")
	errMasterKeySize = errors.New("ekt: the SRTP master key must have 1 to 242 bytes")
)

// Message types (RFC 8870 §4.1). All other types are extensions, which carry their length.
const (
	typeShort = 0
	typeFull  = 2
)

const (
	lengthAndTypeLen = 3
	fullTrailerLen   = 4 + lengthAndTypeLen // with SPI and epoch
	ssrcAndROCLen    = 8
	maxMasterKeyLen  = 242
)

// Tag is a parsed EKTField (RFC 8870 §4.1). It aliases the packet.
type Tag struct {
	// Full reports whether the tag announces a key. Otherwise it is a short tag or an extension,
	// and the other fields are zero.
	Full bool
	// SPI identifies the EKT key.
	SPI uint16
	// Epoch counts the earlier master keys of this SSRC under this EKT key. It is not authenticated.
	Epoch uint16

	ciphertext []byte
}

// Split returns the bytes that precede the tag at the end of b, and the tag. It reports false if b
// does not end in a well-formed tag.
func Split(b []byte) (rest []byte, tag Tag, ok bool) {
	n := len(b)
	if n > 0 && b[n-1] == typeShort {
		return b[:n-1], Tag{}, true
	}
	if n < lengthAndTypeLen {
		return nil, Tag{}, false
	}
	length := int(binary.BigEndian.Uint16(b[n-lengthAndTypeLen:]))
	if length <= lengthAndTypeLen || length > n {
		return nil, Tag{}, false
	}
	if b[n-1] == typeFull {
		if length <= fullTrailerLen {
			return nil, Tag{}, false
		}
		trailer := b[n-fullTrailerLen:]
		tag = Tag{
			Full: true, SPI: binary.BigEndian.Uint16(trailer), Epoch: binary.BigEndian.Uint16(trailer[2:]),
			ciphertext: b[n-length : n-fullTrailerLen],
		}
	}
	return b[:n-length], tag, true
}

// AppendShort appends a ShortEKTField to dst.
func AppendShort(dst []byte) []byte { return append(dst, typeShort) }

// Plaintext is the content of a full tag (RFC 8870 §4.1).
type Plaintext struct {
	// MasterKey is the sender's SRTP master key; with RFC 8723, its inner half.
	MasterKey []byte
	SSRC      uint32
	// ROC is the rollover counter of the packet that carries the tag.
	ROC uint32
}

// Key is an EKT key with its SPI. It cannot be printed or marshalled, and is safe for concurrent use.
type Key struct {
	guard
	spi   uint16
	block cipher.Block
}

type guard = redact.Guard

// NewKey returns the Key for a secret of 16 bytes (AESKW128) or 32 bytes (AESKW256).
func NewKey(spi uint16, secret []byte) (*Key, error) {
	if len(secret) != 16 && len(secret) != 32 {
		return nil, errKeySize
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	return &Key{spi: spi, block: block}, nil
}

// SPI returns the key's security parameter index.
func (k *Key) SPI() uint16 { return k.spi }

// AppendFull appends a FullEKTField to dst: 47 bytes for a master key of 16 bytes, 63 for one of 32.
// Equal arguments give equal tags, so a sender may cache the result.
func (k *Key) AppendFull(dst []byte, epoch uint16, p Plaintext) ([]byte, error) {
	if len(p.MasterKey) == 0 || len(p.MasterKey) > maxMasterKeyLen {
		return nil, errMasterKeySize
	}
	plain := make([]byte, 0, 1+len(p.MasterKey)+ssrcAndROCLen)
	plain = append(append(plain, byte(len(p.MasterKey))), p.MasterKey...)
	plain = binary.BigEndian.AppendUint32(plain, p.SSRC)
	plain = binary.BigEndian.AppendUint32(plain, p.ROC)
	defer clear(plain)

	ciphertext := wrapKey(k.block, plain)
	dst = append(dst, ciphertext...)
	dst = binary.BigEndian.AppendUint16(dst, k.spi)
	dst = binary.BigEndian.AppendUint16(dst, epoch)
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(ciphertext)+fullTrailerLen))
	return append(dst, typeFull), nil
}

// Open decrypts a full tag. The caller must check that the SSRC is that of the packet
// (RFC 8870 §4.3.2), and should erase the master key after use.
func (k *Key) Open(tag Tag) (Plaintext, error) {
	if tag.SPI != k.spi {
		return Plaintext{}, ErrAuth
	}
	plain, ok := unwrapKey(k.block, tag.ciphertext)
	if !ok || plain[0] == 0 || len(plain) != 1+int(plain[0])+ssrcAndROCLen {
		clear(plain)
		return Plaintext{}, ErrAuth
	}
	end := len(plain) - ssrcAndROCLen
	return Plaintext{
		MasterKey: plain[1:end:end], SSRC: binary.BigEndian.Uint32(plain[end:]), ROC: binary.BigEndian.Uint32(plain[end+4:]),
	}, nil
}
