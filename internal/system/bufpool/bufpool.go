// Package bufpool recycles byte buffers that may hold keys, such as those of checkpoints.
//
// A buffer from [Get] is an ordinary slice: without [Put], it is garbage-collected.
package bufpool

import (
	"math/bits"
	"sync"
)

// pools[n] holds buffers with a capacity of at least 1<<n bytes.
var pools [24]sync.Pool

// Get returns an empty buffer with a capacity of at least size bytes.
func Get(size int) []byte {
	class := bits.Len(uint(max(size, 1) - 1))
	if class >= len(pools) {
		return make([]byte, 0, size)
	}
	if b, ok := pools[class].Get().(*[]byte); ok {
		return *b
	}
	return make([]byte, 0, 1<<class)
}

// Put zeroizes b and makes it available to Get. Nothing may refer to its memory afterwards.
func Put(b []byte) {
	clear(b)
	if class := bits.Len(uint(cap(b))) - 1; class >= 0 && class < len(pools) {
		empty := b[:0]
		pools[class].Put(&empty)
	}
}
