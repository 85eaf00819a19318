package store

import "golang.org/x/sys/unix"

// isWritable reports whether the process may read and write a file, without opening it.
func isWritable(name string) bool {
	return unix.Faccessat(unix.AT_FDCWD, name, unix.R_OK|unix.W_OK, unix.AT_EACCESS) == nil
}
