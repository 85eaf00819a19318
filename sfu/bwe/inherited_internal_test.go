package bwe

import "testing"

func TestInheritedEstimateOutlastsTheFirstFeedbacks(t *testing.T) {
	e := New(Config{Start: 1_000_000, Inherited: true})
	for feedbacks, want := range []Bitrate{1: 1_000_000, inheritedFeedbacks: 1_000_000, inheritedFeedbacks + 1: 100_000} {
		if want == 0 {
			continue
		}
		e.timing.count = uint64(feedbacks)
		e.advance(1)
		if e.rate.set(100_000); e.Target() != want {
			t.Errorf("after %d feedbacks the estimate is %.0f, want %.0f", feedbacks, e.Target(), want)
		}
	}
}
