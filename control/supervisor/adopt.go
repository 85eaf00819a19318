package supervisor

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
)

// AdoptFiles gives the service's user the files that root has copied into its directories, such as a
// restored seal key, and closes them to other users. It does nothing for user 0.
func (s Service) AdoptFiles(uid int) (err error) {
	if uid == 0 {
		return nil
	}
	for _, dir := range s.Dirs {
		entries, listErr := os.ReadDir(dir)
		err = errors.Join(err, listErr)
		for _, entry := range entries {
			if entry.Type().IsRegular() {
				err = errors.Join(err, adoptFile(filepath.Join(dir, entry.Name()), uid))
			}
		}
	}
	return err
}

// adoptFile follows no symbolic link and skips hard links, with which the user could name a file
// elsewhere.
func adoptFile(name string, uid int) error {
	file, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || !info.Mode().IsRegular() || stat.Uid != 0 || stat.Nlink != 1 {
		return nil
	}
	return errors.Join(file.Chmod(info.Mode().Perm()&0o700), file.Chown(uid, uid))
}
