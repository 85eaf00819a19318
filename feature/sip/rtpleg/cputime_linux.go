package rtpleg

import (
	"time"

	"golang.org/x/sys/unix"
)

// readThreadCPUTime returns the CPU time that the calling thread has used.
func readThreadCPUTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // fails only for an unknown clock
	return time.Duration(t.Nano())
}
