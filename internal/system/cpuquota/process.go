package cpuquota

import (
	"runtime"
	"time"
)

// ProcessMeter measures the process's use of the cores on which it can run at a time.
type ProcessMeter struct {
	at   time.Time
	used time.Duration
}

// Measure returns the usage since the last call.
func (m *ProcessMeter) Measure(now time.Time) Usage {
	before, u := *m, Usage{Cores: float64(min(runtime.NumCPU(), runtime.GOMAXPROCS(0)))}
	if m.at, m.used = now, readProcessTime(); !before.at.IsZero() {
		u.OwnShare = (m.used - before.used).Seconds() / now.Sub(before.at).Seconds() / u.Cores
	}
	u.Share = min(u.OwnShare, 1)
	return u
}
