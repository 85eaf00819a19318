package meetings

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/sfu"
)

type eventCounter struct{ events int }

func (h *eventCounter) Event(sfu.Event) { h.events++ }

// Memory is released once after a burst of joins and after many allocations, but not after a few
// allocations and not after stop.
func TestMemoryReleaser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var released atomic.Int32 // by a timer's goroutine
		h := &eventCounter{}
		x := newMemoryReleaser(h)
		const took = 100 * time.Millisecond
		x.release = func() {
			time.Sleep(took)
			released.Add(1)
		}
		join := func(n int, every time.Duration) {
			for range n {
				x.Event(sfu.Event{Type: sfu.EventState, State: sfu.StateConnected})
				time.Sleep(every)
			}
		}
		after := func(d time.Duration, want int32, what string) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if got := released.Swap(0); got != want {
				t.Errorf("released %d times %s", got, what)
			}
		}
		for _, n := range []int{1, 50} {
			join(n, releaseDelay/2)
			x.Event(sfu.Event{Type: sfu.EventSpeaker})
			after(0, 0, "amid joins")
			after(time.Minute, 1, "after joins")
		}
		if want := 1 + 50 + 2; h.events != want {
			t.Errorf("%d events of %d passed on", h.events, want)
		}
		join(100, time.Second) // more often than the duty cycle allows
		after(time.Minute, int32(100*time.Second/(releaseDutyCycle*took))+1, "while they trickled in, and after the last")
		for range allocationsPerJoin - 1 {
			x.allocated()
		}
		after(time.Minute, 0, "after a few allocations")
		x.allocated()
		after(time.Minute, 1, "after allocations")
		join(1, 0)
		x.stop()
		after(time.Minute, 0, "after the end")
	})
}
