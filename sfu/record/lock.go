package record

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// lockDirectory marks a recording as being written until the returned function is called, and
// reports whether another process has marked it. During an in-place upgrade two processes share
// the directory. Without file locks it marks nothing.
func lockDirectory(path string) (unlock func(), busy bool) {
	dir, err := os.Open(path)
	if err != nil {
		return func() {}, false
	}
	err = unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	return func() { _ = dir.Close() }, errors.Is(err, unix.EWOULDBLOCK)
}
