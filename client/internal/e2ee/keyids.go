package e2ee

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
)

// heldKey is an epoch whose media keys are in the ring.
type heldKey struct {
	epoch int64
	id    audioport.KeyID
}

// KeyIDs names a session's media keys without revealing them, so that a gateway can pass audio
// between sessions exactly if they could exchange it encrypted. It is safe for concurrent use.
type KeyIDs struct{ mode *atomic.Pointer[mediaMode] }

// FindSendKey returns the key that an Encryptor uses at the moment, or zero if it sends nothing.
func (k KeyIDs) FindSendKey() audioport.KeyID {
	mode := k.mode.Load()
	if mode.sendsPlaintext {
		return audioport.Plaintext
	}
	for _, key := range slices.Backward(mode.keys) {
		if key.epoch == mode.sendEpoch && key.epoch != 0 {
			return key.id
		}
	}
	return audioport.KeyID{}
}

// FindKey returns the key of an SFrame KID, whose low byte is that of the epoch, or zero.
func (k KeyIDs) FindKey(kid uint64) audioport.KeyID {
	for _, key := range slices.Backward(k.mode.Load().keys) {
		if uint8(key.epoch) == uint8(kid) {
			return key.id
		}
	}
	return audioport.KeyID{}
}

// HoldsKey reports whether a Decryptor would accept a frame under a key.
func (k KeyIDs) HoldsKey(id audioport.KeyID, now time.Time) bool {
	mode := k.mode.Load()
	if id == audioport.Plaintext {
		return mode.acceptsPlaintext(now)
	}
	return slices.ContainsFunc(mode.keys, func(key heldKey) bool { return key.id == id })
}
