package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// directory is a subdirectory of a destination that other users share, so it follows none of their links.
//
// Only directories restrict access, and a new one gets the mode of its parent. On a share that refuses
// chown, that lets root restore, and a replacement machine with other user IDs go on writing.
type directory struct {
	place.Folder
	upload string // name of this node's temporary file, which the next upload replaces
}

func (d directory) openRoot(create bool) (*os.Root, error) {
	root, err := os.OpenRoot(d.In)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the destination %s does not exist; create or mount it (%w)", d.In, errors.Unwrap(err))
	}
	for name := range strings.SplitSeq(d.Name, "/") {
		if err == nil {
			root, err = enterDirectory(root, name, create)
		}
	}
	return root, err
}

// enterDirectory closes the parent.
func enterDirectory(parent *os.Root, name string, create bool) (*os.Root, error) {
	defer parent.Close()
	info, err := parent.Lstat(name)
	switch {
	case create && errors.Is(err, fs.ErrNotExist):
		if err := parent.Mkdir(name, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		if info, err := parent.Stat("."); err == nil && os.Geteuid() != 0 {
			_ = parent.Chmod(name, info.Mode()&^fs.ModeSetgid|0o700) // SMB has no modes
		}
	case err == nil && info.Mode()&fs.ModeSymlink != 0 && (mount.GetOwner(info) == 0 || mount.GetOwner(info) == os.Geteuid()):
		return os.OpenRoot(filepath.Join(parent.Name(), name))
	}
	return parent.OpenRoot(name)
}

// Put implements destination.Place.
func (d directory) Put(_ context.Context, name string, from *os.File) error {
	root, err := d.openRoot(true)
	if err != nil {
		return err
	}
	defer root.Close()
	_ = root.Remove(d.upload) // left by a process that was killed
	to, err := root.OpenFile(d.upload, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_ = to.Chmod(0o644) // despite the umask; SMB has no modes
	_, err = io.Copy(to, from)
	if err := errors.Join(err, to.Sync(), to.Close()); err != nil {
		return errors.Join(err, root.Remove(d.upload))
	}
	return errors.Join(root.Rename(d.upload, name), atomicfile.Sync(filepath.Join(d.In, d.Name)))
}

// Get implements destination.Place.
func (d directory) Get(_ context.Context, name string) (io.ReadCloser, error) {
	root, err := d.openRoot(false)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.Open(name)
}
