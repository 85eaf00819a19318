package forward_test

import (
	"cmp"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/tap"
	"github.com/sotto-edge/sotto/test/lab/accesslink"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// demandDelay is the time from a demand to the first frame that follows it.
const demandDelay = 150 * ms

type announcedLimit struct {
	at    mono.Time
	rate  bwe.Bitrate
	layer int
}

// findAnnounced returns the last limit that was announced until the given time.
func (e *encoder) findAnnounced(at mono.Time) (last announcedLimit) {
	for _, l := range e.limits {
		if l.at <= at {
			last = l
		}
	}
	return last
}

func (e *encoder) findLimit(at mono.Time) bwe.Bitrate { return e.findAnnounced(at).rate }

// findShare returns the part of its bitrate that the web client gives a layer at a time. Under smallShare,
// the layer has two thirds of its lines.
func (e *encoder) findShare(rates []int, layer int, at mono.Time) float64 {
	if limit := e.findAnnounced(at.Add(-demandDelay)); limit.rate > 0 && layer >= limit.layer {
		return min(max(float64(limit.rate)/float64(rates[layer]), 0.4), 1)
	}
	return 1
}

const smallShare = 0.75

func (n *network) addFollowingCamera() *encoder { return n.addFollowingCameraWith(cameraLayers) }

// addFollowingCameraWith adds a camera that follows its limit as the web client does. A change of size costs a
// key frame on every layer.
func (n *network) addFollowingCameraWith(rates []int) *encoder {
	e := n.addCameraWith(rates)
	unlimited := e.frameSize
	var isSmall [3]bool
	e.frameSize = func(layer int, key bool) int {
		share := e.findShare(rates, layer, n.now)
		if small := share < smallShare; small != isSmall[layer] {
			isSmall[layer], e.wantsKey = small, [...]bool{true, true, true}
		}
		return int(share * float64(unlimited(layer, e.wantsKey[layer])))
	}
	return e
}

// slowLink has room for twice the middle layer, but not for the top one.
var slowLink = newBottleneck(800, 300)

// newLimitedCall returns a call of two whose camera has a limit, and whose viewer gets the limited top layer.
func newLimitedCall(t *testing.T) (*network, *encoder) {
	t.Helper()
	n := newNetwork(t, 1, 25*ms)
	e := n.addFollowingCamera()
	n.play(5 * sec)
	n.setLink(slowLink)
	n.play(10 * sec)
	if o := n.measure(2 * sec); e.findLimit(n.now) == 0 || o.layer < 1.99 {
		t.Fatalf("limits %v: %v", e.limits, o)
	}
	return n, e
}

// A camera that follows its limit is compared with one that ignores it. Each figure is the mean of the seeds.
func TestLimitRaisesLayerOnSlowLinks(t *testing.T) {
	suite.SkipIfShort(t)
	for name, c := range map[string]struct {
		link     accesslink.Profile
		download bool
		gain     float64 // in layers
	}{
		"policer":      {link: accesslink.Profile{Police: 850, Bucket: 30_000}, gain: 0.6},
		"varying rate": {link: accesslink.Profile{Rates: varyingRates, Step: 1000, Buffer: 200_000}, gain: 0.1},
		"download":     {link: newBottleneck(5000, 200), download: true, gain: 0.3},
		"800 kbit/s":   {link: slowLink, gain: 0.7},
		"with loss":    {link: accesslink.Profile{Rates: []float64{800}, Buffer: 30_000, Loss: 0.05}, gain: 0.5},
		"350 kbit/s":   {link: newBottleneck(350, 300), gain: -0.01},
		"150 kbit/s":   {link: newBottleneck(150, 300), gain: -0.01},
	} {
		t.Run(name, func(t *testing.T) {
			seeds := uint64(12)
			run := func(add func(*network) *encoder) (frozen, layer float64) {
				for seed := range seeds {
					n := newNetwork(t, seed, time.Duration(20+int64(seed%3)*5)*ms)
					e := add(n)
					n.play(5*sec + time.Duration(seed*35)*ms)
					if n.setLink(c.link); c.download {
						n.startDownload(seed%4 != 3)
					}
					o := n.measure(25 * sec)
					frozen, layer = frozen+o.frozen/float64(seeds), layer+o.layer/float64(seeds)
					if len(e.limits) > 15 {
						t.Errorf("seed %d: too many messages: %v", seed, e.limits)
					}
				}
				return frozen, layer
			}
			frozenBefore, layerBefore := run((*network).addCamera)
			frozen, layer := run((*network).addFollowingCamera)
			t.Logf("%s: layer %.2f to %.2f, frozen %.1f to %.1f %%", name, layerBefore, layer, 100*frozenBefore, 100*frozen)
			if layer < layerBefore+c.gain || frozen > frozenBefore+0.05/math.Sqrt(float64(seeds)) { // fewer seeds vary more
				t.Errorf("want %v layers more, and about the same frozen time", c.gain)
			}
		})
	}
}

// The middle layer just fits these links, and the limited top layer barely does, if at all. Each link is first
// faster or slower, and each figure is the mean of the seeds. The viewer changes layers by chance, which moves
// a figure by a tenth, whereas a limited middle layer loses a third.
func TestLimitOnMarginalLinks(t *testing.T) {
	suite.SkipIfShort(t)
	for _, c := range []struct {
		lines  float64
		layers []int
		links  []float64
	}{{540, cameraLayers, []float64{550, 500, 600}}, {720, []int{130e3, 500e3, 1700e3}, []float64{850, 750, 950}}} {
		const seeds = 8
		measureHeight := func(rate float64, follows bool) (height, switches float64) {
			for seed := range uint64(seeds) {
				n := newNetwork(t, seed, 25*ms)
				add := n.addCameraWith
				if follows {
					add = n.addFollowingCameraWith
				}
				e := add(c.layers)
				n.setLink(newBottleneck([]float64{5000, 300}[seed%2], 300))
				n.play(6*sec + time.Duration(seed*35)*ms)
				n.setLink(newBottleneck(rate, 300))
				n.play(10 * sec)
				n.measure(20 * sec)
				for i, f := range e.decoder.shown {
					if f.layer != e.decoder.shown[max(i-1, 0)].layer {
						switches += 1.0 / seeds
					}
					shown := c.lines / float64(int(4)>>f.layer)
					if follows && e.findShare(c.layers, f.layer, f.captured) < smallShare {
						shown /= 1.5
					}
					height += shown / float64(len(e.decoder.shown)) / seeds
				}
			}
			return height, switches
		}
		for _, rate := range c.links {
			unlimited, switchesBefore := measureHeight(rate, false)
			limited, switches := measureHeight(rate, true)
			t.Logf("%vp at %v kbit/s: %.0f to %.0f lines, %.1f to %.1f changes of layer", c.lines, rate, unlimited, limited, switchesBefore, switches)
			if limited < 0.85*unlimited || switches > switchesBefore+3 {
				t.Error("the limit makes the picture smaller or less steady")
			}
		}
	}
}

// The user changes to a smaller camera, or the browser lacks the CPU time for the top layer.
func TestLimitEndsWithItsLayer(t *testing.T) {
	n, e := newLimitedCall(t)
	all := e.frameSize
	e.frameSize = func(layer int, key bool) int {
		if layer == 2 {
			return 0
		}
		return all(layer, key)
	}
	if n.play(5 * sec); e.findLimit(n.now) != 0 {
		t.Errorf("limits %v", e.limits)
	}
}

func TestGoodLinkHasNoLimit(t *testing.T) {
	suite.SkipIfShort(t)
	for name, link := range map[string]accesslink.Profile{
		"clean":    {Rates: []float64{20_000}},
		"2 Mbit/s": newBottleneck(2000, 300),
		"Wi-Fi":    {Rates: []float64{20_000}, Jitter: 15, Stall: 120, StallPeriod: 4000},
		"5 % loss": {Loss: 0.05},
	} {
		for seed := range uint64(6) {
			n := newNetwork(t, seed, 25*ms)
			e := n.addFollowingCamera()
			n.play(sec) // a stall during the first probes can keep the estimate low for seconds
			n.setLink(link)
			if n.play(25 * sec); len(e.limits) > 0 {
				t.Errorf("%s, seed %d: limits %v", name, seed, e.limits)
			}
		}
	}
}

// The camera uses only a part of the estimate, which must not make the estimate fall.
func TestLimitIsStable(t *testing.T) {
	suite.SkipIfShort(t)
	for name, link := range map[string]accesslink.Profile{"queue": slowLink, "policer": {Police: 850, Bucket: 30_000}} {
		n, e := newLimitedCall(t)
		n.setLink(link)
		n.play(20 * sec)
		e.limits = e.limits[len(e.limits)-1:]
		o := n.measure(100 * sec)
		if t.Log(name, o, e.limits); o.layer < 1.9 || len(e.limits) > 20 || e.findLimit(n.now) < 300*bwe.Kbps {
			t.Errorf("%s: want the top layer, few messages, and a limit above 300 kbit/s", name)
		}
	}
}

func TestLimitFollowsLink(t *testing.T) {
	n, e := newLimitedCall(t)
	for _, c := range []struct {
		rate      float64
		low, high bwe.Bitrate
	}{{350, 110e3, 220e3}, {1000, 420e3, 620e3}, {20_000, 0, 0}} {
		n.setLink(newBottleneck(c.rate, 300))
		n.play(12 * sec)
		if limit, o := e.findLimit(n.now), n.measure(3*sec); limit < c.low || limit > c.high || o.frozen > 0 {
			t.Errorf("%v kbit/s: limits %v: %v", c.rate, e.limits, o)
		}
	}
}

func TestLimitEndsAtOnce(t *testing.T) {
	suite.SkipIfShort(t)
	addViewer := func(n *network, e *encoder) *forward.Leg {
		leg := n.join(3, unreporting).slot(1, rtp.KindVideo, vp8)
		leg.Bind(e.track, n.now)
		return leg
	}
	for name, event := range map[string]func(*network, *encoder){
		"second viewer": func(n *network, e *encoder) { addViewer(n, e) },
		"recording":     func(n *network, e *encoder) { e.track.Tap(tap.NewRing(1<<16), n.now) },
		"other shard": func(n *network, e *encoder) {
			e.track.AddMirror(forward.NewMirror(e.track, newRig(t).router, forward.NewLink(64), forward.NewLink(64), false), n.now)
		},
		"viewer leaves":     func(n *network, e *encoder) { e.leg.Bind(nil, n.now) },
		"viewer hides tile": func(n *network, e *encoder) { e.leg.SetView(forward.View{}, n.now) },
		"small tile":        func(n *network, e *encoder) { e.leg.SetView(forward.View{Pixels: 160 * 90}, n.now) },
		"viewer is replaced": func(n *network, e *encoder) {
			e.leg.Bind(nil, n.now)
			addViewer(n, e)
		},
		"hidden viewer returns": func(n *network, e *encoder) {
			leg := addViewer(n, e)
			leg.SetView(forward.View{}, n.now)
			if n.play(8 * sec); e.findLimit(n.now) == 0 {
				t.Errorf("a hidden tile prevents the limit: %v", e.limits)
			}
			leg.SetView(forward.View{Pixels: 1280 * 720}, n.now)
		},
		"screen share": func(n *network, _ *encoder) {
			n.addScreen(40_000, func() bool { return false })
			n.play(200 * ms)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n, e := newLimitedCall(t)
			event(n, e)
			ended := n.now
			n.play(8 * sec)
			if e.findLimit(ended) != 0 || slices.ContainsFunc(e.limits, func(l announcedLimit) bool { return l.at > ended && l.rate > 0 }) {
				t.Errorf("limits after %v: %v", ended, e.limits)
			}
		})
	}
}

func TestLimitEndsForAnotherNode(t *testing.T) {
	n, e := newLimitedCall(t)
	cascade := connectNodes(n.rig, newRig(t))
	cascade.edge.join(3, unreporting).slot(1, rtp.KindVideo, vp8).Bind(cascade.pull(e.track, nil).Track(), cascade.edge.now)
	if cascade.run(50 * ms); e.findLimit(n.now) != 0 {
		t.Errorf("limits %v", e.limits)
	}
}

func TestLimitAllocatesNothing(t *testing.T) {
	n, e := newLimitedCall(t)
	if allocs := testing.AllocsPerRun(100, func() { e.leg.SetView(forward.View{Pixels: 1280 * 720}, n.now) }); allocs != 0 || e.findLimit(n.now) == 0 {
		t.Errorf("%v allocations, with the limits %v", allocs, e.limits)
	}
}

// The first viewer must leave the top layer before that outgrows its link.
func TestSecondViewerDoesNotFreezeFirst(t *testing.T) {
	n, e := newLimitedCall(t)
	n.join(3, unreporting).slot(1, rtp.KindVideo, vp8).Bind(e.track, n.now)
	if o := n.measure(4 * sec); o.frozen > 0 || o.dropped > 0 || o.layer > 1.1 {
		t.Error(o)
	}
}

// A restored track has no limit, so its checkpoint has the bitrates that the layers are about to have.
func TestCheckpointHasUnlimitedRates(t *testing.T) {
	n, e := newLimitedCall(t)
	state := e.track.State(n.now)
	other := newRig(t)
	restored, ok := other.join(3, theirs).peer.RestoreTrack(state, forward.TrackConfig{}, other.now)
	if !ok {
		t.Fatal("the track is not restored")
	}
	if limited, rate := forward.MeasureLayer(e.track, 2), forward.MeasureLayer(restored, 2); limited > 700*bwe.Kbps || rate < 900*bwe.Kbps {
		t.Errorf("the top layer has %v, and %v once restored", limited, rate)
	}
}

func TestCamerasShareLimit(t *testing.T) {
	n := newNetwork(t, 1, 25*ms)
	for range 3 {
		n.addFollowingCamera()
	}
	n.setLink(newBottleneck(2200, 300))
	n.play(25 * sec)
	o := n.measure(20 * sec)
	var sum bwe.Bitrate
	for _, e := range n.videos {
		sum += cmp.Or(e.findLimit(n.now), 1000*bwe.Kbps)
		if last := e.decoder.shown[len(e.decoder.shown)-1]; last.layer != 2 || len(e.limits) > 15 {
			t.Errorf("layer %d with the limits %v", last.layer, e.limits)
		}
	}
	if sum > 2200*bwe.Kbps || o.frozen > 0.02 {
		t.Errorf("the limits add up to %v: %v", sum, o)
	}
}

// A viewer whose feedback stops lowers the limit only while it is alone.
func TestMissingFeedbackHarmsOnlyItsViewer(t *testing.T) {
	n, e := newLimitedCall(t)
	playWithoutFeedback := func(d time.Duration) {
		for range int64(d / step) {
			n.feedback = nil
			n.play(step)
		}
	}
	if playWithoutFeedback(15 * sec); e.findLimit(n.now) < 100*bwe.Kbps || len(e.limits) > 15 {
		t.Errorf("limits %v", e.limits)
	}
	leg := n.join(3, unreporting).slot(1, rtp.KindVideo, vp8)
	leg.Bind(e.track, n.now)
	playWithoutFeedback(2 * sec)
	if h := leg.Health(n.now); e.findLimit(n.now) != 0 || h.Sent == 0 || h.Sent != h.Useful {
		t.Errorf("the second viewer has %+v, with the limits %v", h, e.limits)
	}
}
