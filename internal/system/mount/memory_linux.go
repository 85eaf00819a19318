package mount

import "golang.org/x/sys/unix"

// IsInMemory reports whether a file is on tmpfs or ramfs.
func IsInMemory(path string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(path, &fs) == nil && (uint32(fs.Type) == unix.TMPFS_MAGIC || uint32(fs.Type) == unix.RAMFS_MAGIC)
}
