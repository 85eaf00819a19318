package devices

import (
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// minTokenLifetime bounds the rate of refreshes just before the idle timeout.
const minTokenLifetime = 30 * time.Second

// findLastActivity returns the later of the stored activity of a device and the one that it reports.
func findLastActivity(d core.Device, now time.Time, reportedIdle time.Duration) int64 {
	return max(d.Seen, store.Micros(now.Add(-reportedIdle)))
}

// hasIdledOut reports whether a device that asks for tokens has passed the idle timeout. Its
// report cannot revive a session whose stored activity is too old.
func hasIdledOut(p policy.Policy, d core.Device, now time.Time, reportedIdle time.Duration) bool {
	if p.Idle() == 0 {
		return false
	}
	limit := p.Idle()
	if d.Seen < d.Rotated { // it reports its idle time, so its last token may outlast the timeout
		limit += minTokenLifetime
	}
	return now.Sub(store.Time(d.Seen)) > max(limit, core.TokenLifetime) || now.Sub(store.Time(findLastActivity(d, now, reportedIdle))) >= p.Idle()
}

// limitTokenLifetime ends tokens with the idle timeout, so that the appliance and the KMS enforce it too.
func limitTokenLifetime(p policy.Policy, d core.Device, now time.Time) time.Duration {
	if p.Idle() == 0 || d.IsIntegration() {
		return core.TokenLifetime
	}
	remaining := store.Time(d.Seen).Add(p.Idle()).Sub(now).Round(time.Second)
	return min(max(remaining, minTokenLifetime), core.TokenLifetime)
}
