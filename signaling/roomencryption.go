package signaling

import (
	"cmp"
	"context"
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Describe returns the encryption that a client would find if it joined a room now. It opens no
// room and names no participant.
func (e Encryption) Describe(ctx context.Context, room string) (wire.RoomEncryption, error) {
	s := e.Service
	id, err := s.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return wire.RoomEncryption{}, s.public(err, "look up the room")
	}
	var state wire.EncryptionState
	live := false
	if r := s.room(id); r != nil {
		state, live = r.encryption.readState()
	}
	if !live {
		stored, err := s.cfg.Rooms.EncryptionPolicy(ctx, id)
		if err != nil {
			return wire.RoomEncryption{}, s.public(err, "load the encryption policy")
		}
		minimum, err := s.cfg.findStoredMinimum(ctx, id)
		if err != nil {
			return wire.RoomEncryption{}, s.public(err, "read the organization's minimum")
		}
		policy := cmp.Or(stored, s.cfg.DefaultEncryption).atLeast(minimum)
		if state.Policy, state.ZeroTrust = policy.Level, policy.ZeroTrust; policy.Level == wire.EncryptionOff {
			state.Fallback = []wire.FallbackCause{{Kind: wire.FallbackPolicy}}
		}
	}
	description := wire.RoomEncryption{Policy: state.Policy, ZeroTrust: state.ZeroTrust, Fallback: []wire.FallbackKind{}}
	description.ApplicationOnly = s.cfg.checkApplication(ctx, id, "") != nil
	for _, cause := range state.Fallback {
		if !slices.Contains(description.Fallback, cause.Kind) {
			description.Fallback = append(description.Fallback, cause.Kind)
		}
	}
	return description, nil
}

// readState reports false for a room that is not loaded yet. It takes the room's lock.
func (e *roomEncryption) readState() (wire.EncryptionState, bool) {
	e.room.mu.Lock()
	defer e.room.mu.Unlock()
	if e.group == nil {
		return wire.EncryptionState{}, false
	}
	return e.group.State(), true
}
