package replica

import "time"

// homeDelay lets all participants resume before a meeting that has arrived decides where they are.
const homeDelay = 4 * time.Second

// homeward returns a meeting that a takeover or a drain has brought here to the region of its participants.
// There, a cut between the regions cannot part them from it. A meeting that started here stays.
type homeward struct {
	hasArrived bool
	region     string // in which all participants have been connected since then; empty for this one
	since      time.Time
}

// review takes note of where the participants are.
func (h *homeward) review(m *Manager, room string) {
	if !h.hasArrived || m.cfg.FindHome == nil {
		return
	}
	if region := m.cfg.FindHome(room); region != h.region {
		h.region, h.since = region, time.Now()
	}
}

// getDestination returns the region to which the meeting should move, or "".
func (h *homeward) getDestination() string {
	if time.Since(h.since) < homeDelay {
		return ""
	}
	return h.region
}

// isReady reports whether the first standby is in that region.
func (h *homeward) isReady(followers []*follower) bool {
	region := h.getDestination()
	return region != "" && hasSuccessor(followers) && followers[0].info.Region == region
}
