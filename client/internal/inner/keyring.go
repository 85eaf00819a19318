// Package inner implements the end-to-end layer of a PERC endpoint (RFC 8871): the inner transform
// of RFC 8723, keyed through the EKT tags of RFC 8870. See docs/reference/perc.md.
//
// Feed the Key Distributor's keys to a [KeyRing], create one [Sender] per published SSRC, and pass
// received packets to [KeyRing.Unprotect]. The outer layer is the caller's DTLS-SRTP session.
//
// Guarantees:
//   - Each SSRC gets a new random inner key for each EKT key.
//   - Nothing is encrypted under an EKT key that was replaced more than 250 ms ago, or that the Key
//     Distributor has not confirmed for 30 s.
//   - No packet is accepted twice.
package inner

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/perc/ekt"
	"github.com/sotto-edge/sotto/perc/srtp"
)

const (
	// keyTTL is how long an EKT key may be used for sending after its last confirmation (ekt_ttl in
	// RFC 8870 §5.2.2). The node relays the KMS channel, and could otherwise hold back a revocation.
	keyTTL = 30 * time.Second
	// oldKeyLifetime is how long packets under a replaced EKT key are accepted.
	oldKeyLifetime = 10 * time.Second

	profile         = srtp.AEADAES128GCM
	derivationLabel = "sotto perc 1 ekt"
	ektKeyLen       = 32
	saltLen         = 12
)

// parameterSet is an EKT parameter set (RFC 8870 §4.2) with the inner keys announced under it.
type parameterSet struct {
	key         *ekt.Key
	salt        []byte
	generation  int // counts the installed sets
	installedAt time.Time
	received    map[uint32]*receiveKey // by SSRC; guarded by the KeyRing's lock
}

// innerKeys combines a master key with the conference's salt.
func (s *parameterSet) innerKeys(masterKey []byte) (srtp.Keys, error) {
	return srtp.NewKeys(profile, masterKey, s.salt)
}

func (s *parameterSet) erase() {
	for _, k := range s.received {
		k.receiver.Zero()
		clear(k.masterKey)
	}
}

// KeyRing holds a meeting's EKT keys and the state of received streams. It is safe for concurrent use.
type KeyRing struct {
	unknownSPI chan struct{}

	mu          sync.Mutex
	sets        []*parameterSet // oldest first
	installed   int
	confirmedAt time.Time
	sources     map[uint32]*source // by SSRC
}

// NewKeyRing returns a KeyRing without keys.
func NewKeyRing() *KeyRing {
	return &KeyRing{unknownSPI: make(chan struct{}, 1), sources: map[uint32]*source{}}
}

// Install derives an EKT parameter set from a KMS key and makes it the current one.
func (r *KeyRing) Install(secret []byte, now time.Time) error {
	if len(secret) < ektKeyLen {
		return errors.New("perc: the KMS key has no key material")
	}
	derived, err := hkdf.Key(sha256.New, secret, nil, derivationLabel, ektKeyLen+saltLen+2)
	if err != nil {
		return err
	}
	defer clear(derived[:ektKeyLen])
	key, err := ekt.NewKey(binary.BigEndian.Uint16(derived[ektKeyLen+saltLen:]), derived[:ektKeyLen])
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.installed++
	r.sets = append(r.sets, &parameterSet{
		key: key, salt: derived[ektKeyLen:][:saltLen], generation: r.installed, installedAt: now, received: map[uint32]*receiveKey{},
	})
	return nil
}

// Confirm records that the Key Distributor named the current key at the given time.
func (r *KeyRing) Confirm(at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.confirmedAt = at
	r.expireSets(at)
}

// UnknownSPI signals that a sender uses an EKT key that is not installed. Signals are coalesced.
func (r *KeyRing) UnknownSPI() <-chan struct{} { return r.unknownSPI }

// Erase discards all keys. Nothing can be sent or received afterwards.
func (r *KeyRing) Erase() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sets {
		s.erase()
	}
	r.sets = nil
}

// sendingSet returns the current parameter set, or nil if it may not be used for sending.
func (r *KeyRing) sendingSet(now time.Time) *parameterSet {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.sets) == 0 || now.Sub(r.confirmedAt) > keyTTL {
		return nil
	}
	return r.sets[len(r.sets)-1]
}

func (r *KeyRing) expireSets(now time.Time) {
	for len(r.sets) > 1 && now.Sub(r.sets[1].installedAt) > oldKeyLifetime {
		r.sets[0].erase()
		r.sets = slices.Delete(r.sets, 0, 1)
	}
}
