package identity

import (
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/store"
)

// minTokenLife bounds the rate of refreshes just before the idle timeout.
const minTokenLife = 30 * time.Second

type refreshIn struct {
	IdleSeconds int64 `query:"idleSeconds" minimum:"0" maximum:"315360000" doc:"Seconds since the user's last activity. Omitted: the request itself counts as activity."`
	Body        wire.Refresh
}

// findLastActivity returns the later of the stored activity of a device and the one that it reports.
func findLastActivity(d deviceRow, now time.Time, reportedIdle time.Duration) int64 {
	return max(d.seen, store.Micros(now.Add(-reportedIdle)))
}

// hasIdledOut reports whether a device that asks for tokens has passed the idle timeout. Its
// report cannot revive a session whose stored activity is too old.
func hasIdledOut(p policy.Policy, d deviceRow, now time.Time, reportedIdle time.Duration) bool {
	if p.Idle() == 0 {
		return false
	}
	limit := p.Idle()
	if d.seen < d.rotated { // it reports its idle time, so its last token may outlast the timeout
		limit += minTokenLife
	}
	return now.Sub(store.Time(d.seen)) > max(limit, TokenLife) || now.Sub(store.Time(findLastActivity(d, now, reportedIdle))) >= p.Idle()
}

// limitTokenLife ends tokens with the idle timeout, so that the appliance and the KMS enforce it too.
func limitTokenLife(p policy.Policy, d deviceRow, now time.Time) time.Duration {
	if p.Idle() == 0 || d.isIntegration() {
		return TokenLife
	}
	remaining := store.Time(d.seen).Add(p.Idle()).Sub(now).Round(time.Second)
	return min(max(remaining, minTokenLife), TokenLife)
}
