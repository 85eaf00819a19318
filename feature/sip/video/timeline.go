package video

import "github.com/sotto-edge/sotto/feature/sip/rtpleg"

// timeline maps the timestamps of changing sources to a local clock. It keeps the spacing of a source's
// frames but converges on that clock, which sender reports refer to.
type timeline struct {
	offset, last uint32
	started      bool
}

// mapTimestamp returns strictly increasing timestamps.
func (t *timeline) mapTimestamp(source, now uint32) uint32 {
	const maxDeviation, smoothing, minStep = rtpleg.VideoClockRate / 2, 32, rtpleg.VideoClockRate / 1000
	const maxLead = 60 * rtpleg.VideoClockRate // a longer step back is a pause of hours that has wrapped
	if deviation := int32(now - source - t.offset); !t.started || deviation > maxDeviation || deviation < -maxDeviation {
		t.offset = now - source
	} else {
		t.offset += uint32(deviation / smoothing)
	}
	mapped := source + t.offset
	if step := int32(mapped - t.last); t.started && step < minStep && step > -maxLead {
		mapped = t.last + minStep
	}
	t.last, t.started = mapped, true
	return mapped
}
