package forward_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/test/lab/accesslink"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var varyingRates = []float64{3000, 2200, 1400, 900, 1600, 2600, 1800, 700, 500, 1100, 2000, 3500, 1500, 800, 2400}

// The link changes during a call. Each bound is for the mean of the seeds.
func TestCommonLinks(t *testing.T) {
	suite.SkipIfShort(t)
	for name, c := range map[string]struct {
		link                   accesslink.Profile
		download               bool
		cameras                int
		frozen, dropped, layer float64
	}{
		"policer":                   {link: accesslink.Profile{Police: 850, Bucket: 30_000}, frozen: 0.08, dropped: 0.12, layer: 0.8},
		"download, deep buffer":     {link: newBottleneck(5000, 700), download: true, frozen: 0.15, dropped: 0.05},
		"download, short buffer":    {link: newBottleneck(5000, 200), download: true, frozen: 0.1, dropped: 0.05, layer: 0.8},
		"download, gallery":         {link: newBottleneck(5000, 700), download: true, cameras: 5, frozen: 0.25, dropped: 0.05},
		"varying rate":              {link: accesslink.Profile{Rates: varyingRates, Step: 1000, Buffer: 200_000}, frozen: 0.04, layer: 0.9},
		"Wi-Fi":                     {link: accesslink.Profile{Rates: []float64{20_000}, Jitter: 15, Stall: 120, StallPeriod: 4000}, frozen: 0.02, layer: 1.8},
		"5 % loss":                  {link: accesslink.Profile{Loss: 0.05}, frozen: 0.01, dropped: 0.07, layer: 1.9},
		"15 % loss":                 {link: accesslink.Profile{Loss: 0.15}, frozen: 0.05, dropped: 0.17, layer: 1.6},
		"room for the lowest layer": {link: newBottleneck(190, 300), frozen: 0.1, dropped: 0.1},
	} {
		t.Run(name, func(t *testing.T) {
			var mean outcome
			seeds := uint64(12)
			for seed := range seeds {
				n := newNetwork(t, seed, time.Duration(20+int64(seed%3)*5)*ms)
				for range max(c.cameras, 1) {
					n.addCamera()
				}
				n.play(5*sec + time.Duration(seed*35)*ms)
				if n.setLink(c.link); c.download {
					n.startDownload(seed%4 != 3)
				}
				o := n.measure(25 * sec)
				t.Logf("seed %d: %v", seed, o)
				mean.frozen, mean.dropped, mean.layer = mean.frozen+o.frozen/float64(seeds), mean.dropped+o.dropped/float64(seeds), mean.layer+o.layer/float64(seeds)
			}
			if t.Logf("mean: %v", mean); mean.frozen > c.frozen || mean.dropped > c.dropped || mean.layer < c.layer {
				t.Errorf("want frozen under %v, dropped under %v, and at least layer %v", c.frozen, c.dropped, c.layer)
			}
		})
	}
}

// A policer, or a burst of loss that resembles one, makes the probes long. They must pass despite random loss.
func TestVideoRecoversOnALossyLink(t *testing.T) {
	for _, link := range []accesslink.Profile{{Loss: 0.05}, {Loss: 0.1}, {Loss: 0.02, LossRun: 4}} {
		for seed := range limitRuns[uint64](4) {
			n := newNetwork(t, seed, []time.Duration{20 * ms, 150 * ms}[seed%2])
			n.addCamera()
			n.play(3 * sec)
			n.setLink(accesslink.Profile{Police: 300, Bucket: 30_000})
			n.play(8 * sec)
			n.setLink(link)
			for from := n.now; n.measure(sec).layer < 1.9; {
				if n.now.Sub(from) > 40*sec {
					t.Errorf("loss %v in runs of %v, seed %d: the top layer has not returned", link.Loss, link.LossRun, seed)
					break
				}
			}
		}
	}
}

// drawLink returns a link on which audio and the lowest layer fit, and whether a download shares it.
func drawLink(random *rand.Rand) (link accesslink.Profile, download bool) {
	draw := func(low, high float64) float64 { return math.Round(low * math.Pow(high/low, random.Float64())) }
	switch random.IntN(3) {
	case 0:
		link = accesslink.Profile{Police: draw(250, 3000), Bucket: draw(8000, 250_000)}
	case 1:
		link = newBottleneck(draw(250, 8000), draw(100, 1500))
	default:
		link, download = newBottleneck(draw(1500, 20_000), draw(50, 1000)), true
	}
	if random.IntN(3) == 0 {
		link.Loss = draw(1, 5) / 100
	}
	return link, download
}

// The sender never keeps sending far more than the link delivers, and video keeps moving wherever audio and
// the lowest layer fit.
func TestRandomLinks(t *testing.T) {
	suite.SkipIfShort(t)
	for seed := range uint64(150) {
		random := rand.New(rand.NewPCG(seed, 0))
		link, download := drawLink(random)
		oneWay := time.Duration(5+random.Int64N(55)) * ms
		n := newNetwork(t, seed, oneWay)
		n.addCamera()
		n.play(time.Duration(random.Int64N(2)*5) * sec) // the link is there from the start, or appears later
		if n.setLink(link); download {
			n.startDownload(seed%4 != 3)
		}
		n.play(5 * sec)
		o := n.measure(25 * sec)
		description := fmt.Sprintf("seed %d: rate %v, buffer %v, policer %v/%v, loss %v, RTT %d ms, download %v: %v",
			seed, link.Rates, link.Buffer, link.Police, link.Bucket, link.Loss, int64(2*oneWay/ms), download, o)
		if o.excess > 1.8 || o.dropped > 0.15 || o.frozen > 0.2 {
			t.Error(description)
		} else {
			t.Log(description)
		}
	}
}

func TestScreenKeepsUp(t *testing.T) {
	suite.SkipIfShort(t)
	for _, c := range []struct {
		rate       float64
		layer      float64
		longestLag time.Duration
	}{{600, 0, 4 * sec}, {1000, 0, 3 * sec}, {1500, 0, 3 * sec}, {2200, 0, 4 * sec}, {4000, 0.9, 1500 * ms}, {20_000, 1, 1500 * ms}} {
		for name, period := range map[string]time.Duration{"scrolling": 6 * sec, "video": 0} {
			t.Run(fmt.Sprintf("%s at %v kbit/s", name, c.rate), func(t *testing.T) {
				n := newNetwork(t, 1, 25*ms)
				started := false
				n.addScreen(40_000, func() bool { return started && (period == 0 || n.now.SinceOrigin()%period < period/2) })
				n.setLink(newBottleneck(c.rate, 300))
				n.play(8 * sec)
				started = true
				o := n.measure(30 * sec)
				if t.Log(o); o.longestLag > c.longestLag || o.layer < c.layer-0.01 || o.keyFrames > 1 || o.delay > time.Duration(100_000/c.rate+45)*ms {
					t.Errorf("want a lag under %d ms, at least layer %v, at most one key frame, and a short queue", c.longestLag/ms, c.layer)
				}
			})
		}
	}
}

// Each attempt to show video costs a key frame, for every other viewer of that layer too.
func TestLinkBelowTheLowestLayer(t *testing.T) {
	for _, c := range []struct {
		rate      float64
		keyFrames int
	}{{100, 8}, {150, 6}} {
		rate, keyFrames := c.rate, c.keyFrames
		n := newNetwork(t, 1, 25*ms)
		n.addCamera()
		n.play(5 * sec)
		n.setLink(newBottleneck(rate, 300))
		if o := n.measure(20 * sec); o.keyFrames > keyFrames || o.dropped > 0.2 {
			t.Errorf("%v kbit/s: %v", rate, o)
		} else {
			t.Log(rate, o)
		}
	}
}

// Nothing passes in either direction, as during a change of network.
func TestVideoReturnsAfterAnOutage(t *testing.T) {
	suite.SkipIfShort(t)
	for _, outage := range []time.Duration{50 * ms, 75 * ms, 100 * ms, 150 * ms, 190 * ms, 250 * ms, 400 * ms, sec, 3 * sec, 8 * sec} {
		n := newNetwork(t, 1, 25*ms)
		n.addCamera()
		n.play(5 * sec)
		n.setLink(accesslink.Profile{Loss: 1})
		for range int64(outage / step) {
			n.feedback = nil
			n.play(step)
		}
		n.setLink(accesslink.Profile{Rates: []float64{20_000}})
		first, later := n.measure(4*sec), n.measure(2*sec)
		if t.Log(int64(outage/ms), first, later); first.frozen > 0.25 || later.layer < 1.9 {
			t.Errorf("after %d ms, want video within a second, and the top layer within four", outage/ms)
		}
	}
}

func TestVideoMovesBesideAStandingQueue(t *testing.T) {
	for _, window := range []float64{14, 24} {
		n := newNetwork(t, 1, ms)
		n.addCamera()
		n.setLink(newBottleneck(1500, 300))
		n.play(8 * sec)
		n.download = &cubic{window: window, fixed: true}
		during := n.measure(25 * sec)
		n.download = nil
		after := n.measure(10 * sec)
		if t.Log(window, during, after); during.frozen > 0.2 || after.frozen > 0.05 {
			t.Errorf("a window of %v segments freezes video", window)
		}
	}
}

func TestSlidesBesideACameraOnANarrowLink(t *testing.T) {
	for _, rate := range []float64{250, 400} {
		n := newNetwork(t, 1, 5*ms)
		n.setLink(newBottleneck(rate, 300))
		var due [2]mono.Time
		var sharing bool
		screen := n.addVideo(true, func(layer int, key bool) int {
			if !sharing || layer == 2 || n.now < due[layer] {
				return 0
			}
			if due[layer] = n.now.Add(sec); key || int64(n.now)/int64(sec)%15 == 0 {
				return 35_000
			}
			return 700
		})
		n.addCamera()
		n.play(8 * sec)
		sharing = true
		n.play(8 * sec)
		o := n.measure(30 * sec)
		if t.Log(rate, o, screen.keyFrames); o.longestLag > 6*sec || screen.keyFrames[0] > 3 {
			t.Errorf("%v kbit/s: the slides are late, or cost key frames", rate)
		}
	}
}

// The link falls below the bitrate of the lowest layer, or of a sender that has only one.
func TestScreenOnALinkBelowItsBitrate(t *testing.T) {
	suite.SkipIfShort(t)
	for _, c := range []struct {
		rate       float64
		single     bool
		longestLag time.Duration
	}{{450, false, 10 * sec}, {250, false, 18 * sec}, {1000, true, 6 * sec}, {600, true, 8 * sec}} {
		var mean outcome
		seeds := uint64(6)
		for seed := range seeds {
			n := newNetwork(t, seed, time.Duration(1+24*int64(seed%2))*ms)
			screen := n.addScreen(20_000, func() bool { return true })
			if c.single {
				sendOnlyUpperLayer(screen)
			}
			if seed%3 > 0 {
				n.addCamera()
			}
			n.setLink(newBottleneck(1000, 250))
			n.play(10*sec + time.Duration(seed*170)*ms)
			n.setLink(newBottleneck(c.rate, 250+150*float64(seed%2)))
			n.play(5 * sec)
			o := n.measure(40 * sec)
			t.Logf("%+v, seed %d: %v", c, seed, o)
			mean.dropped, mean.longestLag, mean.keyFrames = mean.dropped+o.dropped/float64(seeds), mean.longestLag+time.Duration(int64(o.longestLag)/int64(seeds)), max(mean.keyFrames, screen.keyFrames[0])
		}
		if mean.dropped > 0.04 || mean.longestLag > c.longestLag || mean.keyFrames > 18 {
			t.Errorf("%+v: the link overflows, the screen is late, or it costs too many key frames: %v", c, mean)
		}
	}
}

// A sudden drop in capacity can look like a competing flow, and a screen always has enough to send to keep the queue full.
func TestScreenDoesNotCompeteWithItself(t *testing.T) {
	suite.SkipIfShort(t)
	for _, c := range []struct {
		rate float64
		seed uint64
	}{{250, 1}, {350, 1}, {350, 2}, {350, 4}} {
		n := newNetwork(t, c.seed, time.Duration(1+24*int64(c.seed%2))*ms)
		n.addScreen(20_000, func() bool { return true })
		n.addCamera()
		n.setLink(newBottleneck(1000, 250))
		n.play(10*sec + time.Duration(int64(c.seed)*170)*ms)
		n.setLink(newBottleneck(c.rate, 250+150*float64(c.seed%2)))
		n.play(15 * sec)
		if o := n.measure(30 * sec); o.dropped > 0.02 || o.delay > 220*ms {
			t.Errorf("%+v: the queue stays full: %v", c, o)
		} else {
			t.Log(c, o)
		}
	}
}

// A browser delays speech to match the video of the same MediaStream, if both have sender reports with a time.
func TestLateScreenIsNotSynchronized(t *testing.T) {
	for _, rate := range []float64{20_000, 400} {
		synchronized := rate == 20_000
		n := newNetwork(t, 1, 5*ms)
		n.setLink(newBottleneck(rate, 300))
		screen := n.addVideo(true, func(layer int, _ bool) int {
			if layer > 0 || n.steps%70 > 6 {
				return 0
			}
			return 500 + int(int64(min(n.now.Sub(n.resetAt), 5*sec)/sec)*6000)
		})
		n.play(20 * sec)
		source := screen.layers[0]
		screen.publisher.report(&pionrtcp.SenderReport{SSRC: source.ssrc, NTPTime: 77 << 32, RTPTime: source.ts})
		n.run(1200 * ms)
		all := reports[*pionrtcp.SenderReport](n.receiver)
		if len(all) == 0 || (all[0].NTPTime != 0) != synchronized {
			t.Errorf("%v kbit/s: reports %v", rate, all)
		}
	}
}

func TestScreenWithOneLayerFindsAFastLink(t *testing.T) {
	n := newNetwork(t, 1, 25*ms)
	moves := false
	screen := n.addScreen(20_000, func() bool { return moves })
	sendOnlyUpperLayer(screen)
	n.play(10 * sec)
	moves = true
	if o := n.measure(20 * sec); o.longestLag > 2*sec || o.keyFrames > 1 {
		t.Error(o)
	}
}

func sendOnlyUpperLayer(screen *encoder) {
	both := screen.frameSize
	screen.frameSize = func(layer int, key bool) int {
		if layer > 0 {
			return 0
		}
		return both(1, key)
	}
}
