// Package exposure detects that an operator has chosen a file on this machine's own disks for a
// secret. An image of the disk then has the secret, even after the file is deleted. Start with [Warn].
package exposure

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// Stdout names the file to which standard output is redirected.
const Stdout = "/dev/stdout"

// IsOnDisk reports whether one of the files is on a disk that holds the system or Sotto's data. A
// removable disk or a share elsewhere does not count. The name "-" is standard input.
func IsOnDisk(files ...string) bool {
	dirs := []string{"/", "/etc", "/home", "/root", "/tmp", "/var", "/var/tmp", datamarker.ReadPackaged()}
	return slices.ContainsFunc(files, func(file string) bool {
		if file == "-" {
			file = "/dev/stdin"
		}
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || mount.IsInMemory(file) {
			return false
		}
		if resolved, err := filepath.EvalSymlinks(file); err == nil {
			file = filepath.Dir(resolved) // on overlayfs, a file has another device than its directory
		}
		return slices.ContainsFunc(dirs, func(dir string) bool { return mount.IsSameDevice(file, dir) })
	})
}

// IsMachineProtected reports whether a service of the package's installation has a storage key.
func IsMachineProtected() bool {
	dataDir := datamarker.ReadPackaged()
	credentials, _ := filepath.Glob(secretfile.LocateCredential(datadir.OfService(dataDir, "*")).File)
	return dataDir != "" && len(credentials) > 0
}

// Warn prints a warning if a command has written a secret to a disk of a protected machine.
func Warn(out io.Writer, secret, file string) {
	if IsMachineProtected() && IsOnDisk(file) {
		fmt.Fprintf(out, "warning: %s is in a file on this machine's disk, so an image of the disk reveals it, even after you delete the file. "+
			"To avoid that, use a pipe or a file in /run.\n", secret)
	}
}
