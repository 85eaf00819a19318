package health

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// MinFreeBytes is the free space below which a disk counts as full: the write-ahead log of SQLite
// may no longer fit.
const MinFreeBytes = 16 << 20

// CheckDisk returns the free bytes of the file system of a directory, and a fault if it has no space
// or no inodes left.
func CheckDisk(dir string) (free int64, _ *Fault, _ error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, nil, err
	}
	free = int64(stat.Bavail) * int64(stat.Bsize)
	fault := &Fault{Kind: DiskFull, Subject: "disk", Remedy: "delete old recordings or other files there, or enlarge it; writes resume without a restart"}
	switch {
	case stat.Blocks > 0 && free < MinFreeBytes:
		fault.Found = fmt.Sprintf("the file system of %s is full (%d MiB free)", dir, free>>20)
	case stat.Files > 0 && stat.Ffree == 0:
		fault.Found = fmt.Sprintf("the file system of %s is full (no free inodes)", dir)
	default:
		fault = nil
	}
	return free, fault, nil
}
