package units

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// grantBackupDirs gives the appliance the subdirectories of each destination. On a share that refuses
// chown, it creates them itself. A failure is only logged, because meetings work without backups.
func (cfg Config) grantBackupDirs(specs []Spec, core account) {
	names := []string{supervisor.Core}
	for _, spec := range specs {
		if spec.Backups {
			names = append(names, spec.Name)
		}
	}
	for _, to := range backups.ScheduleOf(cfg.Appliance.Backup).ListDirectories() {
		if mount.Probe(to, mount.LongWait) != nil || backups.CheckDirectory(context.Background(), cfg.DataDir, to) != nil {
			continue // the appliance reports a destination that it cannot use
		}
		if _, err := os.Lstat(to); errors.Is(err, fs.ErrNotExist) && destination.IsPerNode(to) { // a join of 1.2.0 has not created it
			if err := systemd.CreatePublicDir(to); err != nil {
				cfg.Log.Error("cannot create the backup directory", "err", err)
			}
		}
		if !mount.CanChown(to, core.uid) {
			continue
		}
		for _, name := range names {
			if err := core.takeBackupDir(filepath.Join(to, name)); err != nil {
				cfg.Log.Error("cannot give the appliance a backup directory", "err", err)
			}
		}
	}
}

// takeBackupDir gives a directory to the account. One that belongs to its service's user is only shared,
// because cluster nodes with an earlier release write to it as that user.
func (a account) takeBackupDir(dir string) error {
	service, unknown := lookupAccount("sotto-" + filepath.Base(dir))
	if info, err := os.Stat(dir); unknown != nil || err != nil || mount.GetOwner(info) != service.uid {
		return a.own(dir, a.gid, 0o700)
	}
	root, err := openDirectory(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = a.shareEntry(root, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // it has been pruned
			return nil
		}
		return err
	})
}

// shareEntry lets the account's group write to a directory, or read a file.
func (a account) shareEntry(root *os.Root, path string) error {
	file, err := root.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	switch info, err := file.Stat(); {
	case err != nil:
		return err
	case info.IsDir():
		return errors.Join(file.Chown(-1, a.gid), file.Chmod(0o770))
	case info.Mode() == 0o600 && info.Sys().(*syscall.Stat_t).Nlink == 1: // with more links, it may be another user's file
		return file.Chmod(0o644)
	}
	return nil
}
