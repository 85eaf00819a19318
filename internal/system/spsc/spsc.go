// Package spsc implements a single-producer, single-consumer queue: a ring of preallocated slots
// that are written and read in place.
//
// Create a [Ring] with [New]. At any time, one goroutine may produce and one may consume.
//
// Guarantees:
//   - Neither side blocks, locks or allocates.
//   - Published entries are read whole and in order.
//   - A full ring is reported, never overwritten.
//   - Slots are published in batches, so a batch costs one cache line transfer between cores.
//
// The ring does not wake the consumer; the caller that puts it to sleep must do so.
package spsc

import (
	"math/bits"
	"sync/atomic"
)

// line keeps what one side writes off the cache lines that the other one reads; processors fetch them in pairs.
type line [128]byte

// Ring is a queue of T.
type Ring[T any] struct {
	slots []T
	mask  uint64

	_    line
	tail atomic.Uint64 // slots published
	// The producer's.
	filled uint64 // slots filled
	freed  uint64 // head as last seen
	first  uint64 // filled when the ring was last seen empty

	_    line
	head atomic.Uint64 // slots given back
	// The consumer's.
	ready uint64 // tail as last seen
	_     line
}

// New makes a ring of at least n slots.
func New[T any](n int) *Ring[T] {
	size := 1 << bits.Len(uint(max(n, 2)-1))
	return &Ring[T]{slots: make([]T, size), mask: uint64(size - 1)}
}

// Cap is the number of slots.
func (r *Ring[T]) Cap() int { return len(r.slots) }

// Slot returns the next slot to fill, with what was in it before, or nil when the ring is full. Until Push it is the same one.
func (r *Ring[T]) Slot() *T {
	if r.filled-r.freed == uint64(len(r.slots)) {
		if r.freed = r.head.Load(); r.filled-r.freed == uint64(len(r.slots)) {
			return nil
		}
	}
	return &r.slots[r.filled&r.mask]
}

// Place is a number below Cap that no other slot has that is filled: for memory of what is in a slot. It begins at 0 again when the ring
// has been empty, so that of all that memory only as much is touched as is under way at a time.
func (r *Ring[T]) Place() int {
	if r.filled == r.tail.Load() { // once a batch: it asks for the other core's cache line
		if r.freed = r.head.Load(); r.freed == r.filled {
			r.first = r.filled
		}
	}
	return int((r.filled - r.first) & r.mask)
}

// Push says that the slot is filled.
func (r *Ring[T]) Push() { r.filled++ }

// Publish shows the consumer what was pushed. It returns false when that was nothing.
func (r *Ring[T]) Publish() bool {
	if r.tail.Load() == r.filled {
		return false
	}
	r.tail.Store(r.filled)
	return true
}

// Front returns the oldest slot, nil if there is none. It is the consumer's until Pop.
func (r *Ring[T]) Front() *T {
	at := r.head.Load()
	if at == r.ready {
		if r.ready = r.tail.Load(); at == r.ready {
			return nil
		}
	}
	return &r.slots[at&r.mask]
}

// Pop gives the oldest slot back.
func (r *Ring[T]) Pop() { r.head.Store(r.head.Load() + 1) }

// Empty says whether there is nothing to read. The consumer asks it.
func (r *Ring[T]) Empty() bool { return r.head.Load() == r.tail.Load() }
