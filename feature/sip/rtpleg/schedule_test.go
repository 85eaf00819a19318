package rtpleg

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// costlyProcessor takes simulated time for each frame, and notes the longest gap between two.
type costlyProcessor struct {
	cost, longestGap time.Duration
	frames           tick
	last             time.Time
}

func (p *costlyProcessor) ProcessFrame(_, _ []int16) {
	if p.frames++; p.frames > 1 {
		p.longestGap = max(p.longestGap, time.Since(p.last))
	}
	p.last = time.Now()
	<-time.After(p.cost)
}

// runOverload runs 60 calls that need three cores on one, and then a leg and a task that began last.
func runOverload(t *testing.T, duration time.Duration, emergency bool) (r *rig, oldest, leg, task *costlyProcessor) {
	r = newRig(t)
	r.engine.clock.close()
	r.engine.clock.workers = make([]worker, 1)
	addLeg := func(cfg Config) *costlyProcessor {
		e, p := r.newEndpoint(0, cfg), &costlyProcessor{cost: time.Millisecond}
		r.answer(e, makeOffer("127.0.0.1", "m=audio 9 RTP/AVP 0", "a=sendonly"))
		e.SetProcessor(p)
		return p
	}
	oldest = addLeg(Config{})
	for range 59 {
		addLeg(Config{})
	}
	isEmergency := func() bool { return emergency }
	leg, task = addLeg(Config{IsEmergency: isEmergency}), new(costlyProcessor)
	r.engine.AddTask(isEmergency, func() { task.ProcessFrame(nil, nil) })
	stop := make(chan struct{})
	time.AfterFunc(duration, func() { close(stop) })
	r.engine.clock.run(stop)
	return r, oldest, leg, task
}

// C13: the other calls lose frames instead.
func TestEmergencyCallKeepsItsAudio(t *testing.T) {
	const duration, frames = 5 * time.Second, 5 * ticksPerSecond
	synctest.Test(t, func(t *testing.T) {
		r, _, leg, _ := runOverload(t, duration, false)
		if c := r.engine.Counters(); leg.frames > frames/2 || c.FramesOmitted > 0 {
			t.Fatalf("an ordinary call has %d of %d frames; %+v", leg.frames, frames, c)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		r, oldest, leg, task := runOverload(t, duration, true)
		for name, p := range map[string]*costlyProcessor{"the emergency leg": leg, "the emergency task": task, "the oldest call": oldest} {
			if p.frames < frames-2 || p.longestGap > maxEmergencyDelay+codec.FrameDuration/4 {
				t.Errorf("%s has %d of %d frames, and a gap of %v", name, p.frames, frames, p.longestGap)
			}
		}
		if c := r.engine.Counters(); c.EmergencyLegs != 2 || c.FramesOmitted == 0 {
			t.Errorf("counters are %+v", c)
		}
		if e := r.engine; !e.IsOverloaded() || !e.NeedsEconomy() || e.Headroom() >= 0 {
			t.Error("leaving calls out hides the overload")
		}
	})
}

func TestHeadroomEndsOnlyIfEconomyIsNotEnough(t *testing.T) {
	const ms = time.Millisecond
	var m loadMonitor
	var lag time.Duration
	for _, step := range []struct {
		stall, cost, economyCost time.Duration
		lowest, last             int32
	}{
		{stall: 200 * ms, cost: 5 * ms, lowest: 1, last: 1},
		{cost: 26 * ms, economyCost: 18 * ms, lowest: 0, last: 0},
		{cost: 40 * ms, economyCost: 28 * ms, lowest: -1, last: -1},
		{cost: 21 * ms, economyCost: 15 * ms, lowest: 0, last: 1},
	} {
		lowest := int32(1)
		lag += step.stall
		for range 5 * ticksPerSecond {
			took := step.cost
			if m.economy.Load() {
				took = step.economyCost
			}
			m.recordTick(tick(lag/codec.FrameDuration), took, took)
			lag = max(0, min(lag, maxBacklogTicks*codec.FrameDuration)+took-codec.FrameDuration)
			lowest = min(lowest, m.headroom.Load())
		}
		if last := m.headroom.Load(); lowest != step.lowest || last != step.last {
			t.Errorf("%+v: the lowest headroom is %d, and the last %d", step, lowest, last)
		}
	}
}
