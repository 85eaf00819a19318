package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// Directory is a Store at a path of the local file system. It is created by the first Put.
type Directory string

// Put implements Store.
func (d Directory) Put(_ context.Context, name Name, content io.Reader, size int64) error {
	path := filepath.Join(string(d), name.Path())
	parent := filepath.Dir(path)
	for _, dir := range []string{string(d), filepath.Dir(parent), parent} { // each new entry is synced
		if err := atomicfile.Folder(dir); err != nil {
			return fmt.Errorf("blobs: %w", err)
		}
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("blobs: %w", err)
	}
	if _, err = io.CopyN(file, content, size); err == nil {
		err = errors.Join(file.Sync(), atomicfile.Sync(parent))
	}
	if err := errors.Join(err, file.Close()); err != nil {
		_ = os.Remove(path) // otherwise it goes with its file
		return fmt.Errorf("blobs: %w", err)
	}
	return nil
}

// Get implements Store.
func (d Directory) Get(_ context.Context, name Name) (io.ReadCloser, int64, error) {
	file, err := os.Open(filepath.Join(string(d), name.Path()))
	if err != nil {
		return nil, 0, fmt.Errorf("blobs: %w", err)
	}
	info, err := file.Stat()
	if err != nil {
		return nil, 0, fmt.Errorf("blobs: %w", errors.Join(err, file.Close()))
	}
	return file, info.Size(), nil
}

// Remove implements Store.
func (d Directory) Remove(_ context.Context, name Name) error {
	if err := os.Remove(filepath.Join(string(d), name.Path())); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("blobs: %w", err)
	}
	return nil
}

// RemoveFile implements Store.
func (d Directory) RemoveFile(_ context.Context, file string) error {
	dir := filepath.Join(string(d), filePath(file))
	err := os.RemoveAll(dir)
	if err == nil {
		err = atomicfile.Sync(filepath.Dir(dir))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("blobs: %w", err)
	}
	return nil
}

// List implements Store.
func (d Directory) List(_ context.Context, shard string) (map[Name]int64, error) {
	sizes := map[Name]int64{}
	return sizes, fs.WalkDir(os.DirFS(string(d)), shard, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var info fs.FileInfo
			if info, err = entry.Info(); err == nil {
				sizes[parsePath(path)] = info.Size()
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("blobs: %w", err)
		}
		return nil
	})
}

// IsEmpty reports whether the directory has no blobs, or cannot be read.
func (d Directory) IsEmpty() bool {
	empty := true
	_ = fs.WalkDir(os.DirFS(string(d)), ".", func(path string, _ fs.DirEntry, _ error) error {
		if empty = !parsePath(path).Valid(); empty {
			return nil
		}
		return fs.SkipAll
	})
	return empty
}
