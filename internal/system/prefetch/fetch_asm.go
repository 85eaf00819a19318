//go:build amd64 || arm64

package prefetch

// fetch requests the 64-byte cache lines that hold size bytes from start.
func fetch(start, size uintptr)
