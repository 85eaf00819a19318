package sfu

import (
	"testing"
	"time"
)

func TestFrameResidenceExcludesHeldPacketsAndLoopback(t *testing.T) {
	r := Result{Loopback: 0.25}
	r.timeline = []moment{{}, {at: time.Second}}
	r.stays, r.frameResidences = []float64{4}, []float64{1}
	if r.fill(totals{}, totals{}, 0, 0, 0, 0); r.FrameResidenceP99 != 0.75 || r.StayP99 != 3.75 {
		t.Errorf("residence time %g s of frames and %g s of packets", r.FrameResidenceP99, r.StayP99)
	}
}
