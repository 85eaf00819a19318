package turn

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/turn/policy"
)

const (
	// pauseFactor is the length of an offload pause, as a multiple of the time that the excess would have
	// taken at the limit. Repeated bursts therefore add about a tenth to the limit.
	pauseFactor  = 10
	longestPause = time.Hour
	// refillTime is how long a bucket of bytes takes to fill from its largest debt.
	refillTime = 2 * time.Second
)

// offloadPause keeps the flows under a bandwidth limit with the server after they have exceeded that limit
// in an engine, which only counts. The zero value is no pause. Calls of charge must not be concurrent.
type offloadPause struct{ last atomic.Pointer[pausePeriod] }

type pausePeriod struct {
	end  time.Time
	rate float64 // the limit that was exceeded; another limit ends the pause
}

// charge takes n bytes that an engine has relayed from the limit, and extends the pause for any excess.
func (p *offloadPause) charge(limit *policy.Bucket, n float64, now time.Time) {
	rate, excess := limit.Rate(), limit.Overdraw(n, now)
	if excess == 0 || rate <= 0 {
		return
	}
	seconds := p.findRemaining(limit, now).Seconds() + pauseFactor*excess/rate
	seconds = min(max(seconds, calmDown.Seconds()), longestPause.Seconds())
	p.last.Store(&pausePeriod{end: now.Add(time.Duration(seconds * float64(time.Second))), rate: rate})
}

// findRemaining returns the rest of the pause, or 0.
func (p *offloadPause) findRemaining(limit *policy.Bucket, now time.Time) time.Duration {
	if last := p.last.Load(); last != nil && last.rate == limit.Rate() {
		return max(0, last.end.Sub(now))
	}
	return 0
}

// chargeOffloaded takes n bytes that an engine has relayed from the limits of the user and the realm.
func (u *user) chargeOffloaded(n float64, now time.Time) {
	u.pause.charge(u.bytes, n, now)
	u.realm.pause.charge(u.realm.bytes, n, now)
}

// isOffloadPaused reports whether the server must relay all of the user's flows itself.
func (u *user) isOffloadPaused(now time.Time) bool {
	return u.pause.findRemaining(u.bytes, now) > 0 || u.realm.pause.findRemaining(u.realm.bytes, now) > 0
}
