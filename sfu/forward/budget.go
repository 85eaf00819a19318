package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/flexfec"
)

const (
	// retransmissionShare of the target is always available for retransmissions, and media yields at most as much.
	retransmissionShare = 0.4
	// redundancyFill of the target is the most that may be in use together with redundancy. With more, the
	// target would rise until a queue stands.
	redundancyFill = 0.75

	allowanceDepth = 200 * time.Millisecond
	rateMemory     = time.Second
)

// repairBudget divides what media leaves of the target. Retransmissions come first; FEC and second copies
// of packets share the rest.
type repairBudget struct {
	limited                     bool // false until the link has a target
	retransmissions, redundancy allowance

	bytes      int         // retransmitted since measuredAt
	rate       bwe.Bitrate // of the retransmissions
	measuredAt mono.Time
}

// reserveRetransmissions returns the part of the target that media may use.
func (b *repairBudget) reserveRetransmissions(target bwe.Bitrate, now mono.Time) bwe.Bitrate {
	if elapsed := now.Sub(b.measuredAt); elapsed >= allocationInterval {
		b.rate += (bwe.RateOf(b.bytes, elapsed) - b.rate).Scale(min(float64(elapsed)/float64(rateMemory), 1))
		b.bytes, b.measuredAt = 0, now
	}
	return target - min(b.rate, retransmissionShare*target).Floor()
}

// divide takes the target and the bitrate of the media. settled means that the target is more than a guess.
func (b *repairBudget) divide(target, media bwe.Bitrate, settled bool) {
	if b.limited = settled && target != bwe.Unlimited; b.limited {
		b.retransmissions.rate = max(min(target-media, media), retransmissionShare*target)
		b.redundancy.rate = max(min(redundancyFill*target-media, media)-b.rate, 0)
	}
}

func (b *repairBudget) allows(a *allowance, now mono.Time) bool {
	return !b.limited || a.hasCredit(now)
}

// allowance is a token bucket that one packet may overdraw.
type allowance struct {
	rate   bwe.Bitrate
	credit int64 // bytes
	at     mono.Time
}

func (a *allowance) hasCredit(now mono.Time) bool {
	depth := max(a.rate.BytesIn(allowanceDepth), 2*flexfec.MaxPacket)
	a.credit, a.at = min(max(a.credit, -depth)+a.rate.BytesIn(min(now.Sub(a.at), time.Second)), depth), now
	return a.rate.BytesIn(time.Second) > 0 && a.credit > 0
}
