package uplink

import (
	"maps"
	"math"
	"testing"
	"time"
)

// traffic is a second of traffic, in Mbit.
type traffic struct {
	media   uint64
	devices map[string]uint64
	drops   uint64 // of 1000 packets
}

func repeat(m *Meter, seconds int, x traffic) (u Usage) {
	for range seconds {
		next := counters{maps.Clone(m.counters.sentBytes), m.counters.udpDropped + x.drops}
		for device, mbit := range x.devices {
			next.sentBytes[device] += mbit * 125_000
		}
		m.readCounters = func() counters { return next }
		u = m.Measure(m.at.Add(time.Second), Media{Bytes: m.media.Bytes + x.media*125_000, Packets: m.media.Packets + 1000})
	}
	return u
}

func newTestMeter(configured float64) *Meter {
	m := NewMeter(configured)
	m.counters.sentBytes = map[string]uint64{"eth0": 0, "slow": 0, "virtio": 0, "lo": 0}
	m.readRate = func(device string) float64 { return map[string]float64{"eth0": 1000e6, "slow": 100e6}[device] }
	m.readBacklog = func(string) uint32 { return 0 }
	return m
}

func TestMeasure(t *testing.T) {
	type sent = map[string]uint64
	for _, c := range []struct {
		name       string
		configured float64
		seconds    int
		traffic    traffic
		want       Usage
	}{
		{"the device's speed", 0, 1, traffic{500, sent{"eth0": 750}, 0}, Usage{"eth0", 1000e6, 0.75, 0.5, false}},
		{"a setting", 200e6, 1, traffic{100, sent{"eth0": 100, "lo": 900}, 0}, Usage{"eth0", 200e6, 0.5, 0.5, false}},
		{"a setting, and local clients", 200e6, 1, traffic{100, sent{"lo": 160}, 0}, Usage{"lo", 200e6, 0.5, 0.5, false}},
		{"a setting above the speed", 2000e6, 1, traffic{1000, sent{"eth0": 1000}, 0}, Usage{"eth0", 2000e6, 0.5, 0.5, false}},
		{"another device is full", 0, 1, traffic{500, sent{"eth0": 500, "slow": 99}, 0}, Usage{"eth0", 1000e6, 0.5, 0.5, false}},
		{"twice the speed", 0, 5, traffic{200, sent{"slow": 100}, 500}, Usage{"slow", 100e6, 2, 2, true}},
		{"no speed", 0, 5, traffic{500, sent{"virtio": 500}, 5}, Usage{}},
		{"no speed, and a burst", 0, 1, traffic{60, sent{"virtio": 30}, 500}, Usage{Full: true}},
		{"no speed, and a full queue", 0, 5, traffic{60, sent{"virtio": 30}, 500}, Usage{"virtio", 30e6, 2, 2, true}},
		{"the link is down", 0, 5, traffic{60, sent{"lo": 1}, 1000}, Usage{Full: true}},
	} {
		if got := repeat(newTestMeter(c.configured), c.seconds, c.traffic); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestLongQueueShowsTheRate(t *testing.T) {
	for _, c := range []struct {
		device  string
		backlog uint32
		want    float64
	}{{"virtio", 100_000, 20e6}, {"eth0", 100_000, 20e6}, {"eth0", 40_000, 1000e6}, {"slow", 100_000, 100e6}} {
		m := newTestMeter(0)
		m.readBacklog = func(string) uint32 { return c.backlog }
		if u := repeat(m, 3, traffic{20, map[string]uint64{c.device: 20}, 0}); u.Rate != c.want {
			t.Errorf("%+v: %+v", c, u)
		}
	}
}

func TestObservedRateIsForgotten(t *testing.T) {
	m := newTestMeter(0)
	repeat(m, 5, traffic{60, map[string]uint64{"eth0": 30}, 500})
	if u := repeat(m, int(observedDoubling.Seconds()), traffic{25, map[string]uint64{"eth0": 25}, 0}); math.Round(u.Rate/1e6) != 60 {
		t.Errorf("with time: %+v", u)
	}
	if u := repeat(m, 1, traffic{90, map[string]uint64{"eth0": 90}, 0}); u.Rate != 1000e6 {
		t.Errorf("after a higher throughput: %+v", u)
	}
}

func FuzzParseCounters(f *testing.F) {
	dev, snmp, snmp6 := "Inter-| Receive\n  eth0:1 2 3 4 5 6 7 8 900 10\n", "Ip: a\nUdp: NoPorts SndbufErrors\nUdp: 1 20\nUdpLite: 3", "Udp6SndbufErrors \t3\n"
	if c := parseCounters(dev, snmp, snmp6); c.sentBytes["eth0"] != 900 || c.udpDropped != 23 {
		f.Errorf("%+v", c)
	}
	f.Add(dev, snmp, snmp6)
	f.Fuzz(func(t *testing.T, dev, snmp, snmp6 string) {
		if parseCounters(dev, snmp, snmp6).sentBytes == nil {
			t.Error("no table of devices")
		}
	})
}
