// Package cpuquota measures how much of its cgroup's CPU quota a process uses, together with the
// others that share it. It reads cgroup v1 and v2, and finds no quota on other systems.
package cpuquota

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

const mountPoint = "sys/fs/cgroup"

// Usage describes the time between two measurements.
type Usage struct {
	Cores     float64 // the quota; 0: there is none
	Share     float64 // of the quota that was used
	OwnShare  float64 // the part of it that this process used
	Throttled bool    // the kernel stopped the cgroup in at least one period
}

// Meter measures the use of the smallest quota above the process.
type Meter struct {
	// Root is the root file system.
	Root fs.FS

	last counters
}

type counters struct {
	dir                                     string
	at                                      time.Time
	seconds, ownSeconds, periods, throttled float64
}

// Measure returns the usage since the last call. It reads the quota each time, because a node has less than
// a second to follow a lower one before its sockets overflow.
func (m *Meter) Measure(now time.Time) Usage {
	dir, cores := m.findQuota()
	before := m.last
	if m.last = (counters{}); cores == 0 {
		return Usage{}
	}
	if m.last = m.readCounters(dir, now); before.dir != dir {
		return Usage{Cores: cores}
	}
	used := (m.last.seconds - before.seconds) / now.Sub(before.at).Seconds() / cores
	own := (m.last.ownSeconds - before.ownSeconds) / now.Sub(before.at).Seconds() / cores
	throttled := (m.last.throttled - before.throttled) / max(1, m.last.periods-before.periods)
	return Usage{Cores: cores, Share: min(max(used, throttled), 1), OwnShare: own, Throttled: throttled > 0}
}

// findQuota searches the process's cgroup and its ancestors. In a container that sees the host's paths,
// only the last of them exists, and is the container's own.
func (m *Meter) findQuota() (dir string, cores float64) {
	mount, group := mountPoint, "/"
	text, _ := fs.ReadFile(m.Root, "proc/self/cgroup") // empty without cgroups
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) == 3 && (slices.Contains(strings.Split(fields[1], ","), "cpu") || fields[1] == "" && mount == mountPoint) {
			mount, group = path.Join(mountPoint, fields[1]), path.Join("/", fields[2])
		}
	}
	for ; ; group = path.Dir(group) {
		at := path.Join(mount, group)
		limit := m.readFields(at, "cpu.max")
		if mount != mountPoint {
			limit = append(m.readFields(at, "cpu.cfs_quota_us"), m.readFields(at, "cpu.cfs_period_us")...)
		}
		if quota, period := parseField(limit, 0), parseField(limit, 1); quota > 0 && period > 0 && (cores == 0 || quota/period <= cores) {
			dir, cores = at, quota/period
		}
		if group == "/" {
			return dir, cores
		}
	}
}

func (m *Meter) readCounters(dir string, now time.Time) counters {
	stat := m.readFields(dir, "cpu.stat")
	find := func(key string) float64 { return parseField(stat, slices.Index(stat, key)+1) }
	c := counters{dir: dir, at: now, seconds: find("usage_usec") / 1e6, periods: find("nr_periods"), throttled: find("nr_throttled")}
	if c.seconds == 0 {
		c.seconds = parseField(m.readFields(dir, "cpuacct.usage"), 0) / 1e9
	}
	if c.ownSeconds = readProcessTime().Seconds(); c.seconds == 0 { // cgroup v1 with a separate hierarchy for accounting
		c.seconds = c.ownSeconds
	}
	return c
}

// readFields returns nothing for a file that is missing.
func (m *Meter) readFields(dir, name string) []string {
	text, _ := fs.ReadFile(m.Root, path.Join(dir, name))
	return strings.Fields(string(text))
}

// parseField returns 0 unless the field is a number, which "max" and "-1" are not.
func parseField(fields []string, i int) float64 {
	if i >= len(fields) {
		return 0
	}
	n, _ := strconv.ParseUint(fields[i], 10, 64)
	return float64(n)
}
