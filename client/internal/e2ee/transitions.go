package e2ee

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// forceSwitchDelay is when a client sends with the epoch that it entered, whatever the node says.
	forceSwitchDelay = 5 * time.Second
	// plaintextDrain is how long plaintext in flight is accepted after encryption returns.
	plaintextDrain = time.Second
	// keyRetention is how long media keys are kept after a later epoch was entered.
	keyRetention = 10 * time.Second
)

// A mediaMode says what the client sends and accepts.
type mediaMode struct {
	sendEpoch      int64 // 0: no ciphertext is sent
	sendsPlaintext bool
	awaitsConsent  bool
	// The latest period in which plaintext is accepted. Its end is zero while the fallback lasts.
	plaintextFrom, plaintextUntil time.Time
	keys                          []heldKey
}

// acceptsPlaintext judges by the time of arrival, because the application may read a frame later.
func (m *mediaMode) acceptsPlaintext(arrived time.Time) bool {
	return !m.plaintextFrom.IsZero() && !arrived.Before(m.plaintextFrom) && (m.plaintextUntil.IsZero() || arrived.Before(m.plaintextUntil))
}

// transitions follows the node's encryption state as far as that cannot weaken the meeting unnoticed.
type transitions struct {
	firstEpoch, lastEpoch int64 // the latest run of consecutive epochs entered
	sendEpoch             int64 // never decreases
	keepFrom              int64 // the media keys of earlier epochs are due for erasure
	sendsPlaintext        bool
	acceptsPlaintext      bool
	paused                bool
	consent               PlaintextConsent
	plaintextFrom         time.Time
	drainUntil            time.Time
	recent                []enteredEpoch // within keyRetention, oldest first
	keys                  []heldKey      // from keepFrom on; mediaModes share the elements
}

type enteredEpoch struct {
	number int64
	at     time.Time
}

// follow acts on a state whose fallback the caller has checked against the pin.
func (t *transitions) follow(state wire.EncryptionState, now time.Time) {
	plaintext := len(state.Fallback) > 0
	t.consent.setNeeded(plaintext || t.sendsPlaintext && state.Phase != wire.PhaseExecute)
	if plaintext {
		if !t.acceptsPlaintext {
			t.plaintextFrom = now
		}
		t.acceptsPlaintext, t.drainUntil = true, time.Time{}
	}
	if t.sendsPlaintext { // no earlier epoch is in use
		t.sendEpoch = max(t.sendEpoch, state.Epoch)
	}
	if state.Phase != wire.PhaseExecute {
		return
	}
	t.sendsPlaintext, t.sendEpoch = plaintext, max(t.sendEpoch, state.Epoch)
	if !plaintext && t.acceptsPlaintext && t.drainUntil.IsZero() {
		t.drainUntil = now.Add(plaintextDrain)
	}
}

func (t *transitions) forbidPlaintext() {
	t.sendsPlaintext, t.acceptsPlaintext, t.plaintextFrom = false, false, time.Time{}
	t.consent.setNeeded(false)
}

func (t *transitions) enter(number int64, now time.Time) {
	if t.firstEpoch == 0 || number != t.lastEpoch+1 {
		t.firstEpoch = number
	}
	t.lastEpoch = number
	t.recent = append(t.recent, enteredEpoch{number, now})
}

// expire acts on the deadlines that have passed.
func (t *transitions) expire(now time.Time) {
	if !t.drainUntil.IsZero() && !now.Before(t.drainUntil) {
		t.acceptsPlaintext = false
	}
	for _, e := range t.recent {
		if now.Sub(e.at) >= forceSwitchDelay {
			t.sendEpoch = max(t.sendEpoch, e.number)
		}
		if now.Sub(e.at) >= keyRetention {
			t.keepFrom, t.recent = e.number, t.recent[1:]
		}
	}
	for len(t.keys) > 0 && t.keys[0].epoch < t.keepFrom {
		t.keys = t.keys[1:]
	}
}

// isSettledSince reports whether the client sends ciphertext, with the same keys as before.
func (t *transitions) isSettledSince(before *transitions) bool {
	return t.sendEpoch == before.sendEpoch && t.keepFrom == before.keepFrom && before.mode() == Encrypted && !t.paused
}

func (t *transitions) mode() Mode {
	switch {
	case t.acceptsPlaintext:
		return Fallback
	case t.hasSendKey():
		return Encrypted
	}
	return Starting
}

func (t *transitions) mediaMode() *mediaMode {
	m := &mediaMode{sendsPlaintext: t.sendsPlaintext, plaintextFrom: t.plaintextFrom, plaintextUntil: t.drainUntil, keys: t.keys}
	if t.hasSendKey() && !t.paused {
		m.sendEpoch = t.sendEpoch
	}
	if t.consent.isAwaited() {
		m.sendsPlaintext, m.sendEpoch, m.awaitsConsent = false, 0, true
	}
	return m
}

func (t *transitions) hasSendKey() bool {
	return t.firstEpoch > 0 && t.firstEpoch <= t.sendEpoch && t.sendEpoch <= t.lastEpoch
}
