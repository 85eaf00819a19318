package destination

import (
	"errors"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

// DefaultDirectory is the destination that setup chooses unless it is given another.
const DefaultDirectory = "/var/backups/sotto"

// localFileSystems has the statfs(2) types of ext4, XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs.
var localFileSystems = []int64{0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x01021994, 0x794c7630}

// IsShared reports whether a destination is a bucket or a network file system. It blocks while a share hangs.
func IsShared(to string) bool {
	var stat unix.Statfs_t
	return !filepath.IsAbs(to) || unix.Statfs(to, &stat) == nil && !slices.Contains(localFileSystems, int64(stat.Type))
}

// IsPerNode reports whether a destination is DefaultDirectory on a disk of this machine. Each node of a
// cluster then writes all backups to its own.
func IsPerNode(to string) bool {
	return to == DefaultDirectory && mount.Check(to) == nil && mount.Await(to, mount.LongWait, func() error {
		if IsShared(to) {
			return errors.ErrUnsupported
		}
		return nil
	}) == nil
}

// ComputeReserve returns the bytes that stored backups leave free on a disk that they share with the data.
// Recordings stop at DataReserve, so it adds a twentieth of the disk, up to 4 GiB, in which they can grow.
func ComputeReserve(dir string) int64 {
	var stat unix.Statfs_t
	_ = unix.Statfs(dir, &stat) // a disk of unknown size gets DataReserve
	return DataReserve + min(int64(stat.Blocks)*int64(stat.Bsize)/20, 4<<30)
}
