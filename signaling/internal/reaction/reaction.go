// Package reaction holds the non-verbal signals that persist in a room: raised hands and
// spotlights. Emoji reactions are relayed and leave no state.
//
// The state is plain data, keyed by participant id. The caller does the locking.
package reaction

import "time"

// Signals is the state of one participant.
type Signals struct {
	HandRaisedAt int64 // Unix milliseconds, unique in the room; 0 while the hand is down
	Spotlight    bool
}

// Board is the signals of all participants in a room. The zero value is empty.
type Board struct {
	signals      map[string]Signals
	lastRaisedAt int64
}

// Signals returns a participant's state.
func (b *Board) Signals(participant string) Signals { return b.signals[participant] }

// RaiseHand raises a participant's hand and reports whether it was down. Timestamps strictly
// increase, so they give the speaking order.
func (b *Board) RaiseHand(participant string, now time.Time) bool {
	s := b.signals[participant]
	if s.HandRaisedAt != 0 {
		return false
	}
	b.lastRaisedAt = max(b.lastRaisedAt+1, now.UnixMilli())
	s.HandRaisedAt = b.lastRaisedAt
	return b.store(participant, s)
}

// LowerHand lowers a participant's hand and reports whether it was raised.
func (b *Board) LowerHand(participant string) bool {
	s := b.signals[participant]
	s.HandRaisedAt = 0
	return b.store(participant, s)
}

// SetSpotlight turns a participant's spotlight on or off and reports whether that changed it.
func (b *Board) SetSpotlight(participant string, on bool) bool {
	s := b.signals[participant]
	s.Spotlight = on
	return b.store(participant, s)
}

// Remove deletes the state of a participant who has left.
func (b *Board) Remove(participant string) { delete(b.signals, participant) }

func (b *Board) store(participant string, s Signals) (changed bool) {
	if b.signals[participant] == s {
		return false
	}
	if b.signals == nil {
		b.signals = map[string]Signals{}
	}
	b.signals[participant] = s
	return true
}
