package journal

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
)

const maxFiles = 4 * 32768 // four for each track that a recording can have

var validEntry = regexp.MustCompile(`^(append|patch)/(\d+)/(\w[\w.-]*)$`)

// Replica rebuilds a directory in unlinked files, of which a crash leaves nothing. Set TempDir before
// use, and close it.
type Replica struct {
	TempDir string

	files map[string]*replicaFile
}

type replicaFile struct {
	*os.File
	size int64
}

// Apply applies the next segment, which has the given size. It writes at most that many bytes.
func (r *Replica) Apply(segment io.Reader, size int64) error {
	for archive := tar.NewReader(segment); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("journal: read a segment: %w", err)
		}
		if size -= header.Size; size < 0 || header.Size < 0 {
			return errors.New("journal: an entry is larger than its segment")
		}
		if err := r.applyEntry(header.Name, archive); err != nil {
			return fmt.Errorf("journal: apply %.100q: %w", header.Name, err)
		}
	}
}

func (r *Replica) applyEntry(name string, data io.Reader) error {
	match := validEntry.FindStringSubmatch(name)
	if match == nil {
		return errors.New("malformed name")
	}
	f, err := r.openFile(match[3])
	if err != nil {
		return err
	}
	offset, err := strconv.ParseInt(match[2], 10, 64)
	if err != nil || offset > f.size {
		return errors.New("earlier data is missing")
	}
	written, err := io.Copy(io.NewOffsetWriter(f, offset), data)
	if match[1] == "append" {
		f.size = offset + written
	}
	return err
}

func (r *Replica) openFile(name string) (*replicaFile, error) {
	if f := r.files[name]; f != nil {
		return f, nil
	}
	if len(r.files) >= maxFiles {
		return nil, fmt.Errorf("more than %d files", maxFiles)
	}
	f, err := os.CreateTemp(r.TempDir, ".journal-")
	if err != nil {
		return nil, err
	}
	if r.files == nil {
		r.files = map[string]*replicaFile{}
	}
	r.files[name] = &replicaFile{File: f}
	return r.files[name], os.Remove(f.Name())
}

// VisitFiles calls visit for each file, in the order of their names.
func (r *Replica) VisitFiles(visit func(name string, size int64, content io.Reader) error) error {
	for _, name := range slices.Sorted(maps.Keys(r.files)) {
		f := r.files[name]
		if err := visit(name, f.size, io.NewSectionReader(f, 0, f.size)); err != nil {
			return err
		}
	}
	return nil
}

// Close frees the files.
func (r *Replica) Close() {
	for _, f := range r.files {
		_ = f.Close() // its content is discarded
	}
}
