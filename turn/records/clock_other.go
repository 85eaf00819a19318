//go:build !linux

package records

import "time"

func readUptime() (boot [8]byte, uptime time.Duration) { return boot, 0 }
