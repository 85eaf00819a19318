package atomicfile

import "golang.org/x/sys/unix"

// Free returns what an ordinary user may still write to the file system of a directory.
func Free(dir string) (int64, bool) {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil {
		return 0, false
	}
	return int64(st.Bavail) * st.Bsize, true
}
