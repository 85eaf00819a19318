package rtcp

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/internal/nack"
)

// NACKGenerator finds gaps in one stream and decides which packets to request, and when. Its uint64
// fields count the packets that were abandoned (GaveUp), those that arrived after a request
// (Recovered), and the requests, including repetitions (Requested).
//
// To allow for reordering, a gap is first due when the second packet after it arrives, or after
// 10 ms. A request is repeated after 9/8 of the round-trip time, and at least 20 ms, because a
// retransmission is lost as easily as any packet. From the fourth repetition on, each wait is 50 %
// longer. A packet is abandoned after 10 requests, after a second, when it is 512 behind, or when
// more than 256 are missing. The caller then sees GaveUp increase and requests a key frame.
//
// The zero NACKGenerator is ready to use. Its size is fixed at 8 KiB.
type NACKGenerator nack.Generator

// Received records the arrival of a packet, original or repaired, by the extended sequence number
// that Reception.Update returns.
func (g *NACKGenerator) Received(ext int64, now mono.Time) { (*nack.Generator)(g).Received(ext, now) }

// Missing appends the sequence numbers that are due, oldest first, up to the capacity of out, and
// counts the packets that it abandons. Those that do not fit remain due.
func (g *NACKGenerator) Missing(now mono.Time, rtt time.Duration, out []uint16) []uint16 {
	return (*nack.Generator)(g).Missing(now, rtt, out)
}

// Next returns the time at which to call Missing, or the highest int64 if there are no gaps.
func (g *NACKGenerator) Next() mono.Time { return (*nack.Generator)(g).Next() }

// LimitNextGap forgets all gaps, and of the one before the next new packet requests only the last n
// packets. The others are not counted.
func (g *NACKGenerator) LimitNextGap(n int) { (*nack.Generator)(g).LimitNextGap(n) }

// Reset forgets all gaps without counting them, as when the stream continues from a key frame, pauses
// or restarts. The next packet is taken as the first.
func (g *NACKGenerator) Reset() { (*nack.Generator)(g).Reset() }
