package index

import (
	"iter"
	"math/bits"
)

// Slots is a set of the messages of a segment.
type Slots [SegmentSize / 64]uint64

// Add adds a slot.
func (s *Slots) Add(slot int) { s[slot/64] |= 1 << (slot % 64) }

// Remove removes a slot.
func (s *Slots) Remove(slot int) { s[slot/64] &^= 1 << (slot % 64) }

// Has reports whether a slot is in the set.
func (s *Slots) Has(slot int) bool { return s[slot/64]&(1<<(slot%64)) != 0 }

// IsEmpty reports whether the set has no slot.
func (s *Slots) IsEmpty() bool { return *s == Slots{} }

// Intersect removes the slots that another set lacks.
func (s *Slots) Intersect(other Slots) {
	for i := range s {
		s[i] &= other[i]
	}
}

// Merge adds the slots of another set.
func (s *Slots) Merge(other Slots) {
	for i := range s {
		s[i] |= other[i]
	}
}

// All yields the slots in ascending order. The loop may remove them.
func (s *Slots) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, word := range s {
			for ; word != 0; word &= word - 1 {
				if !yield(64*i + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}
