package records

import (
	"bytes"
	"io"
	"os"
)

// erasedByte fills the place of a frame that was erased. A reader skips it without counting damage.
const erasedByte = 0xfe

// eraseEnded overwrites the live records of the allocations that have ended. That needs no free space, so a start on
// a full disk restores no allocation that its client has released.
func (f *file) eraseEnded() error {
	if info, err := os.Lstat(f.path); err != nil || !info.Mode().IsRegular() {
		return err
	}
	file, err := os.OpenFile(f.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	now := stampDecoding()
	for frames := newScanner(io.NewSectionReader(file, 0, maxFileSize), func(Reason) {}); !isDone(f.overdue); {
		body, ok := frames.readBody()
		if !ok {
			return nil
		}
		read, _, err := decodeBody(body, now)
		if err != nil || read.State != Live {
			continue
		}
		if current := f.store.Find(read.ID); current != nil && current.State >= Ended {
			size := headerSize + len(body) + checksumSize
			if _, err := file.WriteAt(bytes.Repeat([]byte{erasedByte}, size), frames.offset-int64(size)); err != nil {
				return err
			}
		}
	}
	return errAbandoned
}
