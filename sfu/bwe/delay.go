package bwe

import (
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// The baseline is the minimum delay of the last 24 s, so that clock drift is forgotten.
	baselineSlots    = 8
	baselineSlotTime = 3 * time.Second
	// burstTime is the span of send times that make one packet group (GCC §5.2).
	burstTime = 5 * time.Millisecond
	// The queuing delay is the minimum over the groups of filterTime, and over at least minFilterGroups.
	filterTime      = 60 * time.Millisecond
	minFilterGroups = 5
	keptGroups      = 16
	keptPackets     = 8
	// minThreshold is the overuse threshold on a path without jitter. A frame may queue for that long.
	minThreshold = 25 * time.Millisecond
	// The jitter and the noise are averaged over so many samples that one host pause adds under 8 ms to the threshold (TestJitter).
	jitterSamples, noiseSamples = 32, 64
	// deepQueue is the delay beyond the threshold from which overuse is severe.
	deepQueue = 150 * time.Millisecond
	// maxHostPause is how long a busy host is expected to leave packets in a socket.
	maxHostPause = 60 * time.Millisecond
	// maxCapacityDrop is the largest factor by which a path is expected to slow down between two packets.
	maxCapacityDrop = 12
	// minLateBytes is how much data must be late to show a queue: more than two packets.
	minLateBytes = 3000
	// A delay is level while it stays within levelRange plus twice the jitter. After routeSettleTime it is a new
	// route. On a nearly full path a queue can stay level too, so that is assumed only once in routeInterval (TestPauses).
	levelRange      = 12 * time.Millisecond
	routeSettleTime = 150 * time.Millisecond
	routeInterval   = 30 * time.Second
	// maxDelayJump is the change of delay beyond which the receiver's clock must have been reset.
	maxDelayJump = 10 * time.Second
	unknownDelay = time.Duration(math.MaxInt64)
)

// usage is the delay detector's signal to the rate controller.
type usage uint8

const (
	usageNormal   usage = iota // the queuing delay is at or below the threshold
	usageElevated              // it is above, but for the first time, or small and not rising
	usageOveruse               // it is above in two feedback packets in a row, and rising or twice the threshold
	usageSevere                // the queue is deep, or the capacity has dropped sharply
)

// delayDetector measures the queuing delay, as the one-way delay above its recent minimum (the baseline).
// GCC uses the gradient of the delay instead. A level has two advantages: the minimum over several packets
// is nearly free of jitter, and a lost feedback packet cannot hide it.
type delayDetector struct {
	minima      [baselineSlots]time.Duration
	slot        int64 // number of the newest of minima
	baseline    time.Duration
	groups      [keptGroups]packetGroup
	groupCount  int64
	packets     [keptPackets]packetResult
	packetCount int64
	last        time.Duration // delay of the last packet
	lastSent    mono.Time
	jitter      smoothedDelay // between packets
	noise       smoothedDelay // between feedback packets: jitter that many packets share, as on Wi-Fi (TestJitter)
	level       delayLevel
	routeAt     mono.Time // when the baseline was last moved
	// The results for the previous feedback packet.
	lastQueue time.Duration
	wasAbove  bool // the queuing delay was above the threshold
}

type packetGroup struct {
	sent  mono.Time     // of its first packet
	delay time.Duration // the minimum of its packets
}

// delayLevel is a run of packet groups with about the same delay.
type delayLevel struct {
	low, high time.Duration
	rise      time.Duration // above the previous level
	since     mono.Time     // send time of the first group
	groups    int
}

func (l *delayLevel) addGroup(g *packetGroup, tolerance time.Duration) {
	if low, high := min(l.low, g.delay), max(l.high, g.delay); l.groups > 0 && high-low <= tolerance {
		l.low, l.high, l.groups = low, high, l.groups+1
	} else {
		*l = delayLevel{low: g.delay, high: g.delay, rise: g.delay - l.low, since: g.sent, groups: 1}
	}
}

func (d *delayDetector) reset() {
	*d = delayDetector{last: unknownDelay}
	d.setBaseline(unknownDelay)
}

func (d *delayDetector) setBaseline(delay time.Duration) {
	for i := range d.minima {
		d.minima[i] = unknownDelay
	}
	d.baseline, *slot(d.minima[:], d.slot) = delay, delay
}

func (d *delayDetector) addPacket(p packetResult) {
	delay := p.delay()
	if n := int64(p.sent.SinceOrigin() / baselineSlotTime); n > d.slot {
		for i := max(d.slot+1, n-baselineSlots+1); i <= n; i++ {
			*slot(d.minima[:], i) = unknownDelay
		}
		d.slot, d.baseline = n, slices.Min(d.minima[:])
	}
	minimum := slot(d.minima[:], d.slot)
	*minimum, d.baseline = min(*minimum, delay), min(d.baseline, delay)

	if d.last != unknownDelay { // a queue cannot shrink faster than time passes, so any further drop is jitter
		d.jitter.add(min(max(d.last-delay-max(p.sent.Sub(d.lastSent), 0), 0), maxHostPause), jitterSamples)
	}
	d.last, d.lastSent, *slot(d.packets[:], d.packetCount) = delay, p.sent, p
	d.packetCount++

	if g := d.group(0); d.groupCount > 0 && p.sent.Sub(g.sent) < burstTime {
		g.delay = min(g.delay, delay)
		return
	} else if d.groupCount > 0 {
		d.level.addGroup(g, levelRange+d.jitter.times(2))
	}
	d.groupCount++
	*d.group(0) = packetGroup{p.sent, delay}
}

// group returns the newest group for 0, the one before it for 1, and so on.
func (d *delayDetector) group(age int64) *packetGroup { return slot(d.groups[:], d.groupCount-1-age) }

// queue returns the queuing delay, filtered by taking the minimum of the latest groups.
func (d *delayDetector) queue() time.Duration {
	if d.groupCount == 0 {
		return 0
	}
	newest := d.group(0)
	delay := newest.delay
	for i := int64(1); i < min(d.groupCount, keptGroups) && (i < minFilterGroups || newest.sent.Sub(d.group(i).sent) <= filterTime); i++ {
		delay = min(delay, d.group(i).delay)
	}
	return delay - d.baseline
}

// latest returns the queuing delay of the last packet, unfiltered.
func (d *delayDetector) latest() time.Duration { return d.last - d.baseline }

// spread returns how much the delay varies without a queue. Both averages count only drops of the delay, and so are a
// fraction of its range. The factors scale them up to the delay that jitter alone can cause (TestJitter).
func (d *delayDetector) spread() smoothedDelay { return max(4*d.jitter, 8*d.noise) }

func (d *delayDetector) threshold() time.Duration { return minThreshold + d.spread().times(1) }

// detect classifies the queuing delay, once for each feedback packet. isSteady means that the sender has done
// nothing to make a queue shrink, so that a drop of the delay is noise.
func (d *delayDetector) detect(isSteady bool) usage {
	queue, threshold, previous, wasAbove := d.queue(), d.threshold(), d.lastQueue, d.wasAbove
	if d.lastQueue, d.wasAbove = queue, queue > threshold; isSteady {
		d.noise.add(min(max(previous-queue, 0), maxHostPause), noiseSamples)
	}
	switch {
	case queue <= threshold:
		return usageNormal
	case queue > deepQueue+threshold:
		return usageSevere
	case wasAbove && (queue > previous+2*time.Millisecond || queue > 2*threshold):
		return usageOveruse
	}
	return usageElevated
}

// isSlowdown reports whether enough late data arrives much more slowly than it was sent. Together with a
// feedback gap, that shows a sharp drop in capacity sooner than the filtered delay does (TestBottleneckAppearsAndClears).
func isSlowdown(o *observation) bool {
	const minDelay = 15 * time.Millisecond // one frame can cause this much on a path with enough capacity
	const maxRateRatio = 0.75              // a rate measured on a few packets is too rough to show a smaller drop
	isLate := o.latest > max(minDelay, o.threshold/2) && o.recentSent.BytesIn(o.latest) > minLateBytes
	isHostPause := o.latest < maxHostPause && maxCapacityDrop*o.burstRate < o.recentSent // TestPausesLoseNoVideo
	return isLate && !isHostPause && o.burstRate > 0 && o.burstRate < maxRateRatio*o.recentSent
}

// measureBottleneck returns the bitrate at which the last packets arrived, going back as long as each had a higher
// delay than the one before it. Such packets have queued back to back. It returns 0 if the last one has not.
func (d *delayDetector) measureBottleneck() Bitrate {
	const minRise = 2 * time.Second / twccClockRate // two ticks of the feedback's clock, because rounding can cause one
	bytes, last := 0, d.packetCount-1
	i := last
	for ; i > max(d.packetCount-keptPackets, 0) && slot(d.packets[:], i).delay() >= slot(d.packets[:], i-1).delay()+minRise; i-- {
		bytes += slot(d.packets[:], i).size
	}
	return RateOf(bytes, max(slot(d.packets[:], last).arrival.Sub(slot(d.packets[:], i).arrival), time.Millisecond))
}

// findStep reports whether the delay rose at once and has been level since. A queue would keep changing.
func (d *delayDetector) findStep(o *observation) (since mono.Time, ok bool) {
	isAllowed := d.routeAt == 0 || o.now.Sub(d.routeAt) >= routeInterval
	return d.level.since, isAllowed && d.level.groups >= 2 && d.level.rise >= o.threshold && o.queue > o.threshold
}

// moveBaseline makes the current level the delay of an empty path.
func (d *delayDetector) moveBaseline(now mono.Time) {
	d.setBaseline(d.level.low)
	d.routeAt, d.lastQueue = now, 0
}

// dropSamples forgets the latest packets, which show a queue that has drained since (TestFreezeAtBottleneck).
func (d *delayDetector) dropSamples() { d.groupCount, d.packetCount = 0, 0 }
