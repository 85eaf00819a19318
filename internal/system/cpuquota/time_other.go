//go:build !linux

package cpuquota

import "time"

func readProcessTime() time.Duration { return 0 }
