package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// clockSlew is how far the offset of a publisher's clock may move at a report: what sound and picture are aligned by must not jump
// between the report on the one and that on the other.
const clockSlew = time.Millisecond

// clock compares the clock of a publisher with the node's. Receivers are given all times by the node's clock, so that whatever plays
// in slots of one MediaStream is aligned, whoever it is of (RFC 3550 §6.5.1: one CNAME is one clock).
type clock struct {
	known  bool
	offset uint64 // to be added to the publisher's NTP time
}

// compactNTPRate is the clock rate of the middle 32 bits of an NTP timestamp, in Hz (RFC 3550 §4).
const compactNTPRate = 1 << 16

// ntpOf converts d to the NTP format, which counts 2^-32 s.
func ntpOf(d time.Duration) uint64 {
	return uint64(d/time.Second)<<32 + uint64(d%time.Second)<<32/uint64(time.Second)
}

// readNTP returns the node's NTP time at now.
func (r *Router) readNTP(now mono.Time) uint64 { return r.epoch + ntpOf(now.SinceOrigin()) }

// countTicks returns how far a clock of clockRate Hz advances in d.
func countTicks(d time.Duration, clockRate int64) int64 {
	return int64(d) * clockRate / int64(time.Second)
}

// measureTicks returns how long ticks of a clock of clockRate Hz last.
func measureTicks(ticks, clockRate int64) time.Duration {
	return time.Duration(ticks * int64(time.Second) / clockRate)
}

// compare takes a sender report of the publisher. What it was under way for is in the offset, for all its streams alike.
func (c *clock) compare(ntp, here uint64) {
	diff := here - ntp
	limit := int64(ntpOf(clockSlew))
	switch off := int64(diff - c.offset); {
	case !c.known || off > 1<<32 || off < -1<<32: // more than a second: it was set
		c.known, c.offset = true, diff
	default:
		c.offset += uint64(min(max(off/8, -limit), limit))
	}
}
