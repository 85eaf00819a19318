package forward_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// shapedCall adds a single-layer video of 700 kbit/s and 15 frames per second to a call with a small camera.
type shapedCall struct {
	*call
	large  *source
	frames int
}

const largeSSRC = 1003

func newShapedCall(t *testing.T, camera int) *shapedCall {
	k := newCall(t, 20e6, camera)
	k.p.view = newViewer(k.c)
	track, large := k.join(3, theirs).video("1", 0x33330001, 0x33330002)
	k.c.slot(3, rtp.KindVideo, vp8).Bind(track, k.now)
	return &shapedCall{call: k, large: large}
}

// play runs the call for d and returns for how long the large video was forwarded.
func (k *shapedCall) play(d time.Duration) (forwarded time.Duration) {
	const interval = 65 * ms
	for end := k.now.Add(d); k.now < end; k.frames++ {
		head, size, before := delta(""), 700_000/8/15, len(k.c.got)
		if k.large.c.pli() > 0 || k.frames%30 == 0 {
			head, size = key(""), 2*size
		}
		k.large.picture(head, size)
		k.run(interval, nil)
		if len(of(k.c.got[before:], largeSSRC)) > 0 {
			forwarded += interval
		}
	}
	return forwarded
}

// shapedLink is a bottleneck of 400 kbit/s; see path for the fields.
type shapedLink struct {
	burst       int64
	queue, slot time.Duration
	gso         bool
}

func (l shapedLink) applyTo(p *path) {
	p.rate, p.burst, p.queue, p.slot, p.gso = 400e3, l.burst, l.queue, l.slot, l.gso
}

var shapedLinks = map[string]shapedLink{
	"small bucket":        {burst: 8 << 10, queue: 200 * ms},
	"large bucket":        {burst: 128 << 10, queue: 200 * ms},
	"short queue":         {burst: 32 << 10, queue: 50 * ms},
	"GSO":                 {burst: 8 << 10, queue: 360 * ms, gso: true},
	"GSO and short queue": {burst: 16 << 10, queue: 100 * ms, gso: true},
	"policer":             {burst: 32 << 10},
	"time slots":          {queue: 300 * ms, slot: 40 * ms},
}

// A token bucket passes a short probe at any bitrate. A video that exceeds its sustained rate stays
// paused all the same, and resumes when the limit is lifted.
func TestOversizedVideoStaysPausedBehindShaper(t *testing.T) {
	suite.SkipIfShort(t)
	for name, link := range shapedLinks {
		for i, camera := range []int{30e3, 80e3, 200e3} {
			t.Run(fmt.Sprint(name, " ", camera), func(t *testing.T) {
				k := newShapedCall(t, camera)
				k.p.delay, k.p.back = time.Duration(i*10)*ms, time.Duration(i*10)*ms
				k.play(4 * sec)
				link.applyTo(k.p)
				k.play(12 * sec)
				early := k.p.lost
				k.p.lost, k.p.through, k.p.view.shown = 0, 0, nil
				last, frozen := k.now, time.Duration(0)
				forwarded := k.play(60 * sec)
				for _, at := range append(k.p.view.shown, k.now) {
					if at.Sub(last) > 200*ms {
						frozen += at.Sub(last)
					}
					last = at
				}
				lost, sent := k.p.lost, k.p.lost+k.p.through
				k.p.rate = 20e6
				lifted := k.now
				for k.play(sec) < sec/2 && k.now.Sub(lifted) < 60*sec {
				}
				t.Logf("forwarded %d ms, lost %d then %d of %d, camera frozen %d ms, resumed after %d s", forwarded/ms, early, lost, sent, frozen/ms, int64(k.now.Sub(lifted)/sec))
				if forwarded > 3*sec || 20*lost > sent || frozen > 4*sec {
					t.Error("the large video disturbs the call")
				}
				if link.burst > 0 && forwarded > 0 {
					t.Error("the token bucket misled a probe")
				}
				if k.now.Sub(lifted) > 12*sec {
					t.Error("the large video resumed late")
				}
			})
		}
	}
}

// Without audio, a paused video leaves the path idle, so no feedback shows that congestion has ended.
func TestOnlyVideoResumesAfterCongestion(t *testing.T) {
	for name, link := range shapedLinks {
		for phase := range limitRuns[int64](4) {
			t.Run(fmt.Sprint(name, " ", phase), func(t *testing.T) {
				k := newShapedCall(t, 0)
				k.voice, k.m.s, k.p.delay = nil, nil, time.Duration(phase*7)*ms
				k.play(4*sec + time.Duration(phase*200)*ms)
				link.applyTo(k.p)
				k.play(12 * sec)
				limited := k.play(30 * sec)
				k.p.rate = 20e6
				k.play(15 * sec)
				if lifted := k.play(5 * sec); limited > 5*sec || lifted < 4*sec {
					t.Errorf("forwarded for %d ms of 30 s under the limit, and %d ms of 5 s afterwards", limited/ms, lifted/ms)
				}
			})
		}
	}
}

// Probes grow until they outlast what a large bucket gains between two of them.
func TestOversizedVideoStaysPausedBehindLargeBucket(t *testing.T) {
	suite.SkipIfShort(t)
	for _, burst := range []int64{256 << 10, 512 << 10, 1 << 20} {
		for _, camera := range []int{0, 30e3, 200e3} {
			for phase := range int64(3) {
				t.Run(fmt.Sprint(burst>>10, " KiB ", camera, " ", phase), func(t *testing.T) {
					k := newShapedCall(t, camera)
					if k.p.delay = time.Duration(phase*7) * ms; camera == 0 {
						k.voice, k.m.s = nil, nil
					}
					k.play(4*sec + time.Duration(phase*200)*ms)
					shapedLink{burst: burst, queue: 200 * ms}.applyTo(k.p)
					k.play(60 * sec)
					limited := k.play(60 * sec)
					k.p.rate = 20e6
					k.play(20 * sec)
					if lifted := k.play(5 * sec); limited > 0 || lifted < 4*sec {
						t.Errorf("forwarded for %d ms of 60 s under the limit, and %d ms of 5 s afterwards", limited/ms, lifted/ms)
					}
				})
			}
		}
	}
}
