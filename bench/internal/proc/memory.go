package proc

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Memory is what a process holds apart from the pages of files, in bytes.
type Memory struct {
	Anonymous int64 // part of the resident set
	EBPF      int64 // maps and programs, which are not part of the resident set
}

// ReadMemory returns the memory of a process.
func ReadMemory(pid int) (Memory, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return Memory{}, fmt.Errorf("bench: %w", err)
	}
	m := Memory{Anonymous: findNumber(status, "RssAnon:") << 10}
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fdinfo/*", pid)) // the pattern is valid
	objects := map[[2]int64]int64{}
	for _, name := range descriptors {
		info, _ := os.ReadFile(name) // the descriptor may have been closed
		if size := findNumber(info, "memlock:"); size > 0 {
			objects[[2]int64{findNumber(info, "map_id:"), findNumber(info, "prog_id:")}] = size
		}
	}
	for _, size := range objects {
		m.EBPF += size
	}
	return m, nil
}

// findNumber returns the number after a key at the start of a line, or 0.
func findNumber(text []byte, key string) int64 {
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == key {
			n, _ := strconv.ParseInt(fields[1], 10, 64)
			return n
		}
	}
	return 0
}
