package cpuquota

import (
	"time"

	"golang.org/x/sys/unix"
)

func readProcessTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // this clock always exists
	return time.Duration(t.Nano())
}
