package bwe

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// These tests drive each part of the estimator alone.

const (
	ms     = time.Millisecond
	origin = mono.Time(100 * time.Second)
)

var testTiming = feedbackTiming{rtt: 40 * ms, interval: 50 * ms, count: 100, lastAt: origin}

func TestRateControllerTransitions(t *testing.T) {
	type step struct {
		after       time.Duration
		usage       usage
		queue       time.Duration
		sent, acked Bitrate
		lost        bool
		state       rateState
		low, high   Bitrate // bounds of the target
	}
	severe := step{50 * ms, usageSevere, 300 * ms, Mbps, 500 * Kbps, false, stateDrain, 425 * Kbps, 425 * Kbps}
	overuse := step{50 * ms, usageOveruse, 80 * ms, Mbps, 800 * Kbps, false, stateDecrease, 680 * Kbps, 680 * Kbps}
	standing := step{400 * ms, usageSevere, 300 * ms, 50 * Kbps, 50 * Kbps, false, stateCompete, 425 * Kbps, 425 * Kbps}
	peak := step{50 * ms, usageSevere, 300 * ms, Mbps, 500 * Kbps, false, stateDrain, 425 * Kbps, 425 * Kbps}
	for name, steps := range map[string][]step{
		"a target in use grows":        {{250 * ms, usageNormal, 0, Mbps, Mbps, false, stateIncrease, 1019 * Kbps, 1021 * Kbps}},
		"an unused target stays":       {{250 * ms, usageNormal, 0, 500 * Kbps, 500 * Kbps, false, stateHold, Mbps, Mbps}},
		"an elevated delay holds":      {{250 * ms, usageElevated, 30 * ms, Mbps, Mbps, false, stateHold, Mbps, Mbps}},
		"one decrease per response":    {overuse, {50 * ms, usageOveruse, 90 * ms, Mbps, 600 * Kbps, false, stateDecrease, 680 * Kbps, 680 * Kbps}},
		"additive near the capacity":   {overuse, {100 * ms, usageNormal, 0, 680 * Kbps, 680 * Kbps, false, stateIncrease, 720 * Kbps, 740 * Kbps}},
		"a drained queue ends a drain": {severe, peak, {100 * ms, usageElevated, 50 * ms, Mbps, 500 * Kbps, false, stateHold, 425 * Kbps, 425 * Kbps}},
		"displaced by another flow":    {overuse, {sec, usageOveruse, 80 * ms, 300 * Kbps, 300 * Kbps, false, stateCompete, 680 * Kbps, 680 * Kbps}},
		"a queue outlasts decreases":   {overuse, {2 * sec, usageElevated, 40 * ms, 500 * Kbps, 500 * Kbps, false, stateCompete, 680 * Kbps, Mbps}},
		"a pause does not drain the queue": {
			severe, peak, standing,
			{sec, usageSevere, 300 * ms, 400 * Kbps, 400 * Kbps, true, stateCompete, 318 * Kbps, 319 * Kbps},
			{3 * sec, usageNormal, 0, 100 * Kbps, 100 * Kbps, false, stateHold, 318 * Kbps, 319 * Kbps},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, now := newRateController(Config{Start: Mbps, Min: 50 * Kbps, Max: 30 * Mbps}), origin
			c.emptyAt, c.increasedAt = now, now
			for i, s := range steps {
				now = now.Add(s.after)
				o := observation{
					feedbackTiming: testTiming, now: now, sent: s.sent, recentSent: s.sent, acked: s.acked, recentAcked: s.acked, burstRate: s.acked,
					queue: s.queue, latest: s.queue, threshold: minThreshold, groupSentAt: now.Add(-50 * ms),
				}
				if s.lost {
					o.lostAt = now
				}
				if c.update(s.usage, &o); c.state != s.state || c.target < s.low-1 || c.target > s.high+1 {
					t.Fatalf("step %d: state %d with %.0f bit/s, want %+v", i, c.state, c.target, s)
				}
			}
		})
	}
}

const sec = time.Second

func TestDelayDetectorSignals(t *testing.T) {
	var d delayDetector
	d.reset()
	now := origin
	for i, step := range []struct {
		queue time.Duration
		want  usage
	}{
		{0, usageNormal},
		{20 * ms, usageNormal},
		{30 * ms, usageElevated},
		{31 * ms, usageElevated},
		{40 * ms, usageOveruse},
		{200 * ms, usageSevere},
	} {
		for range 10 {
			now = now.Add(10 * ms)
			d.addPacket(packetResult{now, now.Add(time.Hour + step.queue), packetSize}) // the clocks are an hour apart
		}
		if got := d.detect(true); got != step.want || d.queue() != step.queue {
			t.Errorf("step %d: usage %d with a queue of %v, want %+v", i, got, d.queue(), step)
		}
	}
}

func TestLossControllerTellsALimitFromInherentLoss(t *testing.T) {
	for want, lostOnTrial := range map[lossVerdict]int{lossConfirmed: 0, lossInherent: 10_000} {
		var c lossController
		now := origin
		update := func(sent, lost int) (lossVerdict, Bitrate) {
			c.sample, now = lossSample{first: now, last: now.Add(sec), packets: 100, sent: sent, lost: lost}, now.Add(sec)
			return c.update(Mbps, &observation{feedbackTiming: testTiming, now: now, recentAcked: Mbps})
		}
		if verdict, _ := update(125_000, 25_000); verdict != lossUnchanged {
			t.Fatalf("verdict %d after one sample", verdict)
		}
		if verdict, rate := update(125_000, 25_000); verdict != lossSuspected || rate != 800*Kbps {
			t.Fatalf("verdict %d with %.0f bit/s after two samples", verdict, rate)
		}
		got, _ := update(50_000, lostOnTrial)
		if got == lossUnchanged {
			got, _ = update(50_000, lostOnTrial)
		}
		if got != want || c.isOnTrial() {
			t.Errorf("verdict %d, want %d", got, want)
		}
	}
}

func TestProbeControllerMeasuresTheLink(t *testing.T) {
	for link, want := range map[Bitrate]probeResult{20 * Mbps: probePassed, 1500 * Kbps: probeSaturated} {
		c, now, free := probeController{initial: true}, origin, origin
		c.wanted = 4 * Mbps
		for c.start(Mbps, 30*Mbps, Mbps, 0, testTiming, now); c.state == probeSending; now = now.Add(probeInterval) {
			for c.poll(now) > 0 {
				id := c.addSent(300, now)
				free = max(free, now).Add(link.TimeFor(300))
				c.cluster.addReceived(id, packetResult{now, free, 300})
			}
		}
		got, rate := c.evaluate(&observation{feedbackTiming: testTiming, now: now}, 0, minLimitLoss, 0)
		if shown := min(link, initialProbeFactor*Mbps); got != want || rate < 0.95*shown || rate > 1.05*shown {
			t.Errorf("%.0f bit/s: result %d with %.0f bit/s", link, got, rate)
		}
		if c.backOff(Mbps, now); c.isDue(now.Add(sec)) || !c.isDue(now.Add(2*sec)) {
			t.Error("the wait after a decrease to 1 Mbit/s is not two seconds")
		}
	}
}

func TestBucketDetectorLengthensProbes(t *testing.T) {
	b := bucketDetector{passedRate: 2 * Mbps, passedAt: origin}
	if b.lengthenProbesIfMisled(1800*Kbps, origin.Add(sec)); b.startProbe(origin.Add(sec)) != minProbeTime {
		t.Error("a mild decrease makes probes long")
	}
	if b.lengthenProbesIfMisled(400*Kbps, origin.Add(sec)); b.startProbe(origin.Add(sec)) != 2*sec {
		t.Error("a probe does not last twice as long as the bucket did")
	}
	if b.startProbe(origin.Add(2*bucketMemory)) != minProbeTime {
		t.Error("probes stay long")
	}
}

func TestStallDetectorTellsAStallFromAQueue(t *testing.T) {
	for want, delay := range map[bool]func(sent time.Duration) time.Duration{
		true:  func(sent time.Duration) time.Duration { return 200*ms - sent },            // all arrive at once
		false: func(sent time.Duration) time.Duration { return min(sent, 100*ms-sent/2) }, // a queue grows and drains
	} {
		s := stallDetector{lastArrival: origin}
		for sent := 5 * ms; sent <= 200*ms; sent += 5 * ms {
			s.addPacket(packetResult{origin.Add(sent), origin.Add(sent + delay(sent)), packetSize}, delay(sent))
		}
		if s.ended != want {
			t.Errorf("a stall has ended: %t, want %t", s.ended, want)
		}
	}
}

func TestFeedbackMonitorPausesForOneFeedback(t *testing.T) {
	var m feedbackMonitor
	o := observation{feedbackTiming: testTiming, now: origin, recentSent: Mbps, inFlight: 10 * packetSize}
	for i, step := range []struct {
		lateness    time.Duration
		gap, paused bool
	}{{5 * ms, false, false}, {80 * ms, true, true}, {130 * ms, true, false}, {0, false, false}} {
		if o.lateness = step.lateness; m.checkGap(&o, false) != step.gap || m.paused != step.paused {
			t.Errorf("step %d: paused is %t, want %+v", i, m.paused, step)
		}
	}
}

func TestRateControllerSpecialCases(t *testing.T) {
	newController := func(floor Bitrate) *rateController {
		c := newRateController(Config{Start: Mbps, Min: 50 * Kbps, Max: 30 * Mbps})
		c.floor = floor
		return &c
	}
	observe := func(acked Bitrate) *observation {
		return &observation{
			feedbackTiming: testTiming, now: origin, sent: Mbps, recentSent: Mbps, acked: acked, recentAcked: acked, burstRate: acked,
			threshold: minThreshold, latestSentAt: origin.Add(-300 * ms), latest: 300 * ms, inFlight: 50_000,
		}
	}
	expect := func(name string, got, want Bitrate) {
		t.Helper()
		if got < want-1 || got > want+1 {
			t.Errorf("%s: %.0f bit/s, want %.0f", name, got, want)
		}
	}

	c, o := newController(0), observe(10*Kbps)
	c.enterDrain(o)
	expect("a very low first measurement is bounded", c.target, beta*minFirstRate*Mbps)

	c, o = newController(400*Kbps), observe(200*Kbps)
	c.enterDrain(o)
	expect("a decrease stops at the floor", c.target, 400*Kbps)
	c.updateDrain(o)
	o.latest, o.backlog = 0, 50_000
	if c.updateDrain(o); c.state != stateDrain {
		t.Error("the drain has ended with a second of backlog in flight")
	}
	o.backlog = 0
	c.updateDrain(o)
	expect("a drained queue overrides the floor", c.target, beta*200*Kbps)

	c, o = newController(400*Kbps), observe(400*Kbps)
	c.target, c.decreases.ackedBefore = 100*Kbps, Mbps
	c.enterCompete(o)
	expect("competing takes back bitrate", c.target, 600*Kbps)
	o.now, o.wanted, o.acked = origin.Add(100*ms), 620*Kbps, 100*Kbps
	c.updateCompete(o)
	expect("competing grows to the next layer", c.target, 620*Kbps)
	o.loss = 0.5
	expect("heavy loss overrides the floor", c.findCompeteFloor(o), 0)

	// The backlog drains at 400 kbit/s, so the bytes in flight take a second.
	for name, x := range map[string]struct {
		repeated, lost bool
		want           time.Duration
	}{"predicted": {want: 940 * ms}, "after loss": {lost: true, want: 540 * ms}, "repeated": {repeated: true, want: maxDrainTime}} {
		c, o = newController(0), observe(400*Kbps)
		c.enterDrain(o)
		c.drain.first, c.drain.last = packetResult{sent: 1, arrival: origin}, packetResult{sent: 1, arrival: origin.Add(100 * ms)}
		c.drain.bytes, c.drain.peak, c.decreases.isRepeated, o.now = 5000, 600*ms, x.repeated, origin.Add(maxDrainPause)
		if x.lost {
			o.lostAt = o.now
		}
		if got := c.checkDrainTimers(o).Sub(origin); got != x.want {
			t.Errorf("%s: the drain ends after %v, want %v", name, got, x.want)
		}
	}
}

// Severe loss needs no second sample. That sample may include the emptying of a token bucket, so loss at a
// lower bitrate is then a reason for another decrease, and not inherent.
func TestLossControllerSpecialCases(t *testing.T) {
	var c lossController
	for i, sent := range []int{250_000, 100_000} {
		c.sample = lossSample{first: origin, last: origin.Add(sec), packets: 100, sent: sent, lost: sent / 2}
		if got, _ := c.update(2*Mbps, &observation{now: origin, recentAcked: 2 * Mbps}); got != lossSuspected {
			t.Errorf("sample %d: verdict %d", i, got)
		}
	}
}
