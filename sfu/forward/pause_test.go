package forward_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// polledHost runs a crowd on a node that reads its socket at an interval, and on a host that may pause.
type polledHost struct {
	*crowd
	interval time.Duration
	polledAt mono.Time
	frameAt  []mono.Time // by publisher
}

type queuedDatagram struct {
	udp.Datagram
	at mono.Time
}

func newPolledHost(t *testing.T, cameras, rate int, interval time.Duration, random *rand.Rand) *polledHost {
	h := &polledHost{crowd: newCrowd(t, cameras, 1e9, rate), interval: interval}
	h.socket = []queuedDatagram{}
	for range cameras {
		h.frameAt = append(h.frameAt, h.now.Add(time.Duration(random.Int64N(int64(sec/30)))))
	}
	return h
}

// advance lets time pass in which the node and the clients run or not. Publishers catch up after a pause.
func (h *polledHost) advance(d time.Duration, node, clients bool) {
	h.p.stalled = func(mono.Time) bool { return !clients }
	for end := h.now.Add(d); h.now < end; h.now = h.now.Add(ms) {
		for i, m := range h.ms {
			for ; clients && h.frameAt[i] <= h.now; h.frameAt[i] = h.frameAt[i].Add(sec / 30) {
				m.frame()
			}
		}
		if node && h.now >= h.polledAt.Add(h.interval) {
			h.poll()
		}
		h.p.carry(h.now)
	}
}

func (h *polledHost) poll() {
	for _, d := range h.socket {
		d.Waited = int64(h.now.Sub(d.at))
		h.mux.Receive([]udp.Datagram{d.Datagram}, h.now)
	}
	h.socket, h.polledAt = h.socket[:0], h.now
	h.router.Flush(h.now)
	h.rig.run(0)
}

func (h *polledHost) countMissing() uint64 {
	h.poll()
	h.c.peer.SendAll(h.now)
	return h.router.Counters.PacketsIn - h.router.Counters.PacketsOut
}

// On a fast, lossless link, short pauses of the node, the clients or both lose no video. With these seeds,
// a feedback ends with the first packet after a pause, which looks like a collapse of the path.
func TestPausesLoseNoVideo(t *testing.T) {
	suite.SkipIfShort(t)
	for _, c := range []struct {
		cameras, rate int
		interval      time.Duration
		seed          uint64
	}{{9, 200e3, 2 * ms, 43}, {9, 330e3, 10 * ms, 22}, {1, 2e6, 2 * ms, 9}, {1, 2e6, 10 * ms, 16}, {1, 8e6, 10 * ms, 4}} {
		random := rand.New(rand.NewPCG(1, c.seed))
		h := newPolledHost(t, c.cameras, c.rate, c.interval, random)
		h.advance(2*sec, true, true)
		before, estimate := h.countMissing(), h.c.peer.Estimate()
		for i := range 200 {
			h.advance(time.Duration(random.Int64N(25))*ms, i%3 == 0, i%3 == 1)
			h.advance(time.Duration(10+random.Int64N(60))*ms, true, true)
		}
		if lost := h.countMissing() - before; lost > 0 {
			t.Errorf("%+v: lost %d packets, and the estimate went from %.0f to %.0f", c, lost, estimate, h.c.peer.Estimate())
		}
	}
}

func TestProbesProveTheirRateUnderPolling(t *testing.T) {
	var estimates []bwe.Bitrate
	for _, interval := range []time.Duration{ms, 10 * ms} {
		h := newPolledHost(t, 1, 2e6, interval, rand.New(rand.NewPCG(1, 2)))
		h.advance(sec, true, true)
		estimates = append(estimates, h.c.peer.Estimate())
	}
	if estimates[1] < estimates[0]*95/100 {
		t.Errorf("the estimates without and with polling are %.0f", estimates)
	}
}

func TestLocalCongestionKeepsTheEstimate(t *testing.T) {
	for _, ignored := range []bool{false, true} {
		k := newCall(t, 20e6, 1500e3)
		k.run(4*sec, nil)
		before := k.c.peer.Estimate()
		k.p.rate, k.p.queue = 700e3, 100*ms
		if k.run(600*ms, nil); ignored {
			k.router.IgnoreLocalCongestion(k.now)
		}
		k.run(200*ms, nil)
		k.p.rate = 20e6
		if k.run(sec, nil); k.c.peer.Estimate() >= before != ignored {
			t.Errorf("ignored: %t; the estimate went from %.0f to %.0f", ignored, before, k.c.peer.Estimate())
		}
	}
}

func TestFeedbackToPublishersOmitsTheWaitInTheSocket(t *testing.T) {
	h := newPolledHost(t, 1, 200e3, 10*ms, rand.New(rand.NewPCG(1, 2)))
	publisher := h.ms[0]
	for i := range byte(20) {
		publisher.s[0].push(delta(""), element{theirs.TransportCC, []byte{0, i}})
		h.advance(3*ms, true, false)
	}
	h.advance(200*ms, true, false)
	var gaps []int64
	for _, f := range reports[*pionrtcp.TransportLayerCC](publisher.c) {
		for _, d := range f.RecvDeltas[1:] {
			gaps = append(gaps, d.Delta)
		}
	}
	if len(gaps) < 18 || slices.Min(gaps) != 3000 || slices.Max(gaps) != 3000 {
		t.Errorf("packets that arrived 3000 µs apart were reported as %v", gaps)
	}
}
