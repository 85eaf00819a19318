package bwe_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// Where there is no sound, nothing leaves while the path is taken for full, and so there is nothing that a feedback could be on. When
// what was under way is lost, no feedback ends that.
func TestNothingEndsIt(t *testing.T) {
	for name, c := range map[string]struct {
		waits func(i int64) time.Duration // how long the i-th of the last packets is under way; 0: for ever
		held  bool
		most  time.Duration
	}{
		"all of a burst but the first is lost": {func(i int64) time.Duration { return []time.Duration{10 * ms, 0}[min(i, 1)] }, false, 300 * ms},
		"a deep queue":                         {func(i int64) time.Duration { return 10*ms + time.Duration(i*8)*ms }, true, 800 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			e := bwe.New(bwe.Config{Start: 3_000_000})
			var rec rtcp.TWCCRecorder
			now, seq := mono.Time(second), uint16(0)
			send := func(way time.Duration) {
				e.Sent(seq, 1200, now)
				if way > 0 {
					rec.Received(seq, now.Add(way))
				}
				seq++
				now = now.Add(5 * ms)
			}
			report := func() {
				for it := rtcp.NewIterator(rec.Append(nil, 1, 2, 1100)); it.Next(); {
					if f, ok := rtcp.ParseTWCC(it.Packet); ok {
						e.TransportFeedback(f, now)
					}
				}
				e.Tick(now)
			}
			for i := range 1000 {
				send(10 * ms)
				if i%10 == 9 {
					report()
				}
			}
			if e.ShouldPauseVideo() {
				t.Fatal("a path without a queue is full")
			}
			for i := range int64(40) {
				send(c.waits(i))
			}
			report()
			if !e.ShouldPauseVideo() || e.Draining() != c.held {
				t.Fatalf("congested %t, draining %t", e.ShouldPauseVideo(), e.Draining())
			}
			until := now
			for e.ShouldPauseVideo() && until.Sub(now) < 10*second {
				until = until.Add(10 * ms)
				e.Tick(until)
			}
			t.Logf("media waits for %d ms", int64(until.Sub(now)/ms))
			if until.Sub(now) > c.most {
				t.Errorf("media waits for %d ms", int64(until.Sub(now)/ms))
			}
		})
	}
}

// Silence after a packet that was lost is not a path that has gone: what was known of it is known when somebody speaks again.
func TestSilenceIsNoBlackout(t *testing.T) {
	e := bwe.New(bwe.Config{Start: 3_000_000})
	var rec rtcp.TWCCRecorder
	now := mono.Time(second)
	for seq := range uint16(1000) {
		e.Sent(seq, 1200, now)
		if seq < 999 {
			rec.Received(seq, now.Add(10*ms))
		}
		now = now.Add(5 * ms)
		if seq%10 == 9 {
			for it := rtcp.NewIterator(rec.Append(nil, 1, 2, 1100)); it.Next(); {
				if f, ok := rtcp.ParseTWCC(it.Packet); ok {
					e.TransportFeedback(f, now)
				}
			}
		}
	}
	before := e.Target()
	looks := 0
	for end := now.Add(30 * second); now < end; looks++ {
		now = min(end, max(e.Tick(now), now.Add(ms)))
	}
	if after := e.Target(); after < before/2 {
		t.Errorf("%.0f bit/s after 30 s of silence, %.0f before", after, before)
	}
	if looks > 20 {
		t.Errorf("%d looks at nothing", looks)
	}
}

// A receiver may be busy with something else while packets lie at its socket. Its feedback then lacks the last of them, as behind a
// queue that has just begun; but of many packets a queue lets some through, and late.
func TestReceiverThatLooksAway(t *testing.T) {
	for name, c := range map[string]struct {
		every  time.Duration   // a packet leaves
		away   []time.Duration // at the end of each feedback
		paused bool
	}{
		"many packets, for a moment":     {ms, []time.Duration{30 * ms}, false},
		"few packets: it may be a queue": {8 * ms, []time.Duration{30 * ms}, true},
		"for long":                       {ms, []time.Duration{90 * ms}, true},
		"for a moment, then for long":    {ms, []time.Duration{30 * ms, 90 * ms}, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := bwe.New(bwe.Config{Start: 3_000_000})
			var rec rtcp.TWCCRecorder
			now, seq := mono.Time(second), uint16(0)
			run := func(until, seen mono.Time) {
				for ; now < until; now = now.Add(c.every) {
					if e.Sent(seq, 1200, now); now < seen {
						rec.Received(seq, now.Add(5*ms))
					}
					seq++
				}
				for it := rtcp.NewIterator(rec.Append(nil, 1, 2, 1100)); it.Next(); {
					if f, ok := rtcp.ParseTWCC(it.Packet); ok {
						e.TransportFeedback(f, now.Add(5*ms))
					}
				}
			}
			for range 50 {
				run(now.Add(100*ms), now.Add(100*ms))
			}
			if e.ShouldPauseVideo() {
				t.Fatal("a path without a queue is full")
			}
			for _, away := range c.away {
				run(now.Add(100*ms), now.Add(100*ms).Add(-away))
			}
			if e.ShouldPauseVideo() != c.paused {
				t.Errorf("media waits: %t", e.ShouldPauseVideo())
			}
		})
	}
}

// On a path that loses packets at random reports are lost, too, several running in a burst. Media goes on meanwhile, for a second more
// than where nothing was ever lost.
func TestReportsAreLostAsWell(t *testing.T) {
	for name, c := range map[string]struct {
		lost        uint16        // one in so many
		least, most time.Duration // how long nothing has been heard when media begins to wait
	}{
		"a good path":         {0, 200 * ms, 700 * ms},
		"a path that loses":   {10, 1200 * ms, 1700 * ms},
		"now and then a loss": {100, 200 * ms, 700 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			e := bwe.New(bwe.Config{Start: 1_000_000})
			var rec rtcp.TWCCRecorder
			now, seq := mono.Time(second), uint16(0)
			send := func() {
				e.Sent(seq, 1200, now)
				if c.lost == 0 || seq%c.lost != 0 {
					rec.Received(seq, now.Add(10*ms))
				}
				seq++
				now = now.Add(10 * ms)
			}
			for i := range 1000 {
				send()
				if i%10 == 9 {
					for it := rtcp.NewIterator(rec.Append(nil, 1, 2, 1100)); it.Next(); {
						if f, ok := rtcp.ParseTWCC(it.Packet); ok {
							e.TransportFeedback(f, now)
						}
					}
					e.Tick(now)
				}
			}
			from := now
			for !e.ShouldPauseVideo() && now.Sub(from) < 5*second {
				send()
				e.Tick(now)
			}
			if d := now.Sub(from); d < c.least || d > c.most {
				t.Errorf("media waits after %d ms of silence", d/ms)
			}
		})
	}
}
