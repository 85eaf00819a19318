package rtpleg

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Lasting overload is noticed, and a stall is not mistaken for it.
func TestOverloadDetection(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		work, stall time.Duration
		stallEvery  int // ticks
		within      int // ticks; 0: never
	}{
		"busy":                   {work: 13 * ms},
		"one long stall":         {work: 13 * ms, stall: time.Minute, stallEvery: 600},
		"interrupted by set-ups": {work: 12 * ms, stall: 8 * ms, stallEvery: 2},
		"a busy machine":         {work: ms, stall: 100 * ms, stallEvery: 15},
		"a stall every 2 s":      {work: ms, stall: 500 * ms, stallEvery: 100},
		"without a reserve":      {work: 15 * ms, within: 30},
		"saturated but punctual": {work: 9 * ms, stall: 9 * ms, stallEvery: 1, within: 50},
		"always behind":          {work: 5 * ms, stall: 150 * ms, stallEvery: 10, within: 250},
		"a fifth of frames lost": {work: ms, stall: 400 * ms, stallEvery: 40, within: 250},
	} {
		var m loadMonitor
		var lag time.Duration
		noticedAt := 0
		for i := 1; i <= 1000 && noticedAt == 0; i++ {
			took := c.work
			if c.stallEvery > 0 && i%c.stallEvery == 0 {
				took += c.stall
			}
			if m.recordTick(tick(lag/codec.FrameDuration), took, c.work); m.overloaded.Load() {
				noticedAt = i
			}
			lag = max(0, min(lag, maxBacklogTicks*codec.FrameDuration)+took-codec.FrameDuration)
		}
		if (noticedAt == 0) != (c.within == 0) || noticedAt > c.within {
			t.Errorf("%s: overloaded at tick %d, want within %d", name, noticedAt, c.within)
		}
		for range lateWindow + recoveryTicks {
			m.recordTick(0, ms, ms)
		}
		if m.overloaded.Load() {
			t.Errorf("%s: no recovery", name)
		}
	}
}

func TestFastSecondsDoNotEndAnOverload(t *testing.T) {
	const ms = time.Millisecond
	var m loadMonitor
	for i, step := range []struct {
		cpu        time.Duration
		seconds    tick
		overloaded bool
	}{
		{11 * ms, 5, false},
		{16 * ms, 1, true},
		{11 * ms, 25, true},
		{11 * ms, 10, false}, // the machine has stayed fast
		{16 * ms, 1, true},
		{9 * ms, 3, false}, // calls have ended
	} {
		for range step.seconds * ticksPerSecond {
			m.recordTick(0, step.cpu, step.cpu)
		}
		if m.overloaded.Load() != step.overloaded {
			t.Errorf("step %d, %+v: overloaded is %v", i, step, m.overloaded.Load())
		}
	}
}

// Calls that outgrow the core lose no tick, as long as they fit with economy.
func TestEconomyPrecedesLoss(t *testing.T) {
	const ms = time.Millisecond
	var m loadMonitor
	var lag time.Duration
	run := func(seconds tick, cost, economyCost time.Duration) (inEconomy tick) {
		for range seconds * ticksPerSecond {
			took := cost
			if m.economy.Load() {
				took, inEconomy = economyCost, inEconomy+1
			}
			m.recordTick(tick(lag/codec.FrameDuration), took, took)
			if lag = max(0, lag+took-codec.FrameDuration); lag > maxBacklogTicks*codec.FrameDuration {
				t.Fatalf("ticks of %v are skipped", cost)
			}
			if m.economy.Load() && !m.overloaded.Load() {
				t.Fatal("the time that economy saves goes to further calls")
			}
		}
		return inEconomy
	}
	if lag = 150 * ms; run(5, ms, ms)+run(5, 19*ms, 9*ms) > 0 {
		t.Error("economy for calls that fit")
	}
	if run(100, 28*ms, 9*ms); !m.overloaded.Load() {
		t.Error("calls that need economy are no overload")
	}
	if run(5, 28*ms, 16*ms); run(100, 28*ms, 16*ms) != 100*ticksPerSecond {
		t.Error("economy is interrupted although the calls hardly fit with it")
	}
	if run(4, ms, ms); m.economy.Load() || m.overloaded.Load() {
		t.Error("no prompt recovery after the calls have ended")
	}
	run(5, 28*ms, 16*ms)
	if run(35, 9*ms, 6*ms); m.economy.Load() || m.overloaded.Load() {
		t.Error("no recovery at a moderate load")
	}
}

func TestSetupsWaitForSpareTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newSetupPacer()
		for range 300 {
			go func() { _, _ = p.beginSetup(t.Context()) }()
		}
		for _, step := range []struct {
			spare   time.Duration
			waiting int64
			full    bool
		}{
			{setupCost, 200, false},
			{-time.Second, 200 - int64(100*minSetupTime/setupCost), true}, // answered calls do not starve
			{2 * setupCost, 0, false},
		} {
			for range 100 {
				synctest.Wait()
				p.addSpareTime(step.spare)
			}
			if synctest.Wait(); p.waiting.Load() != step.waiting || p.full.Load() != step.full {
				t.Errorf("%+v: %d wait, full: %v", step, p.waiting.Load(), p.full.Load())
			}
		}
	})
}

func TestSlowSetupsRefuseFurtherCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newSetupPacer()
		begin := func() func() {
			p.addSpareTime(setupCost)
			finish, err := p.beginSetup(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return finish
		}
		var finishLast func()
		for range minFullQueue {
			begin()()
			finishLast = begin()
		}
		if p.isBacklogged() {
			t.Error("set-ups that have just begun are a backlog")
		}
		if <-time.After(maxSetupTime + time.Second); !p.isBacklogged() {
			t.Error("overdue set-ups are no backlog")
		}
		finishLast()
		if finishLast(); p.isBacklogged() || p.overdue.Load() != minFullQueue-1 {
			t.Errorf("%d set-ups are overdue after one has finished", p.overdue.Load())
		}
	})
}

func TestEveryLegRunsOncePerTick(t *testing.T) {
	r := newRig(t)
	r.engine.clock.workers = append(r.engine.clock.workers, make([]worker, 2)...)
	var legs []*endpoint
	for p := r.newPhone("127.0.0.1"); len(legs) < 3*batchLegs+5; {
		legs = append(legs, r.newEndpoint(440, Config{}))
		r.answer(legs[len(legs)-1], p.makeOffer("a=rtcp-mux"))
	}
	r.advance(5)
	for i, e := range legs {
		if e.played != 5*160 {
			t.Errorf("leg %d played %d samples in 5 ticks", i, e.played)
		}
	}
}
