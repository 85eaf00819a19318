// Package memquota finds how much memory the process may use, so that budgets need no configuration.
package memquota

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
)

const (
	// MinBytes is the smallest machine that budgets are made for.
	MinBytes = 512 << 20
	// maxBytes is where budgets stop growing.
	maxBytes = 8 << 30
)

// Share returns one of n equal parts of the machine's memory, the limit of the process's cgroup or
// GOMEMLIMIT, whichever was least at the first call. n is at least 4.
func Share(n int) int { return int(min(getLimit()/int64(n), 1<<31-1)) }

var getLimit = sync.OnceValue(func() int64 {
	return max(MinBytes, min(ReadLimit(), maxBytes, debug.SetMemoryLimit(-1)))
})

// ReadLimit returns the machine's memory or the limit of the process's cgroup, whichever is less. It
// returns math.MaxInt64 if neither can be read.
func ReadLimit() int64 { return readLimit(os.DirFS("/")) }

func readLimit(root fs.FS) int64 {
	limit := int64(math.MaxInt64)
	lower := func(number string, unit int64) {
		if n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 64); err == nil && n > 0 && n < limit/unit {
			limit = n * unit
		}
	}
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name) // empty if there is none
		return string(text)
	}
	if fields := strings.Fields(read("proc/meminfo")); len(fields) > 1 && fields[0] == "MemTotal:" {
		lower(fields[1], 1<<10)
	}
	for line := range strings.Lines(read("proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) < 3 || fields[1] != "" && !slices.Contains(strings.Split(fields[1], ","), "memory") {
			continue
		}
		file := "memory.max"
		if fields[1] != "" { // cgroup v1
			file = "memory.limit_in_bytes"
		}
		for group := path.Join("/", fields[2]); ; group = path.Dir(group) {
			if lower(read(path.Join("sys/fs/cgroup", fields[1], group, file)), 1); group == "/" {
				break
			}
		}
	}
	return limit
}
