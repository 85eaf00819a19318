package sfu

import (
	"math"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func timeOf(ns int64) time.Time { return time.Unix(0, ns) }

// scenario is the command as kong makes it without flags.
func scenario(name string) Command {
	return Command{
		Scenario: name, Target: "sotto", Rooms: -1, Publishers: -1, Receivers: -1, VideoBitrate: -1, FPS: 30, Audio: true, Joining: -1, Over: -1,
		Duration: time.Second, SRTP: "gcm", MaxLoss: -1, JSON: true,
	}
}

// Every scenario is a load, and flags go before it.
func TestScenarios(t *testing.T) {
	for name := range scenarios {
		c := scenario(name)
		l, err := c.load()
		if err != nil || l.scenario != name || l.legs() == 0 || l.fan() == 0 || l.String() == "" {
			t.Errorf("%s: %+v, %v", name, l, err)
		}
	}
	for name, paced := range map[string]bool{"pairs": true, "fan": true, "meeting": true, "fan-8m": false} {
		c := scenario(name)
		if l, _ := c.load(); l.paced != paced {
			t.Errorf("%s is paced: %t", name, l.paced)
		}
	}
	c := scenario("meeting")
	c.Rooms, c.Publishers, c.Receivers = 3, 4, 2
	l, err := c.load()
	if err != nil || l.legs() != 18 || l.fan() != 5 || l.rate() != 3*4*170 {
		t.Errorf("%+v, %v", l, err)
	}
}

// What a server leaves out is missed, though the numbers of what it sends have no gap.
func TestForwarded(t *testing.T) {
	for _, c := range []struct {
		scenario    string
		came, sent  uint64
		ratio       float64
		short       bool
		hears       float64
		got, enough uint64 // by one receiver, and how much it takes to be everything
	}{
		{"fan", 50_000, 1000, 1, false, 1, 1000, 980},
		{"fan", 40_000, 1000, 0.8, true, 1, 0, 980},
		{"fan", 0, 1000, 0, true, 1, 979, 980},
		{"meeting", 89_100, 10_000, 0.99, false, 9, 8820, 8820},
		{"rooms", 24_000, 8000, 1, false, 3, 749, 735},
		{"simulcast", 1000, 3000, -1, false, 1, 0, 1},
		{"idle", 0, 0, -1, false, 1, 0, 0},
	} {
		l := scenarios[c.scenario]
		r := Result{ForwardedRatio: l.forwarded(c.came, c.sent)}
		if r.ForwardedRatio != c.ratio || r.Short() != c.short {
			t.Errorf("%s: %d of %d sent came: %g, short %t", c.scenario, c.came, c.sent, r.ForwardedRatio, r.Short())
		}
		if whole := l.whole(c.got, c.sent, c.hears); whole != (c.got >= c.enough) {
			t.Errorf("%s: one who got %d of %d is whole: %t", c.scenario, c.got, c.sent, whole)
		}
	}
}

func TestGalleryLoad(t *testing.T) {
	c := scenario("gallery")
	l, err := c.load()
	if err != nil || !l.paced || l.legs() != 100 || l.rate() != 10*(10*30+3*50) {
		t.Fatalf("%+v, %v", l, err)
	}
	for publisher, packets := range map[int]uint64{2: 9*30 + 2*50, 3: 9*30 + 3*50} {
		sent, others := uint64(l.rate()), l.weighOthers(publisher)
		if !l.whole(packets, sent, others) || l.whole(packets-30, sent, others) {
			t.Errorf("participant %d is not expected to receive %d packets a second", publisher, packets)
		}
	}
	if l.countWorkers(1) != 1 || l.countWorkers(64) != 3 {
		t.Errorf("%d workers on one core, %d on 64", l.countWorkers(1), l.countWorkers(64))
	}
	drifts := map[float64]bool{}
	for n := range l.legs() {
		drifts[l.computeDrift(n/10, n%10)] = true
	}
	if len(drifts) != l.legs() {
		t.Errorf("%d publishers have %d different clocks", l.legs(), len(drifts))
	}
}

func TestValidate(t *testing.T) {
	good := scenario("fan")
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
	for name, spoil := range map[string]func(*Command){
		"nobody publishes":      func(c *Command) { c.Publishers = 0 },
		"nobody receives":       func(c *Command) { c.Receivers = 0 },
		"a crowd":               func(c *Command) { c.Receivers = maxPeople },
		"no scenario":           func(c *Command) { c.Scenario = "unheard of" },
		"no pictures":           func(c *Command) { c.FPS = 0 },
		"nothing":               func(c *Command) { c.VideoBitrate, c.Audio = 0, false },
		"tiny pictures":         func(c *Command) { c.VideoBitrate = 1000 },
		"no time":               func(c *Command) { c.Duration = time.Millisecond },
		"paced bursts":          func(c *Command) { c.Paced, c.Burst = true, true },
		"protected peer":        func(c *Command) { c.Protected, c.Target = true, "janus" },
		"gallery without video": func(c *Command) { c.Scenario, c.VideoBitrate = "gallery", 0 },
		"unprivileged peer":     func(c *Command) { c.Unprivileged, c.Target = true, "janus" },
		"workers of Sotto":      func(c *Command) { c.Workers = 1 },
		"nobody joins":          func(c *Command) { c.Joining = 0 },
	} {
		c := good
		spoil(&c)
		if c.Validate() == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestSeconds(t *testing.T) {
	for v, want := range map[float64]string{20.0006: "20 s", 0.0123456: "12.3 ms", 0.000042: "42 µs", 0: "0 µs"} {
		if got := seconds(v); got != want {
			t.Errorf("%g: %s, want %s", v, got, want)
		}
	}
}

func TestStamp(t *testing.T) {
	b := make([]byte, stampSize)
	if _, ok := stamp(b); ok {
		t.Error("an empty payload has a stamp")
	}
	at := timeOf(1234567890)
	putStamp(b, at, 77, 2)
	if got, ok := stamp(b); !ok || got != (stamped{1234567890, 77, 2}) {
		t.Errorf("stamp %+v, %t", got, ok)
	}
	if _, ok := stamp(b[:stampSize-1]); ok {
		t.Error("a cut payload has a stamp")
	}
	first := make([]byte, 64)
	describe(first, true, true)
	if diff := cmp.Diff([]byte{0x10, 0x10, 0, 0, 0x9d, 0x01, 0x2a}, first[:7]); diff != "" {
		t.Error(diff)
	}
	for _, c := range []struct{ first, key bool }{{true, true}, {true, false}, {false, false}} {
		b := make([]byte, 64)
		describe(b, c.first, c.key)
		if first, key := begins(b); first != c.first || key != c.key {
			t.Errorf("%+v is read as %t, %t", c, first, key)
		}
	}
}

// What left is remembered under its number, until another takes the place.
func TestDepartures(t *testing.T) {
	d := &departures{}
	first := d.number()
	if _, ok := d.of(first); ok || first == 0 {
		t.Errorf("packet %d is said to have left", first)
	}
	d.left(first, 5)
	if at, ok := d.of(first); !ok || at != 5 {
		t.Errorf("left at %d, %t", at, ok)
	}
	d.left(first+uint32(len(d.at)), 6)
	if _, ok := d.of(first); ok {
		t.Error("an old packet is remembered as the new one")
	}
	if _, ok := d.of(0); ok {
		t.Error("a packet without a number has left")
	}
}

// A load that is aimed at changes in steps of less than a packet in every picture, and what is sent is what is reckoned with.
func TestCut(t *testing.T) {
	l := load{rooms: 1, publishers: 1, fps: 30, bitrate: 1_000_000, aim: 0.5}
	last := l.rate()
	for l.bitrate < 2_000_000 {
		l.bitrate += 50_000
		sent := 0
		for n := range uint32(300) {
			packets, size := l.cut(l.bitrate, n)
			if sent += packets; size > maxPayload {
				t.Fatalf("packets of %d bytes", size)
			}
		}
		rate := l.rate()
		if rate <= last || rate > 1.1*last || math.Abs(rate-float64(sent)/10) > 1 {
			t.Errorf("at %d bit/s %g packets a second, %d in ten, where it was %g", l.bitrate, rate, sent, last)
		}
		last = rate
	}
}
