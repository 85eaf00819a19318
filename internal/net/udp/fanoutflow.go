package udp

import "time"

// Outcome says that a packet left through the fan-out program, or why it left through the socket.
type Outcome uint8

// The outcomes of a packet.
const (
	Unproven   Outcome = iota // the subscriber has not answered a probe
	InKernel                  // sent by the program
	Sampled                   // sent by the socket to learn the flow's headers
	NoEthernet                // the flow is local, in a tunnel, under IPsec, or blocked
	Translated                // the host's NAT rewrites the flow
	SmallMTU                  // the flow needs fragmentation
	SendFailed                // the program did not run, or cannot send the flow's GSO batches
	Outcomes                  // the number of outcomes
)

func (o Outcome) String() string {
	return [Outcomes]string{"unproven", "kernel", "sample", "route", "nat", "mtu", "send_failed"}[o]
}

const (
	// sampleInterval bounds the time for which a flow ignores a change that netlink does not announce,
	// such as a firewall rule.
	sampleInterval = int64(time.Second)
	// maxBackoff is the base 2 logarithm of the most sample intervals between two attempts.
	maxBackoff = 3
	// sizeLifetime is the number of samples after which datagram sizes are verified again, in case an
	// ICMP error arrived on a device without the program.
	sizeLifetime = 64
	// alwaysFits is a payload size that Linux's smallest path MTU, 552 bytes, can carry.
	alwaysFits = 512

	probeInterval      = int64(2 * time.Second)
	probeRetryInterval = int64(250 * time.Millisecond)
	probeAttempts      = 4

	maxRefusedBatches = 64
)

// Flow is the fan-out state of one path. The zero value is a new flow. Times are nanoseconds on a
// monotonic clock.
type Flow struct {
	sampleAt, probeAt int64
	changes, tooBig   uint32 // the host's counters at the last sample
	maxSize           uint16 // the largest payload that has left unfragmented
	nextID            uint16 // IPv4 identification
	state             Outcome
	queued            bool  // the batch holds a message of this flow
	group             uint8 // of its latest message, during a flush
	unanswered        uint8 // probes
	refusedBatches    uint8 // in a row
	backoff, samples  uint8
	template          egress // valid if it has a device
}

// NeedsProbe reports whether the caller should send a request with [FanOut.Probe].
func (f *Flow) NeedsProbe(now int64) bool { return now >= f.probeAt && f.template.ifindex != 0 }

// AwaitsResponse reports whether a probe with the current headers is unanswered.
func (f *Flow) AwaitsResponse() bool { return f.unanswered > 0 }

// UsesKernel reports whether the flow's packets leave through the program.
func (f *Flow) UsesKernel() bool { return f.state == InKernel }

// suspend leaves the flow to the socket until it has been sampled and proven again.
func (f *Flow) suspend(reason Outcome, now int64) {
	f.state, f.template.ifindex, f.unanswered, f.maxSize = reason, 0, 0, 0
	f.sampleAt = now + sampleInterval<<f.backoff
	f.backoff = min(f.backoff+1, maxBackoff)
}

// adoptSample takes the headers with which a payload of the given size has left.
func (f *Flow) adoptSample(sample egress, size int, now int64) {
	sample.complete(0, 0)
	switch {
	case sample != f.template:
		f.template, f.state, f.unanswered, f.probeAt, f.maxSize = sample, Unproven, 0, now, 0
	case now >= f.sampleAt:
		f.backoff = 0
	}
	if f.samples++; f.samples%sizeLifetime == 0 {
		f.maxSize = 0
	}
	f.maxSize, f.sampleAt = max(f.maxSize, uint16(size), alwaysFits), now+sampleInterval
}
