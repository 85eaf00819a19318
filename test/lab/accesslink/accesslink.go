// Package accesslink models one direction of a participant's link, without a clock or I/O. The simulated
// tests of the SFU and the shaper of `make quality` share it.
package accesslink

import "math/rand/v2"

// Profile describes a link. Times are in milliseconds, rates in kbit/s and sizes in bytes. The zero value
// is a perfect link. No link reorders packets.
type Profile struct {
	Seed  uint64
	Delay float64

	// Loss is the fraction of packets that are lost, in runs of the mean length LossRun, or independently.
	Loss, LossRun float64

	// The bottleneck has each of Rates for one Step, and then repeats them. It drops what does not fit into Buffer.
	Rates        []float64
	Step, Buffer float64

	// Police is the rate of a token bucket of the size Bucket that has no queue.
	Police, Bucket float64

	// A radio transmits at random intervals with the mean Jitter, and not for Stall at the end of each StallPeriod.
	Jitter, Stall, StallPeriod float64
}

// Link is a direction's state.
type Link struct {
	profile       Profile
	losses, radio *rand.Rand
	since         float64 // when the profile was set
	inRun         bool    // the last packet was lost

	tokens, tokensAt float64
	turn             float64 // the radio's next transmission
	queue            []departure
	queued           float64
	lastArrival      float64
}

type departure struct{ at, size float64 }

// SetProfile changes the link, which keeps the packets that it has queued. It must precede Admit.
func (l *Link) SetProfile(p Profile, now float64) {
	l.profile, l.since, l.turn, l.tokens, l.tokensAt = p, now, now, p.Bucket, now
	l.losses, l.radio = rand.New(rand.NewPCG(p.Seed, 1)), rand.New(rand.NewPCG(p.Seed, 2))
}

// Admit returns when an IP packet arrives at the other end, or false if it is dropped.
func (l *Link) Admit(bytes int, now float64) (arrival float64, ok bool) {
	p, size := &l.profile, float64(bytes)
	for len(l.queue) > 0 && l.queue[0].at <= now {
		l.queued, l.queue = l.queued-l.queue[0].size, l.queue[1:]
	}
	l.tokens, l.tokensAt = min(p.Bucket, l.tokens+(now-l.tokensAt)*p.Police/8), now
	if l.drawLoss() || p.Police > 0 && l.tokens < size || p.Buffer > 0 && l.queued+size > p.Buffer {
		return 0, false
	}
	at := l.findStart(now)
	if len(p.Rates) > 0 {
		at += size * 8 / p.Rates[int((at-l.since)/max(p.Step, 1))%len(p.Rates)]
	}
	l.tokens, l.queued, l.queue = l.tokens-size, l.queued+size, append(l.queue, departure{at, size})
	l.lastArrival = max(l.lastArrival, at+p.Delay)
	return l.lastArrival, true
}

// drawLoss steps a Gilbert model.
func (l *Link) drawLoss() bool {
	chance := l.profile.Loss
	if run := l.profile.LossRun; run > 1 && l.inRun {
		chance = 1 - 1/run
	} else if run > 1 {
		chance /= run * (1 - chance)
	}
	l.inRun = l.losses.Float64() < chance
	return l.inRun
}

// findStart returns when the transmission of the next packet starts.
func (l *Link) findStart(now float64) float64 {
	p, at := &l.profile, now
	if len(l.queue) > 0 {
		at = l.queue[len(l.queue)-1].at
	} else if p.Jitter > 0 {
		for l.turn < now {
			l.turn += l.radio.ExpFloat64() * p.Jitter
		}
		at = l.turn
	}
	if p.Stall > 0 {
		if end := l.since + float64(int((at-l.since)/p.StallPeriod)+1)*p.StallPeriod; at > end-p.Stall {
			at = end
		}
	}
	return at
}
