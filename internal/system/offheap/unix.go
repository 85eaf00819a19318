//go:build unix

package offheap

import (
	"os"

	"golang.org/x/sys/unix"
)

func obtain(n int) ([]byte, error) {
	return unix.Mmap(-1, 0, n, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
}

func release(b []byte) { _ = unix.Munmap(b) }

// discard passes over what is not a whole page: where memory is Go's after all, the rest of the page may be somebody else's.
func discard(b []byte) {
	if n := len(b) &^ (os.Getpagesize() - 1); n > 0 {
		_ = unix.Madvise(b[:n], unix.MADV_DONTNEED)
	}
}
