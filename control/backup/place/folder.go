// Package place implements backup destinations: a directory, such as a mounted share, and a bucket
// in an S3-compatible object store.
//
// Both store a file atomically and treat its contents as opaque.
package place

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Folder is a folder inside another one, which has to be there: where a share is not mounted, nothing is written to the disk below it.
type Folder struct {
	In, Name string
}

func (f Folder) path(name string) string { return filepath.Join(f.In, f.Name, filepath.Base(name)) }

// part is what the name of a file begins with that is being written. One by one: the next overwrites what a killed process has left.
const part = ".part"

// Put implements destination.Place.
func (f Folder) Put(ctx context.Context, name string, from *os.File) error {
	dir := f.In
	for element := range strings.SplitSeq(f.Name, "/") {
		dir = filepath.Join(dir, element)
		if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the destination %s does not exist; create or mount it (%w)", f.In, errors.Unwrap(err))
		} else if err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("place: %w", err)
		}
	}
	aside := filepath.Join(dir, part)
	to, err := os.OpenFile(aside, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("place: %w", err)
	}
	_, err = io.Copy(to, reader{ctx, from})
	if err := errors.Join(err, to.Sync(), to.Close()); err != nil {
		return errors.Join(fmt.Errorf("place: %w", err), os.Remove(aside))
	}
	if err := errors.Join(os.Rename(aside, f.path(name)), atomicfile.Sync(dir)); err != nil {
		return fmt.Errorf("place: %w", err)
	}
	return nil
}

// Get implements destination.Place.
func (f Folder) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(f.path(name))
	if err != nil {
		return nil, fmt.Errorf("place: %w", err)
	}
	return struct {
		io.Reader
		io.Closer
	}{reader{ctx, file}, file}, nil
}

// List implements destination.Place.
func (f Folder) List(context.Context) ([]string, error) {
	all, err := os.ReadDir(filepath.Join(f.In, f.Name))
	if err != nil {
		return nil, fmt.Errorf("place: %w", err)
	}
	var out []string
	for _, e := range all {
		out = append(out, e.Name())
	}
	return out, nil
}

// Remove implements destination.Place.
func (f Folder) Remove(_ context.Context, name string) error {
	if err := os.Remove(f.path(name)); err != nil {
		return fmt.Errorf("place: %w", err)
	}
	return nil
}

// reader ends with its context.
type reader struct {
	ctx context.Context
	io.Reader
}

func (r reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
