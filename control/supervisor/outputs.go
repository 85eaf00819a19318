package supervisor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// GrantOutputs creates the service's output directories and makes uid the owner of each, and of its
// subdirectories with a playlist. Of existing directories it takes only those of the appliance's
// user, core. Only root should call it.
func (s Service) GrantOutputs(uid, core int) (err error) {
	for _, dir := range s.Outputs {
		if failure := grantOutput(dir, uid, core); failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", dir, failure))
		}
	}
	return err
}

func grantOutput(dir string, uid, core int) error {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		core = os.Geteuid()
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	top, err := openDirectory(dir)
	if err != nil {
		return err
	}
	defer top.Close()
	entries, err := top.ReadDir(0)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if _, missing := os.Lstat(filepath.Join(path, "index.m3u8")); missing != nil || !entry.IsDir() {
			continue
		}
		if sub, failure := openDirectory(path); failure == nil {
			err = errors.Join(err, takeDirectory(sub, uid, core), sub.Close())
		}
	}
	return errors.Join(err, takeDirectory(top, uid, core))
}

func openDirectory(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
}

// takeDirectory leaves a directory of another user, or a shared one such as /tmp, as it is.
func takeDirectory(dir *os.File, uid, core int) error {
	info, err := dir.Stat()
	if err != nil || findOwner(info) != core || info.Mode()&0o002 != 0 {
		return err
	}
	return dir.Chown(uid, -1)
}

func findOwner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// canWriteOutputs reports whether uid can write to the outputs once root has granted them.
func (s Service) canWriteOutputs(uid int) bool {
	for _, dir := range s.Outputs {
		if info, err := os.Lstat(dir); err == nil && (!info.IsDir() || findOwner(info) != 0 && findOwner(info) != uid && info.Mode()&0o002 == 0) {
			return false
		}
		for parent := filepath.Dir(dir); parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
			if info, err := os.Stat(parent); err == nil && info.Mode()&0o001 == 0 && findOwner(info) != uid {
				return false
			}
		}
	}
	return true
}
