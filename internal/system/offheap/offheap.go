// Package offheap allocates memory outside the Go heap, for large, pointer-free buffers that are
// allocated once.
//
// Start with [Bytes].
//
// Guarantees:
//   - The memory does not count towards the garbage collector's heap target. On the heap, every
//     megabyte of permanent buffers would allow another megabyte of garbage.
//   - The memory is released when its owner is collected, so its user must keep the owner
//     reachable.
//   - If the operating system provides no memory, the Go heap is used instead.
package offheap

import "runtime"

// Bytes returns n bytes, all zero, that live as long as owner does. The collector does not see what is stored in them.
func Bytes[T any](owner *T, n int) []byte {
	b, err := obtain(n)
	if err != nil {
		return make([]byte, n)
	}
	runtime.AddCleanup(owner, release, b)
	return b
}

// Discard gives the system back the memory of b, all that Bytes has returned, until something is written there again. What was in b
// is lost.
func Discard(b []byte) { discard(b) }
