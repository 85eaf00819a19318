package sfu

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/bench/netem"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	longSoak    = 10 * time.Minute // and more: the load takes a share of a core that is aimed at
	settledSoak = time.Hour        // and more: what fills up to a bound has done so before it is judged
	sampleEvery = 5 * time.Second  // or more often in a short one
)

// turmoil is what happens to a load while it is soaked.
type turmoil struct {
	*run
	t                             *testing.T
	visits, views, mutes, changes atomic.Int64
}

// each does something again and again, at random distances of every on average, until the context ends.
func (x *turmoil) each(ctx context.Context, seed uint64, every time.Duration, f func(context.Context, *rand.Rand) error) {
	x.work.Go(func() {
		r := rand.New(rand.NewPCG(11, seed))
		for runner.Sleep(ctx, time.Duration(r.Int64N(int64(2*every)))) == nil {
			if err := f(ctx, r); err != nil && ctx.Err() == nil {
				x.t.Error(err)
				return
			}
		}
	})
}

// visit is somebody who joins, publishes or not, is heard by some of those who are there, hears all of them, and leaves.
func (x *turmoil) visit(ctx context.Context, r *rand.Rand) error {
	joining, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	media := target.Media{}
	if r.IntN(2) == 0 {
		media = target.Media{Sound: true, Pictures: true, Simulcast: x.load.simulcast}
	}
	at := r.IntN(len(x.rooms))
	v := &receiver{left: &x.left}
	s, err := x.join(joining, x.rooms[at], x.server.Local(), "Visitor", media, v)
	if err != nil {
		return err
	}
	v.seat = s
	staying, leave := context.WithTimeout(ctx, time.Second+time.Duration(r.IntN(6000))*time.Millisecond)
	defer leave()
	var work sync.WaitGroup
	if !media.None() {
		p := &publisher{load: x.load, seat: s, left: &x.left, rate: &x.rate, quiet: &x.quiet}
		work.Go(func() { _ = p.run(staying, 0) }) // the connection ends under it
		for i, other := range x.receivers {
			if i%len(x.rooms) == at {
				_, _ = other.seat.Receive(joining) // some of the tracks are of visitors who have left
			}
		}
	}
	_, _ = s.Receive(joining)
	sendFeedback(staying, func() []*receiver { return []*receiver{v} })
	work.Wait()
	x.visits.Add(1)
	return s.Close()
}

// look has a receiver show what it is sent in other sizes: none, small, large.
func (x *turmoil) look(ctx context.Context, r *rand.Rand) error {
	v := x.receivers[r.IntN(len(x.receivers))]
	c := target.Client(v.seat)
	var views []wire.TrackView
	for _, p := range c.Roster() {
		for _, t := range p.Tracks {
			if t.Source == wire.Camera && p.ID != c.Participant() {
				size := []int{0, 160, 640, 1280}[r.IntN(4)]
				views = append(views, wire.TrackView{Track: t.ID, Width: size, Height: size * 9 / 16})
			}
		}
	}
	x.views.Add(1)
	if err := c.SetViews(ctx, views...); err != nil && !errors.Is(err, &wire.Error{Code: wire.NotFound}) {
		return fmt.Errorf("views: %w", err)
	}
	return nil
}

// mute has a publisher be silent, or show nothing, for a moment.
func (x *turmoil) mute(ctx context.Context, r *rand.Rand) error {
	c := target.Client(x.publishers[r.IntN(len(x.publishers))].seat)
	track := c.Local([]wire.Source{wire.Microphone, wire.Camera}[r.IntN(2)])
	x.mutes.Add(1)
	if err := c.Mute(ctx, track, true); err != nil {
		return fmt.Errorf("mute: %w", err)
	}
	_ = runner.Sleep(ctx, time.Duration(r.IntN(3000))*time.Millisecond)
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), joinLimit)
	defer cancel()
	if err := c.Mute(ending, track, false); err != nil {
		return fmt.Errorf("unmute: %w", err)
	}
	return nil
}

// impair makes the line of a receiver another one: narrow, lossy, or good.
func (x *turmoil) impair(_ context.Context, r *rand.Rand) error {
	bad := netem.Impairment{Delay: lineDelay}
	switch r.IntN(4) {
	case 0:
		bad.Rate, bad.QueueTime = 300_000+r.Uint64N(2_000_000), lineQueue
	case 1:
		bad.Loss = 0.1 * r.Float64()
	case 2:
		bad.Jitter = 20 * time.Millisecond
	}
	x.changes.Add(1)
	return x.lines[r.IntN(len(x.lines))].proxy.Play([]netem.Step{{Directions: []netem.Direction{netem.Down}, Impairment: bad}})
}

// sample is what the appliance holds at a moment, and what it has done since the last.
type sample struct {
	rss     float64
	packets float64 // bytes of rss in packet buffers: a second of every picture, for repairs. It follows the rate.
	rest    float64 // of rss
	heap    float64 // as large as it is let grow before the next collection: that follows what is in use, not what lies about

	goroutines, files float64
	share, rate       float64 // of a core; of each publisher's pictures
}

func (s sample) String() string {
	return fmt.Sprintf("%.1f %% of a core at %.2f Mbit/s; resident %.1f MB, without packets %.1f, heap %.1f; %.0f goroutines, %.0f files",
		100*s.share, s.rate/1e6, s.rss/1e6, s.rest/1e6, s.heap/1e6, s.goroutines, s.files)
}

func (x *turmoil) usage() proc.Usage {
	u, err := proc.Of(x.server.PID())
	if err != nil {
		x.t.Fatal(err)
	}
	return u
}

// watch takes samples for so long, and all the while makes the pictures as large as it takes for the share of a core that is aimed at:
// what is sent depends on the lines and the tiles of the moment, and what that costs on the machine's neighbours.
func (x *turmoil) watch(lasts time.Duration) (samples []sample) {
	n := max(4, lasts/sampleEvery)
	for range n {
		from, began := x.usage(), time.Now()
		if err := x.pause(x.t.Context(), lasts/n); err != nil {
			x.t.Fatal(err)
		}
		m, err := target.Metrics(x.t.Context(), x.server)
		if err != nil {
			x.t.Fatal(err)
		}
		s := sample{
			rss: m["process_resident_memory_bytes"], packets: m["sotto_sfu_buffers_in_use"] * pktbuf.Size, heap: m["go_memstats_next_gc_bytes"],
			goroutines: m["go_goroutines"], files: m["process_open_fds"],
			share: (x.usage().CPU() - from.CPU()).Seconds() / time.Since(began).Seconds(), rate: float64(x.rate.Load()),
		}
		s.rest = s.rss - s.packets
		samples = append(samples, s)
		if x.load.aim > 0 { // in small steps: one sample says as much of the visitors as of the rate
			x.rate.Store(int64(s.rate * (1 + x.load.aim - min(s.share, 1))))
		}
	}
	return samples
}

// TestSoakMedia: meetings with simulcast, half of the receivers behind lines that change, visitors who come and go, people who mute
// themselves and show others in other sizes. However long it takes, the appliance holds no more memory, goroutines and files, and
// seals no two packets under one index. SOTTO_SOAK gives a time, and with ten minutes and more the load takes 60 % of a core.
func TestSoakMedia(t *testing.T) {
	suite.Require(t, suite.Soak)
	lasts := 10 * time.Second
	if text := os.Getenv("SOTTO_SOAK"); text != "" {
		var err error
		if lasts, err = time.ParseDuration(text); err != nil {
			t.Fatal(err)
		}
	}
	l := load{
		scenario: "soak", rooms: 2, publishers: 3, receivers: 4, everybody: true, bitrate: 400_000, fps: 30, audio: true, simulcast: true, paced: true, lines: true,
		joining: 4, duration: lasts, srtp: "gcm",
	}
	if lasts >= longSoak {
		l.rooms, l.publishers, l.receivers, l.bitrate, l.aim = 6, 5, 6, 600_000, 0.6
	}
	if err := l.validate(); err != nil {
		t.Fatal(err)
	}
	x := &turmoil{t: t, run: &run{load: l, tell: t.Logf, failed: make(chan error, 1000)}}
	x.rate.Store(int64(l.bitrate))
	var err error
	if x.server, err = target.Start(t.Context(), target.Config{Binary: lab.Binary(t), People: 4 * l.people()}); err != nil {
		t.Fatal(err)
	}
	x.pool = sink.NewPool(sink.SampleEvery)
	x.pool.Guard()
	working, stop := context.WithCancel(t.Context())
	x.stop = stop
	closed := sync.OnceValue(x.close)
	t.Cleanup(func() { _ = closed() })
	if err := x.publish(t.Context(), working); err != nil {
		t.Fatal(err)
	}
	x.work.Go(func() { sendFeedback(working, x.present) })
	result := newResult(l, target.Sotto)
	if err := x.receive(t.Context(), result); err != nil {
		t.Fatal(err)
	}
	x.pool.Quiet(true)
	if err := x.aim(t.Context()); err != nil {
		t.Fatal(err)
	}
	x.measureFor(working, lasts)
	if err := closed(); err != nil && !strings.Contains(err.Error(), "closed") {
		t.Error(err)
	}
}

// measureFor lets the turmoil go on for so long, and judges.
func (x *turmoil) measureFor(ctx context.Context, lasts time.Duration) {
	t := x.t
	stirring, calm := context.WithCancel(ctx)
	defer calm()
	for i := range len(x.rooms) {
		x.each(stirring, uint64(i), 4*time.Second, x.visit)
	}
	x.each(stirring, 100, 500*time.Millisecond, x.look)
	x.each(stirring, 101, time.Second, x.mute)
	x.each(stirring, 102, time.Second, x.impair)
	if x.load.aim > 0 {
		t.Logf("before: %s", middle(x.watch(lasts/10)))
	}

	before := x.usage()
	from, began := x.totals(), time.Now()
	var tenths [10][]sample
	for i := range tenths { // a slope is a leak, a step is a peak that was kept
		tenths[i] = x.watch(lasts / 10)
		t.Logf("%3d %%: %s; %d visits", 10*(i+1), middle(tenths[i]), x.visits.Load())
	}
	after := x.usage()
	took, to, indices := time.Since(began), x.totals(), x.pool.Indices()
	metrics, err := target.Metrics(t.Context(), x.server)
	if err != nil {
		t.Fatal(err)
	}
	calm()
	share := (after.CPU() - before.CPU()).Seconds() / took.Seconds()
	t.Logf("%s: %.1f %% of a core; %d packets arrived, %.0f a second, %d of them repaired; %d visits, %d changes of views, %d mutes, %d changes of lines",
		took.Round(time.Second), 100*share, to.Packets-from.Packets,
		float64(to.Packets-from.Packets)/took.Seconds(), to.Repaired-from.Repaired, x.visits.Load(), x.views.Load(), x.mutes.Load(), x.changes.Load())
	t.Logf("indices %+v", indices)
	t.Logf("retransmitted %.0f, probes %.0f, paced %.0f, given up %.0f", metrics["sotto_sfu_forward_retransmitted_total"],
		metrics["sotto_sfu_forward_probes_total"], metrics["sotto_sfu_forward_paced_total"], metrics["sotto_sfu_forward_pacer_dropped_total"])

	if indices.Reused > 0 {
		t.Errorf("%d indices were used for two packets", indices.Reused)
	}
	if indices.Packets < 1000 || to.Packets-from.Packets < 1000 || x.views.Load() == 0 || x.mutes.Load() == 0 || x.changes.Load() == 0 {
		t.Error("that is no soak")
	}
	if x.visits.Load() == 0 && lasts >= time.Minute || indices.Wraps == 0 && lasts >= longSoak {
		t.Error("nobody came, or no sequence number has gone round")
	}
	if aim := x.load.aim; aim > 0 && math.Abs(share-aim) > 0.02 {
		t.Errorf("the load took %.1f %% of a core, not %.0f: is something else running?", 100*share, 100*aim)
	}
	x.judgeGrowth(middle(slices.Concat(tenths[1:3]...)), middle(slices.Concat(tenths[8:]...)), lasts)
}

// judgeGrowth compares what was held early on and towards the end.
func (x *turmoil) judgeGrowth(first, last sample, lasts time.Duration) {
	t := x.t
	t.Logf("early on: %s", first)
	t.Logf("at the end: %s", last)
	if first.rss == 0 || first.packets == 0 || first.goroutines == 0 || first.files == 0 {
		t.Error("the appliance does not say what it holds")
	}
	if lasts >= time.Minute { // before that it is still filling its pools
		most := 1.1*first.rest + 4e6
		if lasts >= settledSoak {
			most = 1.03 * first.rest
		}
		if last.rest > most {
			t.Errorf("resident memory without packets has grown from %.1f to %.1f MB", first.rest/1e6, last.rest/1e6)
		}
		if last.packets > first.packets*max(1, last.rate/first.rate)+2e6 {
			t.Errorf("packets take %.1f MB where they took %.1f, which the rate does not explain", last.packets/1e6, first.packets/1e6)
		}
	}
	// A visitor who is there takes a few; so does a request for metrics.
	slack := float64(10 + 6*len(x.rooms))
	if last.goroutines > first.goroutines+slack || last.files > first.files+slack {
		t.Errorf("goroutines %.0f, then %.0f; files %.0f, then %.0f", first.goroutines, last.goroutines, first.files, last.files)
	}
}

// middle is the median of each figure.
func middle(samples []sample) sample {
	of := func(f func(sample) float64) float64 {
		var all []float64
		for _, s := range samples {
			all = append(all, f(s))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	return sample{
		rss:        of(func(s sample) float64 { return s.rss }),
		packets:    of(func(s sample) float64 { return s.packets }),
		rest:       of(func(s sample) float64 { return s.rest }),
		heap:       of(func(s sample) float64 { return s.heap }),
		goroutines: of(func(s sample) float64 { return s.goroutines }),
		files:      of(func(s sample) float64 { return s.files }),
		share:      of(func(s sample) float64 { return s.share }),
		rate:       of(func(s sample) float64 { return s.rate }),
	}
}
