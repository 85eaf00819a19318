//go:build unix

package run

import (
	"os"
	"strconv"
	"syscall"
)

// LowerPriority sets the nice value of every thread, because Linux keeps one for each. Later threads
// and processes inherit it.
func LowerPriority(nice int) {
	threads, _ := os.ReadDir("/proc/self/task") // none on other systems
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, nice) // it may be lower already
		}
	}
}
