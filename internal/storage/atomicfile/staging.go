package atomicfile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"sync"
)

const stagingPrefix = ".sotto-staging-"

// stagingName also matches the directories that versions up to 1.2.0 have left.
var stagingName = regexp.MustCompile(`^\.sotto-(staging|restore|seal-check)-[0-9]+$`)

// Staging is a temporary file or directory that only its owner can read. It is locked until
// [Staging.Discard], so that [RemoveAbandoned] can tell whether its process was killed.
type Staging struct {
	*os.File
	renamed bool
}

// cleanedDirs has the directories in which this process has staged a file. Listing a large directory
// for each of its files would take quadratic time.
var cleanedDirs sync.Map

// StageFile creates an empty file in dir, or in [os.TempDir] if that is empty. A process's first call for
// a directory runs [RemoveAbandoned].
func StageFile(dir string) (*Staging, error) {
	dir = cmp.Or(dir, os.TempDir())
	if _, cleaned := cleanedDirs.LoadOrStore(dir, true); !cleaned {
		RemoveAbandoned(dir)
	}
	return stage(func() (*os.File, error) { return os.CreateTemp(dir, stagingPrefix) })
}

// OpenUnnamed creates a file in dir that disappears when it is closed.
func OpenUnnamed(dir string) (*os.File, error) {
	s, err := StageFile(dir)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(s.Name()); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s.File, nil
}

// StageDirectory runs [RemoveAbandoned] and creates a directory in dir, or in [os.TempDir] if that is empty.
func StageDirectory(dir string) (*Staging, error) {
	dir = cmp.Or(dir, os.TempDir())
	RemoveAbandoned(dir)
	return stage(func() (*os.File, error) {
		name, err := os.MkdirTemp(dir, stagingPrefix)
		if err != nil {
			return nil, err
		}
		f, err := os.OpenFile(name, readFlags, 0)
		if errors.Is(err, fs.ErrNotExist) {
			err = errRemoved
		}
		return f, err
	})
}

var errRemoved = errors.New("another process keeps removing the temporary files")

// stage tries again if another process removes the new entry before it is locked.
func stage(create func() (*os.File, error)) (*Staging, error) {
	for range 10 {
		f, err := create()
		if errors.Is(err, errRemoved) {
			continue
		} else if err != nil {
			return nil, err
		}
		// On a file system without locks, RemoveAbandoned gets none either.
		if _, isHeld := tryLock(f); !isHeld {
			if _, err := os.Lstat(f.Name()); err == nil {
				return &Staging{File: f}, nil
			}
		}
		_ = f.Close() // nothing was written
	}
	return nil, errRemoved
}

// Replace makes the file durable under a name in the same directory, in place of any other.
func (s *Staging) Replace(path string) error {
	if err := s.Sync(); err != nil {
		return err
	}
	if err := s.Rename(path); err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// Rename is [Staging.Replace] for a caller that syncs the file before it, and the directory after it.
func (s *Staging) Rename(path string) error {
	if runtime.GOOS == "windows" { // it cannot rename an open file
		_ = s.Close()
	}
	if err := os.Rename(s.Name(), path); err != nil {
		return err
	}
	s.renamed = true
	return nil
}

// Create is [Staging.Replace] that fails with [fs.ErrExist] if the name is taken.
func (s *Staging) Create(path string) error {
	if err := s.Sync(); err != nil {
		return err
	}
	err := os.Link(s.Name(), path)
	if err == nil {
		return Sync(filepath.Dir(path))
	}
	if _, absent := os.Lstat(path); errors.Is(absent, fs.ErrNotExist) { // FAT and some shares have no hard links
		return s.Replace(path)
	}
	return err
}

// Discard removes the temporary name with its contents, and releases the lock.
func (s *Staging) Discard() (err error) {
	if runtime.GOOS == "windows" { // it cannot remove an open file
		_ = s.Close()
	}
	if !s.renamed {
		err = os.RemoveAll(s.Name())
	}
	_ = s.Close() // what is kept has been synced
	return err
}

// RemoveAbandoned removes what killed processes have staged in a directory. It leaves what it cannot
// remove, and the directories of other users, who could have given that name to anything.
func RemoveAbandoned(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if !stagingName.MatchString(entry.Name()) {
			continue
		}
		name := filepath.Join(dir, entry.Name())
		f, err := os.OpenFile(name, readFlags|os.O_RDWR, 0) // NFS needs that for the lock
		if err != nil {
			if f, err = os.OpenFile(name, readFlags, 0); err != nil {
				continue
			}
		}
		info, err := f.Stat()
		if locked, _ := tryLock(f); locked && err == nil {
			if !info.IsDir() {
				_ = os.Remove(name)
			} else if isOwnFile(info) {
				_ = os.RemoveAll(name)
			}
		}
		_ = f.Close()
	}
}
