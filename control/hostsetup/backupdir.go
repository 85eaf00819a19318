package hostsetup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// CreateBackupDir creates a destination of backups, and gives the appliance's subdirectory to a user.
// Root keeps the destination itself, because the services of sotto get subdirectories there too.
func CreateBackupDir(to, unitUser string) error {
	account, err := user.Lookup(unitUser)
	if err != nil {
		return err
	}
	uid, uidErr := strconv.Atoi(account.Uid)
	gid, gidErr := strconv.Atoi(account.Gid)
	if err := errors.Join(uidErr, gidErr, mount.Check(to)); err != nil {
		return err
	}
	if err := systemd.CreatePublicDir(to); err != nil || !mount.CanChown(to, uid) { // the appliance then creates it
		return err
	}
	core := filepath.Join(to, supervisor.Core)
	if info, err := os.Lstat(core); err == nil && !info.IsDir() {
		return fmt.Errorf("%s is not a directory", core)
	}
	if err := os.Mkdir(core, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if info, err := os.Lstat(core); err != nil || mount.GetOwner(info) == uid {
		return err
	}
	root, err := os.OpenRoot(core)
	if err != nil {
		return err
	}
	defer root.Close()
	// Root may have copied the backups here. The top is last, so that a killed run is repeated.
	if err := fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		return root.Lchown(name, uid, gid)
	}); err != nil {
		return err
	}
	return os.Lchown(core, uid, gid)
}
