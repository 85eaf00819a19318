package bridge

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
)

func simulate(t *testing.T, test func(*testing.T, *room)) {
	synctest.Test(t, func(t *testing.T) { test(t, newRoom(t)) })
}

func TestGroupReceivesAndMixesOnce(t *testing.T) {
	simulate(t, func(t *testing.T, r *room) {
		talker := r.join(400)
		for range 9 {
			r.join(0)
		}
		r.advance(10)
		before := r.hub.Counters()
		r.advance(100)
		if c := r.hub.Counters(); c.PacketsDecoded-before.PacketsDecoded != 100 || c.FramesEncoded-before.FramesEncoded != 100 || c.Sources != 1 {
			t.Errorf("counters went from %+v to %+v", before, c)
		}
		talker.expect("talking", remoteHz)
		subscriptions := len(talker.tracks)
		for _, c := range r.callers[1:] {
			subscriptions += len(c.tracks)
			if c.expect("listening", 400, remoteHz); c.SharedStream() == nil || c.SharedStream() != r.callers[1].SharedStream() {
				t.Error("a listener has a mix of its own")
			}
			if len(c.sent) != 3 || c.sent[2].Timestamp-c.sent[1].Timestamp != 48000 || c.sent[2].Level != codec.SilentLevel {
				t.Errorf("a listener sent %+v", c.sent)
			}
		}
		if subscriptions != receiverCount || talker.SharedStream() != nil {
			t.Errorf("%d subscriptions, or the talker gets the shared mix", subscriptions)
		}
		for _, c := range r.callers {
			c.Close()
		}
		if r.hub.Counters().Sources != 0 || len(r.hub.groups) != 0 {
			t.Error("the group outlives its callers")
		}
	})
}

// A caller who is alone does not hear a dead line.
func TestComfortNoise(t *testing.T) {
	simulate(t, func(t *testing.T, r *room) {
		c := r.join(400)
		r.key = audioport.KeyID{}
		r.advance(5)
		if level := codec.MeasureLevel(c.out[:]); level < 60 || level > 72 {
			t.Errorf("level = -%d dBov", level)
		}
	})
}

func TestReceiverLeavesWithoutGap(t *testing.T) {
	for name, leave := range map[string]func(*caller){
		"hangs up":        (*caller).Close,
		"is removed":      func(c *caller) { c.port.Store(nil) },
		"is moved":        func(c *caller) { c.update(func(s *audioport.State) { s.Breakout = "side" }) },
		"loses signaling": func(c *caller) { c.update(func(s *audioport.State) { s.Signaling = false }) },
	} {
		simulate(t, func(t *testing.T, r *room) {
			leavers, stayer := []*caller{r.join(0), r.join(0), r.join(0)}, r.join(0)
			r.advance(120) // until the jitter buffer has no reserve
			for _, c := range leavers {
				c.cut = true
				leave(c)
				for range 5 {
					before := r.hub.Counters().PacketsDecoded
					if r.advance(1); stayer.measure(remoteHz) < 0.8 || r.hub.Counters().PacketsDecoded != before+1 {
						t.Fatalf("the receiver %s: gap at tick %d", name, r.tick)
					}
				}
			}
		})
	}
}

func TestStandbyReplacesFailedReceiver(t *testing.T) {
	for name, fail := range map[string]func(*caller){
		"no packets": func(c *caller) { c.cut = true },
		"no key":     func(c *caller) { c.keys[0] = secondKey },
	} {
		simulate(t, func(t *testing.T, r *room) {
			active, other := r.join(0), r.join(0)
			r.advance(20)
			before := r.hub.Counters().PacketsDecoded
			fail(active)
			r.advance(6)
			if other.expect(name, remoteHz); r.hub.Counters().PacketsDecoded != before+6 {
				t.Errorf("%s: packets were lost or repeated", name)
			}
		})
	}
}

func TestReplayToNextReceiverIsNotHeard(t *testing.T) {
	simulate(t, func(_ *testing.T, r *room) {
		active, other := r.join(0), r.join(0)
		r.advance(30)
		active.Close()
		r.counter = 0
		r.advance(20)
		other.expect("old frames")
		r.advance(20)
		other.expect("new frames", remoteHz)
	})
}

func TestExcludedCallerIsCutOffAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		exclude    func(*caller)
		stillHears bool
	}{
		"muted by keypad":         {func(c *caller) { c.SetMuted(true) }, true},
		"muted by the host":       {func(c *caller) { c.update(func(s *audioport.State) { s.Muted = true }) }, true},
		"muted and not told":      {func(c *caller) { c.room.roster[3].Tracks[0].Muted = true }, true},
		"removed or waiting":      {func(c *caller) { c.port.Store(nil) }, false},
		"removed and not told":    {func(c *caller) { c.room.roster = c.room.roster[:3] }, false},
		"in a breakout room":      {func(c *caller) { c.update(func(s *audioport.State) { s.Breakout = "side" }) }, false},
		"cut off from the server": {func(c *caller) { c.update(func(s *audioport.State) { s.Media = false }) }, false},
	} {
		simulate(t, func(t *testing.T, r *room) {
			talker, listener, excluded := r.join(300), r.join(0), r.join(400)
			r.advance(20)
			listener.expect("before", 300, 400, remoteHz)
			c.exclude(excluded)
			r.announceRoster()
			excluded.sent = nil
			for range 5 {
				r.advance(1)
				talker.expect(name, remoteHz)
				if listener.expect(name, 300, remoteHz); c.stillHears {
					excluded.expect(name, 300, remoteHz)
				} else {
					excluded.expect(name)
				}
			}
			if slices.ContainsFunc(excluded.sent, func(f audioport.OutgoingFrame) bool { return !slices.Equal(f.Data, silentOpusFrame) }) {
				t.Errorf("%s: the caller's audio was sent", name)
			}
		})
	}
}

// The server lists a caller in the room that has other keys, and mixes frames for it into a slot.
func TestOnlyKeyHoldersHear(t *testing.T) {
	for _, foreign := range []audioport.KeyID{{}, secondKey, audioport.Plaintext} {
		simulate(t, func(_ *testing.T, r *room) {
			talker, listener, outsider := r.join(300), r.join(0), r.join(400)
			outsider.keys = []audioport.KeyID{foreign}
			r.advance(20)
			listener.expect("a key holder", 300, remoteHz)
			talker.keys = append(talker.keys, foreign)
			for i := range 20 {
				r.key = []audioport.KeyID{firstKey, foreign}[i%2]
				r.advance(1)
				outsider.expect("an outsider")
			}
		})
	}
}

func TestNewEpochReachesNewcomerWithoutGap(t *testing.T) {
	simulate(t, func(t *testing.T, r *room) {
		old, newcomer := r.join(0), r.join(0)
		old.keys, newcomer.keys = []audioport.KeyID{secondKey, firstKey}, []audioport.KeyID{secondKey}
		r.advance(20)
		r.key = secondKey
		r.advance(1)
		newcomer.expect("buffered audio of the earlier epoch")
		for range 13 { // until a new decoder has taken over
			if r.advance(1); old.measure(remoteHz) < 0.6 { // Opus alone takes a young tone down to 0.76
				t.Errorf("gap at tick %d: amplitude %.2f", r.tick, old.measure(remoteHz))
			}
			old.expect("the change of keys", remoteHz)
		}
		newcomer.expect("its own epoch", remoteHz)
	})
}

// Only audio that is heard is encoded.
func TestLoudestThreeAreEncoded(t *testing.T) {
	simulate(t, func(t *testing.T, r *room) {
		r.key = audioport.KeyID{}
		quiet, second, _, fourth, listener := r.join(300), r.join(400), r.join(500), r.join(0), r.join(0)
		quiet.gain, fourth.gain = 0.3, 0.4
		r.advance(10)
		fourth.hz = 600
		before := r.hub.Counters().FramesEncoded
		r.advance(50)
		if listener.expect("a fourth that is hardly louder", 300, 400, 500); r.hub.Counters().FramesEncoded != before+150 {
			t.Errorf("%d frames encoded in 50 ticks", r.hub.Counters().FramesEncoded-before)
		}
		fourth.gain = 1
		r.advance(3)
		listener.expect("a fourth that is clearly louder", 400, 500, 600)
		second.hz = 0
		r.advance(yieldTicks + 2)
		listener.expect("a pause", 300, 500, 600)
	})
}

func TestLimiterDoesNotClip(t *testing.T) {
	var l limiter
	tone, out, sum := audiotest.Tone(400, codec.Narrowband, 0, frameSamples), make([]int16, frameSamples), make([]int32, frameSamples)
	limit := func(gain int32) {
		for i, sample := range tone {
			sum[i] = gain * int32(sample)
		}
		l.limitFrame(out, sum)
	}
	limit(8)
	if amplitude, harmonic := audiotest.MeasureTone(out, 400, 8000), audiotest.MeasureTone(out, 1200, 8000); amplitude < 3.9 || harmonic > 0.01 {
		t.Errorf("amplitude = %.2f, third harmonic = %.3f", amplitude, harmonic)
	}
	for range 50 {
		limit(1)
	}
	if !slices.Equal(out, tone) {
		t.Error("the gain does not return to 1")
	}
}

func TestEconomyAppliesToTalkers(t *testing.T) {
	simulate(t, func(t *testing.T, r *room) {
		r.key = audioport.KeyID{}
		talker := r.join(300)
		for _, economy := range []bool{false, true, false} {
			r.hub.SetEconomy(economy)
			r.advance(10)
			if toc := talker.sent[len(talker.sent)-1].Data[0]; toc>>3 >= 16 != economy { // CELT (RFC 6716 §3.1)
				t.Errorf("economy is %v, and the TOC byte %#x", economy, toc)
			}
		}
	})
}
