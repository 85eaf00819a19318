package atomicfile

import (
	"errors"
	"os"
	"syscall"
)

// IsDiskFull reports whether a write has failed for lack of space or quota.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// Overwrite replaces the content of a small file in place, which needs no free space unless the file system
// copies on write. It is not atomic, so use it only for content that can be made again.
func Overwrite(f *os.File, text []byte) error {
	if _, err := f.WriteAt(text, 0); err != nil {
		return err
	}
	return f.Truncate(int64(len(text)))
}
