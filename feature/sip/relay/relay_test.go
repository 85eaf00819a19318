package relay

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

func TestQueueKeepsOrderAndShedsDelay(t *testing.T) {
	var q Queue
	var written int16
	out := make([]int16, 160)
	write := func() {
		written++
		q.Write(slices.Repeat([]int16{written}, 160))
	}
	// Legs that swap their order within each tick need one frame of backlog.
	write()
	for tick := range int16(4 * trimReads) {
		if tick%2 == 0 {
			write()
			q.Read(out)
		} else {
			q.Read(out)
			write()
		}
		if out[0] != tick+1 {
			t.Fatalf("tick %d has frame %d", tick, out[0])
		}
	}
	for range 100 {
		write()
	}
	for range queuedFrames * trimReads {
		write()
		q.Read(out)
	}
	if out[0] != written {
		t.Errorf("the delay is %d frames", written-out[0])
	}
	if q.Read(out); out[0] != 0 {
		t.Error("an empty queue is not silent")
	}
}

func TestEarlyMediaReplacesRingback(t *testing.T) {
	var e Early
	hears := func(callee []int16) bool {
		out := make([]int16, 320)
		e.ProcessCallee(callee, make([]int16, 160))
		e.ProcessCaller(out, out)
		return codec.MeasureLevel(out[160:]) <= audibleLevel
	}
	silence, announcement := make([]int16, 160), make([]int16, 160)
	NewHoldTone().Fill(announcement)
	before := hears(silence)
	e.StartRingback("ja")
	if got := []bool{before, hears(silence), hears(announcement), hears(silence)}; !slices.Equal(got, []bool{false, true, true, false}) {
		t.Errorf("audible before ringing, while ringing, in the announcement and after it: %v", got)
	}
	e.EndMedia()
	hears(announcement) // was still queued
	hears(silence)      // empties the resampler
	if !hears(silence) {
		t.Error("no ringback after the end of early media")
	}
}
