package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// minProbeReceived is the fraction of a probe's bytes that must arrive, and minProbeRatio the ratio of the
	// receive rate to the send rate above which the link was not saturated (libwebrtc, probe_bitrate_estimator.cc).
	minProbeReceived = 0.8
	minProbeRatio    = 0.9
	// probeBurstTime is the span of send times that count as one run of the sender.
	probeBurstTime = probeInterval / 2
	// maxProbeSpread is the spread of the delay up to which single arrival times can measure a probe.
	maxProbeSpread = 8 * time.Millisecond
)

// probeCluster measures how fast the packets of one probe were sent, and how fast they arrived.
// They are sent in bursts, one for each run of the sender.
type probeCluster struct {
	id                 ProbeID
	rate               Bitrate
	size               int // bytes to send
	startedAt, endedAt mono.Time

	sent, received, lost  int // bytes
	firstBurst, lastBurst probeBurst
	firstBurstReceived    int          // bytes
	firstBurstArrival     mono.Time    // of its last packet
	first                 packetResult // the first packet that has arrived
	lastArrival           mono.Time

	headDelay, tailDelay time.Duration // the minimum in the first and in the last third of the probe
}

type probeBurst struct {
	from, to mono.Time // send times
	bytes    int
}

func (p *probeCluster) duration() time.Duration {
	return time.Duration(float64(p.size) * 8 / float64(p.rate) * float64(time.Second))
}

func (p *probeCluster) addSent(size int, now mono.Time) {
	if p.sent == 0 || now.Sub(p.lastBurst.from) >= probeBurstTime {
		p.lastBurst = probeBurst{from: now}
	}
	p.lastBurst.to, p.lastBurst.bytes = now, p.lastBurst.bytes+size
	if p.sent += size; p.sent == p.lastBurst.bytes {
		p.firstBurst = p.lastBurst
	}
}

func (p *probeCluster) addLost(id ProbeID, size int) {
	if id != NoProbe && id == p.id {
		p.lost += size
	}
}

func (p *probeCluster) addReceived(id ProbeID, r packetResult) {
	if id != p.id || p.sent == 0 {
		return
	}
	if p.received == 0 {
		p.first, p.firstBurstArrival, p.lastArrival = r, r.arrival, r.arrival
	}
	p.received, p.lastArrival = p.received+r.size, max(p.lastArrival, r.arrival)
	offset, third := r.sent.Sub(p.firstBurst.from), micros(p.duration()/3)
	if offset < probeBurstTime {
		p.firstBurstReceived, p.firstBurstArrival = p.firstBurstReceived+r.size, max(p.firstBurstArrival, r.arrival)
	}
	if offset < third {
		p.headDelay = min(p.headDelay, r.delay())
	} else if offset > 2*third-probeBurstTime {
		p.tailDelay = min(p.tailDelay, r.delay())
	}
}

// measure returns the result, with the bitrate that was tested if the probe has passed, or else the receive rate.
func (p *probeCluster) measure(spread smoothedDelay) (probeResult, Bitrate) {
	// Both rates run from the end of the first burst to the end of the last, so that bursts inflate neither.
	sendTime := p.lastBurst.to.Sub(p.firstBurst.to)
	if float64(p.received) < minProbeReceived*float64(p.sent) || sendTime <= probeBurstTime || p.received <= p.firstBurstReceived {
		return probeInconclusive, 0
	}
	sendRate := RateOf(p.sent-p.firstBurst.bytes, sendTime)
	receiveRate := RateOf(p.received-p.firstBurstReceived, max(p.lastArrival.Sub(p.firstBurstArrival), time.Microsecond))
	if spread > smoothedDelay(maxProbeSpread) && p.headDelay != unknownDelay && p.tailDelay != unknownDelay {
		// Derive the receive rate from the queue that the probe has built, because minima are free of jitter.
		growth, span := max(p.tailDelay-p.headDelay, 0), micros(2*p.duration()/3)
		receiveRate = max(receiveRate, sendRate*Bitrate(span.Microseconds())/Bitrate((span+growth).Microseconds()))
	}
	if receiveRate <= minProbeRatio*sendRate {
		return probeSaturated, receiveRate
	}
	tested := min(p.rate, RateOf(p.sent-p.lastBurst.bytes, max(p.lastBurst.from.Sub(p.firstBurst.from), time.Microsecond)))
	// If the first burst was a whole frame, the rest was sent slowly and may have kept pace behind that frame's queue.
	// The probe as a whole then took longer to arrive than to send (TestProbesProveNoMoreThanThereIs).
	if took := p.lastArrival.Sub(p.first.arrival); took > p.lastBurst.to.Sub(p.firstBurst.from)+probeInterval {
		if overall := max(receiveRate, RateOf(p.received-p.first.size, took)); overall <= minProbeRatio*tested {
			return probeSaturated, overall
		}
	}
	return probePassed, tested
}
