package udp

// Coalescer decides when a thread stops waking for each datagram and polls at a fixed interval
// instead. It polls only while that saves wake-ups, so a light load and a load of separate bursts
// are never delayed. Times are nanoseconds on a monotonic clock, which may stop while the thread works.
type Coalescer struct {
	// Interval is the time between two polls, and so the longest delay that is added.
	Interval int64

	since   int64 // start of the observation window
	wakeups int64 // in the window, that found datagrams
	polling bool
}

// coalesceWindow is the number of intervals over which wake-ups are counted.
const coalesceWindow = 64

// Observe notes a wake-up that found datagrams.
func (c *Coalescer) Observe() { c.wakeups++ }

// Polls reports whether the next sleep is to last until the next poll.
//
// Polling starts at five wake-ups in two intervals. It ends when more than a fifth of the polls
// find nothing, which for random arrivals is at about 1.6 datagrams an interval.
func (c *Coalescer) Polls(now int64) bool {
	elapsed := now - c.since
	if elapsed < coalesceWindow*c.Interval {
		return c.polling
	}
	if covered := c.wakeups * c.Interval; c.polling {
		c.polling = 5*covered >= 4*elapsed
	} else {
		c.polling = 2*covered >= 5*elapsed
	}
	c.since, c.wakeups = now, 0
	return c.polling
}
