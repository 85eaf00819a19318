package push

import (
	"hash/maphash"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	// An unread space gets uncollapsedBurst push messages without a topic, and then one in each
	// uncollapsedInterval.
	uncollapsedBurst    = 5
	uncollapsedInterval = 6 * time.Hour
	// All spaces of a device share deviceBurst of them, and then one in each deviceInterval. That is 78
	// within timeToLive, which leaves room for missed calls.
	deviceBurst    = 30
	deviceInterval = 30 * time.Minute
	// deviceReserve is the part of deviceBurst that only the first notification of a space may use.
	deviceReserve = 20
	// maxAllowances bounds the memory. An allowance that is evicted starts again in full.
	maxAllowances = 2 * maxQueued
)

// collapsePolicy decides which notifications of messages get a Topic (RFC 8030 §5.4).
//
// Google's push service limits both kinds. It delivers a device 20 push messages with a topic, and
// then one in three minutes. It delivers the others at once, but discards all that it keeps for an
// offline device when there are 100. So the first notifications of a space have no topic, and only
// those that repeat them have one. A read may come from another device, so each device also has a
// total that reads do not refill. Calls never have a topic.
//
// It is not safe for concurrent use.
type collapsePolicy struct {
	seed       maphash.Seed
	allowances ratelimit.Keyed[uint64, allowance] // by the hash of an allowanceKey
	devices    *ratelimit.Keyed[string, rate.Limiter]
}

// allowanceKey counts mentions apart, so that other messages do not delay them.
type allowanceKey struct {
	device, space string
	mention       bool
}

type allowance struct {
	read   int64 // the member's read position when the bucket was filled
	bucket *rate.Limiter
}

func newCollapsePolicy() *collapsePolicy {
	devices := ratelimit.NewBuckets[string](maxAllowances, rate.Every(deviceInterval), deviceBurst)
	devices.CanEvict = func(*rate.Limiter) bool { return true }
	return &collapsePolicy{seed: maphash.MakeSeed(), devices: devices, allowances: ratelimit.Keyed[uint64, allowance]{
		MaxKeys:  maxAllowances,
		New:      func() *allowance { return new(allowance) },
		IsIdle:   func(a *allowance, now time.Time) bool { return ratelimit.IsRefilled(a.bucket, now) },
		CanEvict: func(*allowance) bool { return true },
	}}
}

// takeAllowance reports whether a message may be sent without a topic. read is the member's read
// position in the space.
func (p *collapsePolicy) takeAllowance(device string, message wire.PushMessage, read int64, now time.Time) bool {
	a := p.allowances.Get(maphash.Comparable(p.seed, allowanceKey{device, message.Space, message.Mention}), now)
	if a.bucket == nil || a.read != read {
		*a = allowance{read, rate.NewLimiter(rate.Every(uncollapsedInterval), uncollapsedBurst)}
	}
	total, needed := p.devices.Get(device, now), 1.0
	if !ratelimit.IsRefilled(a.bucket, now) {
		needed += deviceReserve
	}
	return total.TokensAt(now) >= needed && a.bucket.AllowN(now, 1) && total.AllowN(now, 1)
}
