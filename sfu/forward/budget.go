package forward

import (
	"math"

	"github.com/sotto-edge/sotto/sfu/flexfec"
)

const (
	// retransmissionShare of the target is always available for retransmissions, and media yields at most as much.
	retransmissionShare = 0.4
	// redundancyFill of the target is the most that may be in use together with redundancy. With more, the
	// target would rise until a queue stands.
	redundancyFill = 0.75

	allowanceDepth = 200 * millisecond
	rateMemory     = second
)

// repairBudget divides what media leaves of the target. Retransmissions come first; FEC and second copies
// of packets share the rest.
type repairBudget struct {
	limited                     bool // false until the link has a target
	retransmissions, redundancy allowance

	bytes      int     // retransmitted since measuredAt
	rate       float64 // of the retransmissions, in bit/s
	measuredAt int64
}

// reserveRetransmissions returns the part of the target that media may use, in bit/s.
func (b *repairBudget) reserveRetransmissions(target uint64, now int64) uint64 {
	if elapsed := now - b.measuredAt; elapsed >= adaptInterval {
		b.rate += (8*float64(b.bytes)*float64(second)/float64(elapsed) - b.rate) * min(float64(elapsed)/float64(rateMemory), 1)
		b.bytes, b.measuredAt = 0, now
	}
	return target - uint64(min(b.rate, retransmissionShare*float64(target)))
}

// divide takes the target and the bitrate of the media. settled means that the target is more than a guess.
func (b *repairBudget) divide(target, media uint64, settled bool) {
	if b.limited = settled && target != math.MaxInt64; b.limited {
		b.retransmissions.rate = int64(max(min(float64(target)-float64(media), float64(media)), retransmissionShare*float64(target)) / 8)
		b.redundancy.rate = int64(max(min(redundancyFill*float64(target)-float64(media), float64(media))-b.rate, 0) / 8)
	}
}

func (b *repairBudget) allows(a *allowance, now int64) bool { return !b.limited || a.hasCredit(now) }

// allowance is a token bucket that one packet may overdraw.
type allowance struct {
	rate   int64 // bytes a second
	credit int64 // bytes
	at     int64
}

func (a *allowance) hasCredit(now int64) bool {
	depth := max(a.rate*allowanceDepth/second, 2*flexfec.MaxPacket)
	a.credit, a.at = min(max(a.credit, -depth)+a.rate*min(now-a.at, second)/second, depth), now
	return a.rate > 0 && a.credit > 0
}
