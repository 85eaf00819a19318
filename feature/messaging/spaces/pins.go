package spaces

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

var (
	getPinned = Domain.Query(`SELECT pinned FROM msg_space WHERE id = ?`)
	setPinned = Domain.Query(`UPDATE msg_space SET pinned = ? WHERE id = ?`)
)

// decodePins returns the pinned messages that have not expired.
func decodePins(stored string, expired int64) (pinned []int64, err error) {
	err = json.Unmarshal([]byte(stored), &pinned)
	return slices.DeleteFunc(pinned, func(sequence int64) bool { return sequence <= expired }), err
}

// SetPinned pins or unpins a text message for all members. In a moderated group, only moderators may.
func (s Messages) SetPinned(ctx context.Context, actor, space string, sequence int64, pinned bool) error {
	_, err := s.modify(ctx, actor, space, sequence, func(t *transaction, m *wire.Message) (bool, error) {
		if err := checkModerator(t.space); err != nil && t.space.Kind != wire.Direct {
			return false, err
		}
		if pinned && m.DeletedBy != "" {
			return false, errDeleted()
		}
		if t.space.PeerGone {
			return false, errPeerGone()
		}
		if t.cfg.CheckWrite != nil {
			if err := t.cfg.CheckWrite(t.Tx, t.space, actor); err != nil {
				return false, err
			}
		}
		return false, pinChange{sequence, pinned}.applyTo(t)
	})
	return err
}

// pinChange pins or unpins one message.
type pinChange struct {
	sequence int64
	pinned   bool
}

func (c pinChange) applyTo(t *transaction) error {
	sequence, pinned := c.sequence, c.pinned
	var stored string
	if err := t.One(getPinned, []any{t.space.ID}, &stored); err != nil {
		return err
	}
	pins, err := decodePins(stored, t.space.Expired)
	switch i := slices.Index(pins, sequence); {
	case err != nil || pinned == (i >= 0):
		return err
	case !pinned:
		pins = slices.Delete(pins, i, i+1)
	case len(pins) >= wire.MaxPins:
		return wire.Errorf(wire.CodeTooLarge, "a space has at most %d pinned messages", wire.MaxPins)
	default:
		pins = slices.Insert(pins, 0, sequence)
	}
	encoded, err := json.Marshal(pins)
	if err != nil {
		return err
	}
	if _, err := t.Exec(setPinned, string(encoded), t.space.ID); err != nil {
		return err
	}
	return t.broadcast(wire.Event{Type: wire.TypeSpace})
}
