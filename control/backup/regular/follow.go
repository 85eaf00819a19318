package regular

import (
	"time"
)

const (
	followPollInterval = 500 * time.Millisecond
	// followStartDelay is how long a follower that has just started waits for its turn, before it makes
	// an overdue backup by itself.
	followStartDelay = time.Minute
	// turnBurst is how many turns are taken without delay. After them, one is taken per minRequestInterval.
	turnBurst = 10
)

// takeTurn reports whether Config.Follow asks for a backup that the rate limit allows.
func (k *Keeper) takeTurn(now time.Time) bool {
	return k.cfg.Follow != nil && isTurnDue(k.cfg.Follow(), k.status.Tried, now) && k.turns.AllowN(now, 1)
}

// isTurnDue reports whether a backup that begins now would be the first one dated later than after.
func isTurnDue(after, tried, now time.Time) bool {
	return !after.IsZero() && !tried.After(after) && now.Truncate(time.Second).After(after)
}
