package idlememory

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// mapping is an entry of proc_pid_smaps(5).
type mapping struct {
	start, end uint64
	file       string // device and inode
	writable   bool
	// The mapping has no private copies of pages, such as those with relocations or a debugger's
	// breakpoints, in memory and in swap. Unmapping would discard them.
	noAnonymous, noSwap bool
}

// unmapExecutable drops the page table entries of the executable's code and constants.
// A failure only leaves them in place.
func unmapExecutable() {
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return
	}
	pc, _, _, _ := runtime.Caller(0)
	for _, m := range findCleanMappings(string(smaps), uint64(pc)) {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, uintptr(m.start), uintptr(m.end-m.start), unix.MADV_DONTNEED)
	}
}

// findCleanMappings returns the read-only, unmodified mappings of the file that is mapped at an address.
func findCleanMappings(smaps string, address uint64) []mapping {
	all := parseMappings(smaps)
	i := slices.IndexFunc(all, func(m mapping) bool { return m.start <= address && address < m.end })
	if i < 0 {
		return nil
	}
	file := all[i].file
	return slices.DeleteFunc(all, func(m mapping) bool { return m.file != file || m.writable || !m.noAnonymous || !m.noSwap })
}

// parseMappings returns the mappings of files.
func parseMappings(smaps string) []mapping {
	var all []mapping
	current := new(mapping)
	for line := range strings.Lines(smaps) {
		switch key, value, _ := strings.Cut(line, " "); {
		case key == "Anonymous:":
			current.noAnonymous = strings.TrimSpace(value) == "0 kB"
		case key == "Swap:":
			current.noSwap = strings.TrimSpace(value) == "0 kB"
		case !strings.HasSuffix(key, ":"):
			current = new(mapping)
			if m, ok := parseHeader(key, strings.Fields(value)); ok {
				all = append(all, m)
				current = &all[len(all)-1]
			}
		}
	}
	return all
}

// parseHeader parses an address range and the fields after it: permissions, offset, device and inode.
func parseHeader(addresses string, fields []string) (m mapping, isFile bool) {
	from, to, _ := strings.Cut(addresses, "-")
	start, errStart := strconv.ParseUint(from, 16, 64)
	end, errEnd := strconv.ParseUint(to, 16, 64)
	if errStart != nil || errEnd != nil || start >= end || len(fields) < 4 || fields[3] == "0" {
		return mapping{}, false
	}
	return mapping{start: start, end: end, file: fields[2] + " " + fields[3], writable: strings.Contains(fields[0], "w")}, true
}
