package srtp

import "math"

// Lease bounds what c may seal from now on, because its state has been copied: n more packets of each stream and as many SRTCP
// packets. Who restores the copy skips n, and so no index is sealed by both, whatever either of them knows of the other.
//
// An earlier copy may still be the one that counts. So a lease that is running is not made longer before Renew says that the last
// copy has been taken. With n 0 the state is given away for good: c seals nothing any more.
func (c *Context) Lease(n uint64) {
	if n == 0 {
		c.given = true
		return
	}
	c.lease, c.due = min(n, maxIndex), false
	c.rtcpGranted = min(c.rtcpNext+c.lease-1, maxRTCPIndex)
	c.rtcpLimit = min(c.rtcpLimit, c.rtcpGranted)
	for _, s := range c.streams.values {
		if !s.placed {
			continue // Stream says where its lease begins
		}
		s.granted = s.highest() + c.lease
		s.limit = min(s.limit, s.granted)
	}
}

// CopyDue reports whether a stream has used a quarter of the lease since the last call of Lease.
func (c *Context) CopyDue() bool { return c.due }

// Renew says that whoever stands by has taken the last copy in place of all earlier ones.
func (c *Context) Renew() {
	c.rtcpLimit = c.rtcpGranted
	for _, s := range c.streams.values {
		s.limit = s.granted
	}
}

// Release says that nobody can go on by any copy: there is no limit until the next one.
func (c *Context) Release() {
	c.lease, c.due = 0, false
	c.rtcpLimit, c.rtcpGranted = maxRTCPIndex, maxRTCPIndex
	for _, s := range c.streams.values {
		s.limit, s.granted = math.MaxUint64, math.MaxUint64
	}
}

// highest is the highest index that has been used, or the one before the first.
func (s *Stream) highest() uint64 {
	if s.used.any {
		return s.used.top
	}
	return s.last
}
