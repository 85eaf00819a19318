package setup

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// backupUser is the user of the appliance's unit, which writes all backups.
const backupUser = "sotto"

// awaitShare runs a brief operation on a destination, and abandons it if the file system hangs.
func awaitShare(dir string, operation func() error) error {
	err := mount.Probe(dir, mount.LongWait) // an automount does not use up the operation's time
	if err == nil {
		err = mount.Await(dir, mount.LongWait, operation)
	}
	if errors.Is(err, mount.ErrNoResponse) {
		return fmt.Errorf("%s: %w; check the share's server and the network, or choose another --backup-to", dir, destination.ErrStalled)
	}
	return err
}

// checkBackupDir fails if a destination is not mounted, or if the appliance could not write to it.
func (p *plan) checkBackupDir(dir string) error {
	if err := mount.Check(dir); err != nil {
		return fmt.Errorf("%w; mount it, or choose another --backup-to", err)
	}
	if !exists(dir) {
		dir = filepath.Dir(dir)
	}
	if p.refusesChown(dir) && runAsBackupUser(`probe=$(mktemp -d -p "$1") && rmdir "$probe"`, dir) != nil {
		return fmt.Errorf("the user %s cannot write to %s; mount an SMB share with the options rw,uid=%[1]s,gid=%[1]s, "+
			"and for NFS, give the directory to that user's ID on the server, or export it with rw,all_squash", backupUser, dir)
	}
	return nil
}

// createBackupDir creates a destination. On a share, it gets the mode of its parent, as its subdirectories do.
func (p *plan) createBackupDir(dir string) error {
	if exists(dir) || !p.refusesChown(filepath.Dir(dir)) {
		return systemd.CreatePublicDir(dir)
	}
	return runAsBackupUser(`mkdir "$1" && { chmod --reference="$1/.." "$1" || true; }`, dir) // SMB has no modes
}

// refusesChown reports whether root cannot give the appliance's unit a subdirectory.
func (p *plan) refusesChown(dir string) bool {
	account, err := user.Lookup(backupUser)
	if !p.managed || os.Geteuid() != 0 || err != nil || !exists(dir) {
		return false
	}
	uid, err := strconv.Atoi(account.Uid)
	return err == nil && !mount.CanChown(dir, uid)
}

func runAsBackupUser(script, dir string) error {
	if out, err := exec.Command("runuser", "-u", backupUser, "--", "sh", "-c", script, "sh", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}
