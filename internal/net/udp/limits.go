package udp

import (
	"os"
	"strconv"
	"strings"
)

// The files of net.core.rmem_max and net.core.wmem_max.
const (
	ReceiveLimitFile = "/proc/sys/net/core/rmem_max"
	SendLimitFile    = "/proc/sys/net/core/wmem_max"
)

// ReadBufferLimits returns the largest buffers that a process without CAP_NET_ADMIN gets, or 0 if they are
// unknown.
func ReadBufferLimits() (receive, send int) {
	read := func(file string) int {
		text, _ := os.ReadFile(file)
		limit, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		return limit
	}
	return read(ReceiveLimitFile), read(SendLimitFile)
}
