package bufpool

import (
	"bytes"
	"slices"
	"testing"
)

func TestBuffersAreEmptyAndLargeEnough(t *testing.T) {
	Put(nil)
	for _, size := range []int{0, 1, 1023, 1024, 1025, 8 << 20, 8<<20 + 1} {
		Put(make([]byte, max(size-1, 0)))
		if b := Get(size); len(b) != 0 || cap(b) < size {
			t.Errorf("Get(%d): length %d, capacity %d", size, len(b), cap(b))
		}
	}
}

func TestPutZeroizes(t *testing.T) {
	for _, size := range []int{100, 16 << 20} {
		b := bytes.Repeat([]byte{1}, size)
		if Put(b); slices.Max(b) != 0 {
			t.Errorf("a buffer of %d bytes kept its contents", size)
		}
	}
}
