//go:build !linux

package store

// isWritable leaves it to SQLite to report missing permissions.
func isWritable(string) bool { return true }
