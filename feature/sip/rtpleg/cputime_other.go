//go:build !linux

package rtpleg

import "time"

// readThreadCPUTime returns 0, so only the duration of ticks shows an overload.
func readThreadCPUTime() time.Duration { return 0 }
