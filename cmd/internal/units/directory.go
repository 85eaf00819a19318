package units

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// maxLinks is the limit of Linux on the symbolic links in one path.
const maxLinks = 40

// openDirectory opens a directory, which it creates if necessary. It follows only symbolic links that
// root controls. Otherwise a user who can write to a parent, such as a backup destination, could have
// any directory given to it.
func openDirectory(path string) (*os.Root, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	for range maxLinks {
		dir, redirect, err := walkToDirectory(path)
		if redirect == "" {
			return dir, err
		}
		path = redirect
	}
	return nil, fmt.Errorf("%s: %w", path, syscall.ELOOP)
}

// walkToDirectory returns the directory at a clean absolute path, or the path that results from
// resolving its first symbolic link.
func walkToDirectory(path string) (dir *os.Root, redirect string, err error) {
	if dir, err = os.OpenRoot("/"); err != nil {
		return nil, "", err
	}
	walked, names := "/", strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
	for i, name := range names {
		child, target, err := openChild(dir, walked, name)
		_ = dir.Close() // it was only read
		switch {
		case err != nil:
			return nil, "", fmt.Errorf("%s: %w", filepath.Join(walked, name), err)
		case target != "":
			if !filepath.IsAbs(target) {
				target = filepath.Join(walked, target)
			}
			return nil, filepath.Join(append([]string{target}, names[i+1:]...)...), nil
		}
		dir, walked = child, filepath.Join(walked, name)
	}
	return dir, "", nil
}

// openChild opens or creates a subdirectory, or returns the target of root's symbolic link.
func openChild(parent *os.Root, parentPath, name string) (child *os.Root, target string, err error) {
	info, err := parent.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		if err := parent.Mkdir(name, 0o700); err != nil {
			return nil, "", err
		}
		if err := atomicfile.Sync(parentPath); err != nil {
			return nil, "", err
		}
		info, err = parent.Lstat(name)
	}
	if err != nil {
		return nil, "", err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err = readTrustedLink(parent, name, info)
		return nil, target, err
	}
	if child, err = parent.OpenRoot(name); err != nil {
		return nil, "", err
	}
	if opened, err := child.Stat("."); err != nil || !os.SameFile(info, opened) {
		return nil, "", errors.Join(errors.New("it was replaced while it was being opened"), child.Close())
	}
	return child, "", nil
}

// readTrustedLink also requires the parent to be root's, because its owner could replace the link
// between the check and the read.
func readTrustedLink(parent *os.Root, name string, link fs.FileInfo) (string, error) {
	dir, err := parent.Stat(".")
	if err != nil {
		return "", err
	}
	if link.Sys().(*syscall.Stat_t).Uid != 0 || dir.Sys().(*syscall.Stat_t).Uid != 0 {
		return "", errors.New("a symbolic link is followed only if it and its directory belong to root")
	}
	return parent.Readlink(name)
}
