// Package container writes received RTP to playable files: Ogg for Opus, WebM and Matroska for
// video, and rtpdump for streams that it cannot parse.
//
// Start with [NewVideoStream], [NewOgg], [NewMatroska] or [NewDump].
//
// Guarantees:
//   - A file is always playable up to its last complete page or cluster, even if the process dies.
//   - A failed write leaves no partial page or cluster in the middle of the file, so the writer can
//     continue when disk space is available again.
//   - A frame with a missing packet is never written, nor is a frame that depends on it.
//   - No input makes a VideoStream panic or exceed its documented memory limits.
//
// The package uses only its callers' clocks, opens no files and decodes nothing. Each file holds
// one track, because a meeting's tracks start and end independently; they are aligned afterwards
// using the manifest. The package allocates, so it must not be used on the packet path.
package container

import (
	"errors"
	"fmt"
	"io"
)

// ErrTooLarge is returned for a packet or picture that no container here takes.
var ErrTooLarge = errors.New("container: too large")

// File is the destination of a container.
type File interface {
	io.WriterAt
	Truncate(size int64) error
}

// sink writes at its own offset, which moves only over what was written whole. After a failure the next write begins at the same
// place, over whatever half of the last one had come to the disk.
type sink struct {
	w   File
	off int64
}

func (s *sink) append(b []byte) error {
	if _, err := s.w.WriteAt(b, s.off); err != nil {
		return fmt.Errorf("container: write: %w", err)
	}
	s.off += int64(len(b))
	return nil
}

// cut takes away what a failed write has left behind the end. A file is closed with it.
func (s *sink) cut() {
	_ = s.w.Truncate(s.off) // if not, readers find a broken end
}

// patch overwrites what stands at a place already written.
func (s *sink) patch(b []byte, at int64) error {
	if _, err := s.w.WriteAt(b, at); err != nil {
		return fmt.Errorf("container: write: %w", err)
	}
	return nil
}
