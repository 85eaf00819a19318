package mount

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// AwaitThreads fails if a thread of this process stays blocked in a file system. Call it before changing the
// user or the capabilities: the runtime stops all goroutines until every thread has handled a signal.
func AwaitThreads(timeout time.Duration) error {
	threads, _ := os.ReadDir("/proc/self/task") // without /proc, none is known to be blocked
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		_ = syscall.Tgkill(os.Getpid(), id, syscall.SIGURG) // the runtime's own signal; the thread may have ended
	}
	for start := time.Now(); time.Since(start) < timeout; time.Sleep(time.Since(start)/8 + 100*time.Microsecond) {
		if threads = slices.DeleteFunc(threads, func(thread os.DirEntry) bool { return !isSignalPending(thread.Name()) }); len(threads) == 0 {
			return nil
		}
	}
	return fmt.Errorf("a thread of this process is blocked: %w", ErrNoResponse)
}

// isSignalPending reports whether a thread has yet to handle a SIGURG that it does not mask.
func isSignalPending(thread string) bool {
	status, _ := os.ReadFile("/proc/self/task/" + thread + "/status") // the thread may have ended
	isInSet := func(field string) bool {
		_, rest, _ := strings.Cut(string(status), "\n"+field+":\t")
		text, _, _ := strings.Cut(rest, "\n")
		set, _ := strconv.ParseUint(text, 16, 64)
		return set&(1<<(syscall.SIGURG-1)) != 0
	}
	return isInSet("SigPnd") && !isInSet("SigBlk")
}
