package sendqueue

import (
	"testing"
	"time"
)

// simulateLink offers 2 Mbit/s of video and some bytes of audio every 5 ms for ten seconds, after one second on a
// fast link with a round trip of 20 ms. It returns the share of the video that was admitted in the last
// seven, the longest queue in those, and the longest of all.
func simulateLink(bytesPerSecond func(time.Duration) int64, roundTrip time.Duration, audio int64) (share float64, settled, peak time.Duration) {
	const step, video, minRTT = 5 * time.Millisecond, 1250, 20 * time.Millisecond
	var meter deliveryMeter
	var written, acked int64
	var delivered []int64 // at each step
	start, room, admitted := time.Unix(1, 0), 0, 0
	for at := -time.Second; at < 10*time.Second; at += step {
		rate, delay := int64(1e8), minRTT
		if at >= 0 {
			rate, delay = bytesPerSecond(at), roundTrip
		}
		if i := len(delivered) - int(delay/step); i >= 0 {
			acked = max(acked, delivered[i])
		}
		if at%checkInterval == 0 {
			room = meter.findRoom(backlog{acked: acked, unacked: written - acked, minRTT: minRTT}, start.Add(at))
		}
		if written += audio; room > 0 {
			if written, room = written+video, room-video; at >= 3*time.Second {
				admitted++
			}
		}
		total := rate * int64(step) / int64(time.Second)
		if len(delivered) > 0 {
			total += delivered[len(delivered)-1]
		}
		delivered = append(delivered, min(written, total))
		if rate > 0 {
			queue := time.Duration(written-min(written, total)) * time.Second / time.Duration(rate)
			if peak = max(peak, queue); at >= 3*time.Second {
				settled = max(settled, queue)
			}
		}
	}
	return float64(admitted) / float64(7*time.Second/step), settled, peak
}

func TestQueueFollowsDeliveryRate(t *testing.T) {
	const ms = time.Millisecond
	steady := func(rate int64) func(time.Duration) int64 { return func(time.Duration) int64 { return rate } }
	until := func(end time.Duration, rate int64) func(time.Duration) int64 {
		return func(at time.Duration) int64 {
			if at < end {
				return rate
			}
			return 1e7
		}
	}
	for name, c := range map[string]struct {
		rate             func(time.Duration) int64
		roundTrip        time.Duration
		minShare         float64
		maxQueue, atPeak time.Duration
	}{
		"a fast link":                 {steady(1e7), 20 * ms, 1, 0, 0},
		"250 kbit/s":                  {steady(31_250), 20 * ms, 0.07, 400 * ms, 1500 * ms},
		"1 Mbit/s":                    {steady(125_000), 20 * ms, 0.35, 300 * ms, 600 * ms},
		"a link that recovers":        {until(1500*ms, 31_250), 20 * ms, 0.99, 0, 1500 * ms},
		"a stall":                     {until(2500*ms, 0), 20 * ms, 0.99, 0, 10 * ms},
		"others add a delay of 150ms": {steady(1e7), 170 * ms, 0.99, 0, 0},
		"others add a delay of 400ms": {steady(1e7), 420 * ms, 0.9, 0, 0},
	} {
		for _, audio := range []int64{0, 40} {
			if share, settled, peak := simulateLink(c.rate, c.roundTrip, audio); share < c.minShare || settled > c.maxQueue || peak > c.atPeak {
				t.Errorf("%s, %d bytes of audio: %.0f %% of the video passed, with a queue of up to %v, and %v at first", name, audio, 100*share, settled, peak)
			}
		}
	}
}

func TestStallBehindSmallFlightStopsBulk(t *testing.T) {
	var meter deliveryMeter
	room, unacked := 0, int64(100)
	for at := time.Duration(0); at <= maxBulkDelay+checkInterval; at, unacked = at+checkInterval, unacked+10_000 {
		room = meter.findRoom(backlog{unacked: unacked}, time.Unix(1, 0).Add(at))
	}
	if room > 0 {
		t.Errorf("%d more bytes are admitted", room)
	}
}
