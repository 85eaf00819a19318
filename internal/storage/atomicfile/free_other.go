//go:build !linux

package atomicfile

// Free is not known here: writes fail when there is no more room.
func Free(string) (int64, bool) { return 0, false }
