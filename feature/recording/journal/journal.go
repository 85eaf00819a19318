// Package journal copies a directory of growing files to a store of immutable objects.
//
// A [Writer] turns the changes since its last call into segments, and a [Replica] applies them in
// order. A segment is a tar archive. An entry "append/OFFSET/FILE" replaces a file from an offset to
// its end, and "patch/0/FILE" overwrites its beginning. A file may grow, be replaced, or change
// within its first 4 KiB, where Matroska keeps its duration.
package journal

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	// maxSegmentBytes bounds the appended data of a segment, which is held in memory.
	maxSegmentBytes = 16 << 20
	// edgeBytes is the length of a file's beginning that is copied again, and of the end of its copied
	// data by which a replacement is detected.
	edgeBytes = 4 << 10
	// manifestName is the file that describes the others. It is copied whole, and never ahead of them.
	manifestName = "manifest.json"
)

// Writer follows one directory. Set Dir before use.
type Writer struct {
	Dir string

	files    map[string]fileState
	manifest []byte
}

// fileState describes the stored copy of a file.
type fileState struct {
	size       int64
	modifiedAt time.Time
	tail       [sha256.Size]byte
}

// Flush passes segments to put until the copy is current. After an error, the next call repeats the
// data of the segment that failed.
func (w *Writer) Flush(put func(segment []byte) error) error {
	for {
		manifest, err := os.ReadFile(filepath.Join(w.Dir, manifestName))
		if err != nil {
			return err
		}
		s := newSegment()
		files, err := s.addDirectory(w.Dir, w.files)
		if s.budget == 0 {
			manifest = w.manifest
		}
		if err == nil && !bytes.Equal(manifest, w.manifest) {
			err = s.addEntry("append", 0, manifestName, manifest)
		}
		if err != nil || s.content.Len() == 0 {
			return err
		}
		if err := errors.Join(s.archive.Close(), put(s.content.Bytes())); err != nil {
			return err
		}
		if w.files, w.manifest = files, manifest; s.budget > 0 {
			return nil
		}
	}
}

type segment struct {
	content bytes.Buffer
	archive *tar.Writer
	budget  int64 // bytes that may still be appended
}

func newSegment() *segment {
	s := &segment{budget: maxSegmentBytes}
	s.archive = tar.NewWriter(&s.content)
	return s
}

func (s *segment) addDirectory(dir string, stored map[string]fileState) (map[string]fileState, error) {
	entries, err := os.ReadDir(dir)
	next := map[string]fileState{}
	for _, e := range entries {
		if name := e.Name(); err == nil && e.Type().IsRegular() && !strings.HasPrefix(name, manifestName) && name[0] != '.' { // nor a staged manifest
			if next[name], err = s.addFile(dir, name, stored[name]); errors.Is(err, fs.ErrNotExist) { // just discarded
				err = nil
			}
		}
	}
	return next, err
}

func (s *segment) addFile(dir, name string, stored fileState) (fileState, error) {
	f, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return stored, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || s.budget == 0 || info.Size() == stored.size && info.ModTime().Equal(stored.modifiedAt) {
		return stored, err
	}
	readRange := func(from, to int64) []byte {
		data := make([]byte, to-max(0, from))
		_, failure := f.ReadAt(data, max(0, from))
		err = cmp.Or(err, failure)
		return data
	}
	from := stored.size
	if info.Size() < from || sha256.Sum256(readRange(from-edgeBytes, from)) != stored.tail {
		from = 0
	}
	to := min(info.Size(), from+s.budget)
	s.budget -= to - from
	next := fileState{to, info.ModTime(), sha256.Sum256(readRange(to-edgeBytes, to))}
	added, head := readRange(from, to), readRange(0, min(from, edgeBytes))
	return next, errors.Join(err, s.addEntry("append", from, name, added), s.addEntry("patch", 0, name, head))
}

func (s *segment) addEntry(operation string, offset int64, name string, data []byte) error {
	err := s.archive.WriteHeader(&tar.Header{Name: fmt.Sprintf("%s/%d/%s", operation, offset, name), Size: int64(len(data)), Mode: 0o600})
	if err == nil {
		_, err = s.archive.Write(data)
	}
	return err
}
