//go:build !linux

package mount

import "time"

// AwaitThreads returns nil, because only on Linux does each thread have its own credentials.
func AwaitThreads(time.Duration) error { return nil }
