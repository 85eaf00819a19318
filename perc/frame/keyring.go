package frame

import (
	"bytes"
	"fmt"
	"maps"
	"sync"

	"github.com/sotto-edge/sotto/perc/sframe"
)

const (
	baseKeyLen = 16
	maxLeaf    = 0xfff
)

// Epoch holds the keys of one epoch of the group.
type Epoch struct {
	Number  uint64
	BaseKey []byte            // the SFrame base key, 16 bytes
	OwnLeaf uint32            // used for sending only
	Senders map[uint32]string // participant IDs by leaf index; no key is derived for any other leaf
}

// KeyRing holds the epochs of a meeting and the keys, counters and replay windows of their KIDs.
// The zero value is empty and ready. It is safe for concurrent use.
type KeyRing struct {
	mu       sync.Mutex
	epochs   [256]*epochState  // by the low byte of the number
	next     uint64            // the lowest number that AddEpoch accepts
	counters map[uint64]uint64 // by KID; they outlive epochs, so none restarts
}

type epochState struct {
	Epoch
	contexts map[uint64]*keyContext // by KID
}

// keyContext is the state of one KID. KeyRing.mu guards window; the other fields are constant.
type keyContext struct {
	origin Origin
	key    *sframe.Key
	window replayWindow
}

// AddEpoch copies an epoch into the ring, where it replaces one whose number is equal modulo 256.
// The number must be greater than all earlier ones.
func (r *KeyRing) AddEpoch(e Epoch) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case len(e.BaseKey) != baseKeyLen:
		return fmt.Errorf("frame: base key has %d bytes, want %d", len(e.BaseKey), baseKeyLen)
	case e.Number < r.next:
		return fmt.Errorf("frame: epoch %d is not later than epoch %d", e.Number, r.next-1)
	}
	r.next = e.Number + 1
	e.BaseKey, e.Senders = bytes.Clone(e.BaseKey), maps.Clone(e.Senders)
	r.eraseEpoch(uint8(e.Number))
	r.epochs[uint8(e.Number)] = &epochState{Epoch: e, contexts: map[uint64]*keyContext{}}
	return nil
}

// EraseBefore zeroizes the base keys of the epochs before the given one and releases their derived
// keys. A member of a meeting calls it 10 s after it entered that epoch.
func (r *KeyRing) EraseBefore(epoch uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.epochs {
		if e != nil && e.Number < epoch {
			r.eraseEpoch(uint8(e.Number))
		}
	}
}

func (r *KeyRing) eraseEpoch(index uint8) {
	if e := r.epochs[index]; e != nil {
		clear(e.BaseKey)
		r.epochs[index] = nil
	}
}

// reserveCounter returns the sending key of a source and a counter that it has not used.
func (r *KeyRing) reserveCounter(epoch uint64, source Source) (*sframe.Key, uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.epochs[uint8(epoch)]
	if e == nil || e.Number != epoch || e.OwnLeaf > maxLeaf {
		return nil, 0, ErrUnknownKey
	}
	kid := uint64(source)<<20 | uint64(e.OwnLeaf)<<8 | epoch&0xff
	c, err := e.findContext(kid)
	if err != nil {
		return nil, 0, err
	}
	if r.counters == nil {
		r.counters = map[uint64]uint64{}
	}
	counter := r.counters[kid]
	r.counters[kid]++
	return c.key, counter, nil
}

// inspectCiphertext returns the state of a ciphertext's KID, its counter and whether that is fresh.
func (r *KeyRing) inspectCiphertext(ciphertext []byte) (c *keyContext, counter uint64, fresh bool, err error) {
	h, _, err := sframe.ParseHeader(ciphertext)
	if err != nil {
		return nil, 0, false, ErrMalformed
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.epochs[uint8(h.KID)]
	if e == nil {
		return nil, 0, false, ErrUnknownKey
	}
	if c, err = e.findContext(h.KID); err != nil {
		return nil, 0, false, err
	}
	return c, h.Counter, c.window.isFresh(h.Counter), nil
}

func (r *KeyRing) acceptCounter(c *keyContext, counter uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return c.window.accept(counter)
}

// findContext returns the state of a KID, whose key is derived on first use.
func (e *epochState) findContext(kid uint64) (*keyContext, error) {
	if c := e.contexts[kid]; c != nil {
		return c, nil
	}
	participant, ok := e.Senders[uint32(kid>>8&maxLeaf)]
	if !ok || kid>>20 > uint64(ScreenAudio) {
		return nil, ErrUnknownKey
	}
	key, err := sframe.NewKey(sframe.AES128GCMSHA256Tag128, kid, e.BaseKey)
	if err != nil {
		return nil, fmt.Errorf("frame: %w", err)
	}
	c := &keyContext{origin: Origin{Participant: participant, Source: Source(kid >> 20)}, key: key}
	e.contexts[kid] = c
	return c, nil
}
