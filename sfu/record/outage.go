package record

import (
	"slices"
	"time"
)

const (
	// outageDelay is how long a track must go unrecorded before it is reported. It is well above the
	// 400 ms between the packets of Opus DTX, and the wait for a key frame after a change of layer.
	outageDelay = 4 * time.Second

	// minOutageReport is how long a reported track stays listed, so that a warning can be read.
	minOutageReport = 2 * time.Second
)

// outage detects that a track is missing from the recording.
type outage struct {
	received   bool      // usable media has arrived since the last update
	healthyAt  time.Time // when the track last had usable media, or needed none
	reportedAt time.Time // zero unless it is reported
}

// update reports whether the track is to be listed. expected says that media should be arriving.
func (o *outage) update(now time.Time, expected bool) bool {
	if o.received || !expected || o.healthyAt.IsZero() {
		o.received, o.healthyAt = false, now
	}
	switch missing := now.Sub(o.healthyAt) >= outageDelay; {
	case missing && o.reportedAt.IsZero():
		o.reportedAt = now
	case !missing && now.Sub(o.reportedAt) >= minOutageReport:
		o.reportedAt = time.Time{}
	}
	return !o.reportedAt.IsZero()
}

// isUnreadable reports whether the track is stored as raw packets although it is not declared encrypted.
func (t *track) isUnreadable() bool {
	_, opaque := t.file.(*raw)
	return opaque && !t.opts.Encrypted
}

// expectsMedia reports whether a lack of usable media is an outage. A shared screen and its audio
// may send nothing while their content is static.
func (t *track) expectsMedia() bool {
	continuous := t.opts.Source == "microphone" || t.opts.Source == "camera"
	return !t.ended && !t.muted && (continuous || t.isUnreadable())
}

// reportUnrecorded notifies the owner if the list of refused tracks and those with an outage has changed.
func (r *Recording) reportUnrecorded(now time.Time) {
	r.mu.Lock()
	list := slices.Clone(r.refused)
	r.mu.Unlock()
	for _, t := range r.tracks {
		if t.outage.update(now, t.expectsMedia()) {
			list, t.entry.Interrupted = append(list, t.opts.ID), true
		}
	}
	if r.owner != nil && !slices.Equal(list, r.unrecorded) {
		r.unrecorded = list
		r.owner.ReportUnrecorded(r, slices.Clone(list))
	}
}
