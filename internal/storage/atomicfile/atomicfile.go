// Package atomicfile writes files atomically and durably, so that they are complete after a power
// loss, and safely reads files from directories that another user can write to.
//
// Start with [Put] and [Read]. Every other temporary file or directory is a [Staging], so that the next
// process removes what a killed one has left.
package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Read reads a file of up to most bytes in a folder that is another user's, for who may read more than he: what is there has to be a file. Links
// are not followed, and one that another user's file has come in by (link(2)) is none of the folder's.
func Read(path string, most int64) ([]byte, error) {
	f, err := os.OpenFile(path, readFlags, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	folder, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || isForeignLink(info, folder) {
		return nil, fmt.Errorf("%s: not a regular file, or a hard link to another user's file", path)
	}
	text, err := io.ReadAll(io.LimitReader(f, most+1))
	if err == nil && int64(len(text)) > most {
		err = fmt.Errorf("%s: longer than %d bytes", path, most)
	}
	return text, err
}

// Put writes a file whole or not at all, in place of one that may be there. The mode is what it says, whatever the process masks.
func Put(path string, text []byte, mode fs.FileMode) error {
	return write(path, text, mode, (*Staging).Replace)
}

// PutForGroup is [Put] of a file that its owner can write and a group can read. The file never has its name
// without that group.
func PutForGroup(path string, text []byte, gid int) error {
	return write(path, text, 0o600, func(s *Staging, path string) error {
		if err := s.Chown(-1, gid); err != nil {
			return err
		}
		if err := s.Chmod(0o640); err != nil {
			return err
		}
		return s.Replace(path)
	})
}

// Create is [Put] that fails with [fs.ErrExist] if the file exists.
func Create(path string, text []byte, mode fs.FileMode) error {
	return write(path, text, mode, (*Staging).Create)
}

func write(path string, text []byte, mode fs.FileMode, publish func(*Staging, string) error) (err error) {
	staged, err := StageFile(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, staged.Discard()) }()
	_, err = staged.Write(text)
	if err := errors.Join(err, staged.Chmod(mode)); err != nil {
		return err
	}
	return publish(staged, path)
}

// Folder makes a folder for its owner alone, and those above it, unless it is there.
func Folder(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// Sync writes down which files a folder has: one that is new, or has another name, is only sure to be there after it.
func Sync(dir string) error {
	if runtime.GOOS == "windows" { // it cannot flush a directory
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
