package main

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// A treeCopy is a copy of the checkout in which Go's test cache answers for every clone. That cache
// identifies a file that a test reads by its absolute path, size, mode and modification time. So the
// copy has a fixed path, and each file's time is derived from its content.
type treeCopy struct {
	dir  string
	lock *os.File
}

// linkedPaths are what tests need besides the files that git knows.
var linkedPaths = []string{"../shared", ".tools", "web/node_modules", "web/e2e/node_modules"}

// copyEpoch is the time of the copy's directories, and the earliest time of its files.
var copyEpoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// copyCheckout copies the working directory. It waits until no other run uses the copy.
func copyCheckout() (*treeCopy, error) {
	names, err := listSourceFiles()
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	return copyTree(names, filepath.Join(cache, "sotto-ci"))
}

// copyTree replaces the contents of parent with a copy of the named files.
func copyTree(names []string, parent string) (_ *treeCopy, err error) {
	c := &treeCopy{dir: filepath.Join(parent, "checkout")}
	if err := os.MkdirAll(filepath.Dir(parent), 0o755); err != nil {
		return nil, err
	}
	if c.lock, err = os.OpenFile(parent+".lock", os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(c.lock.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(err, c.lock.Close())
	}
	if err := c.fill(names); err != nil {
		return nil, errors.Join(fmt.Errorf("copy the checkout to %s: %w", c.dir, err), c.remove())
	}
	return c, nil
}

func (c *treeCopy) fill(names []string) error {
	if err := os.RemoveAll(filepath.Dir(c.dir)); err != nil {
		return err
	}
	for _, name := range names {
		if err := copyFile(name, filepath.Join(c.dir, name)); err != nil {
			return err
		}
	}
	for _, name := range linkedPaths {
		if _, err := os.Stat(name); err != nil {
			continue // the tests that need it say so
		}
		if err := os.Symlink(toAbsolute(name), filepath.Join(c.dir, name)); err != nil {
			return err
		}
	}
	return filepath.WalkDir(c.dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return errors.Join(os.Chmod(name, 0o755), os.Chtimes(name, copyEpoch, copyEpoch))
	})
}

func copyFile(from, to string) error {
	info, err := os.Stat(from)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return nil // deleted, or a link to a directory
	} else if err != nil {
		return err
	}
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	mode := fs.FileMode(0o644)
	if info.Mode()&0o100 != 0 {
		mode = 0o755
	}
	sum := sha256.Sum256(content)
	modified := copyEpoch.Add(time.Duration(binary.BigEndian.Uint64(sum[:]) >> 5)) // within 19 years
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(to, content, mode), os.Chmod(to, mode), os.Chtimes(to, modified, modified))
}

func (c *treeCopy) remove() error {
	return errors.Join(os.RemoveAll(filepath.Dir(c.dir)), c.lock.Close())
}
