//go:build !linux

package mount

// IsInMemory reports whether a file is on tmpfs or ramfs, which it detects only on Linux.
func IsInMemory(string) bool { return false }
