// Package channel implements the cryptography of the secure channel between a client and a KMS or
// identity service, through an untrusted relay (docs/reference/kms-protocol.md §3): frames, server
// identities, the handshake and message encryption.
//
// A client calls Trust.Verify and Open; a server calls Accept. The package does no I/O and reads no
// clock. It does not authenticate the client, which does so inside the channel by signing
// Session.Binding.
//
// Guarantees:
//   - A client establishes a session only with a server certified for its mail domain.
//   - Forward secrecy: stealing the static keys does not decrypt recorded traffic.
//   - With the hybrid suite, both hold against a quantum attacker, unless it forges certificates.
//   - Messages arrive once, in order and in their own direction, or not at all.
//   - Keys cannot be printed and are zeroized after use, except for private keys and key schedules
//     inside the standard library, which can only be released.
package channel

import (
	"cmp"
	"crypto/ecdh"
	"crypto/hpke"
	"errors"
	"fmt"
)

// Errors that callers match.
var (
	ErrMalformed = errors.New("channel: malformed frame")
	ErrUntrusted = errors.New("channel: the identity is not certified by a trusted CA")
	ErrDomain    = errors.New("channel: the identity belongs to another domain")
	ErrStale     = errors.New("channel: the identity is expired or not yet valid")
	ErrIdentity  = errors.New("channel: handshake addresses an unknown server identity")
	ErrSuite     = errors.New("channel: unsupported cipher suite")
	ErrHandshake = errors.New("channel: the handshake failed")
	ErrReplayed  = errors.New("channel: replayed frame")
	ErrMissing   = errors.New("channel: gap in the frame sequence")
	ErrSealed    = errors.New("channel: frame authentication failed")
	ErrSpent     = errors.New("channel: the session has ended")
)

// Version of the protocol.
const Version = 1

// Service is what speaks through the channel: one cannot stand in for another.
type Service string

// The services. The zero Service is ServiceKMS.
const (
	ServiceKMS      Service = "kms"
	ServiceIdentity Service = "identity" // the identity service (docs/reference/identity-api.md §1.1)
)

// label separates this protocol's uses of keys and hashes from all others', and those of one service from those of the other.
func (s Service) label() string { return "sotto " + string(cmp.Or(s, ServiceKMS)) + " 1 " }

// Suite is a set of algorithms. Both use HKDF-SHA256 and AES-256-GCM.
type Suite uint16

// The suites.
const (
	Hybrid Suite = 1 // MLKEM768-X25519 (0x647a): what every KMS has, and whoever can uses
	P256   Suite = 2 // DHKEM(P-256, HKDF-SHA256) (0x0010): for clients whose platform has no more
)

// Suites are all suites, the best first.
func Suites() []Suite { return []Suite{Hybrid, P256} }

// String returns the name that stands in audits.
func (s Suite) String() string {
	switch s {
	case Hybrid:
		return "MLKEM768X25519"
	case P256:
		return "P-256"
	}
	return fmt.Sprintf("suite %d", uint16(s))
}

// kem returns the suite's KEM, nil for a suite that is not known.
func (s Suite) kem() hpke.KEM {
	switch s {
	case Hybrid:
		return hpke.MLKEM768X25519()
	case P256:
		return hpke.DHKEM(ecdh.P256())
	}
	return nil
}
