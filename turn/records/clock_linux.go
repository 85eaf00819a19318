package records

import (
	"crypto/sha256"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

var getBootID = sync.OnceValue(func() (id [8]byte) {
	if text, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		sum := sha256.Sum256(text)
		copy(id[:], sum[:])
	}
	return id
})

// readUptime reads a clock that cannot be set, and that all processes of one boot share.
func readUptime() (boot [8]byte, uptime time.Duration) {
	var t unix.Timespec
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) != nil {
		return boot, 0
	}
	return getBootID(), time.Duration(t.Nano())
}
