// Package uplink measures how full the network device is through which a process's media leaves.
//
// The link's rate is the configured one, or else the lower of the device's speed and the rate of its
// traffic shaper. A queue that stays full lowers it to the throughput. Nothing needs a privilege.
package uplink

import (
	"cmp"
	"math"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	// rateLifetime bounds the time until a device's new speed or shaper is noticed.
	rateLifetime = time.Second
	// fullShare is the share of the media packets that a queue must drop to count as full.
	fullShare = 0.005
	// A queue of this length also counts as full, because the bandwidth estimators may keep it from overflowing.
	longQueue, longQueueBytes = 20 * time.Millisecond, 32 << 10
	// fullSamples is the number of consecutive measurements with a full queue that show the link's rate.
	// A burst can overflow a queue once, on a link that is mostly idle.
	fullSamples = 2
	// observedDoubling is the time in which an observed rate doubles, so that a lifted limit is noticed.
	observedDoubling = 2 * time.Minute
	maxRate          = 1e12
)

// Media counts what the process has offered to the network, with its Ethernet, IP and UDP headers.
type Media struct {
	Bytes, Packets uint64
	Dropped        uint64 // packets that it knows a full queue to have dropped
}

// Usage describes the time between two measurements.
type Usage struct {
	Device     string
	Rate       float64 // in bit/s; 0: unknown
	Share      float64 // of the rate that all senders offered, which may exceed 1
	MediaShare float64 // the part of it that is the process's media
	Full       bool    // the send queue dropped packets or was long
}

// Meter measures the uplink.
type Meter struct {
	configured   float64
	readCounters func() counters
	readRate     func(device string) float64
	readBacklog  func(device string) uint32

	at       time.Time
	media    Media
	counters counters
	links    map[string]link // of the devices that have carried media
	fullRun  int
}

// counters are the totals of a network namespace.
type counters struct {
	sentBytes  map[string]uint64 // by device
	udpDropped uint64            // by full queues, which the sender is not told
}

// link holds a device's rates in bit/s; 0 means unknown.
type link struct {
	nominal, observed float64
	readAt            time.Time
}

// NewMeter returns a meter. rate is the configured rate in bit/s, or 0.
func NewMeter(rate float64) *Meter {
	return &Meter{configured: rate, readCounters: readCounters, readRate: readRate, readBacklog: readBacklog, links: map[string]link{}}
}

// Measure returns the usage of the fullest device that has carried the media since the last call.
func (m *Meter) Measure(now time.Time, media Media) (fullest Usage) {
	elapsed, before, sent := now.Sub(m.at), m.counters, m.media
	m.at, m.media, m.counters = now, media, m.readCounters()
	if before.sentBytes == nil || media.Bytes <= sent.Bytes {
		return Usage{}
	}
	dropped := max(media.Dropped-sent.Dropped, m.counters.udpDropped-min(before.udpDropped, m.counters.udpDropped))
	carriers := findCarriers(before, m.counters, media.Bytes-sent.Bytes)
	if m.fullRun++; float64(dropped) <= fullShare*float64(media.Packets-sent.Packets) && !m.hasUnexplainedQueue(carriers, elapsed) {
		m.fullRun = 0
	}
	offered := 8 * float64(media.Bytes-sent.Bytes) / elapsed.Seconds()
	for device, bytes := range carriers {
		throughput := 8 * float64(bytes) / elapsed.Seconds()
		if device == "lo" && m.configured > 0 { // it also counts what the clients send, which the setting does not limit
			throughput = min(throughput, offered)
		}
		u := Usage{Device: device, Rate: m.updateRate(device, throughput, elapsed)}
		if u.Rate == 0 {
			continue
		}
		if u.Share = throughput / u.Rate; m.fullRun > 0 {
			u.Share = max(u.Share, offered/u.Rate)
		}
		if u.MediaShare = min(u.Share, offered/u.Rate); u.Share > fullest.Share {
			fullest = u
		}
	}
	fullest.Full = m.fullRun > 0
	return fullest
}

// hasUnexplainedQueue reports whether a long queue waits for a link whose rate is unknown or far from reached.
func (m *Meter) hasUnexplainedQueue(carriers map[string]uint64, elapsed time.Duration) bool {
	for device, bytes := range carriers {
		perSecond, rate := float64(bytes)/elapsed.Seconds(), cmp.Or(m.configured, m.links[device].nominal, maxRate)
		if 8*perSecond < rate/10 && perSecond >= longQueueBytes && float64(m.readBacklog(device)) >= max(longQueueBytes, perSecond*longQueue.Seconds()) {
			return true
		}
	}
	return false
}

// findCarriers returns the bytes of the devices that have sent enough to be carrying a good part of the
// media. Routes would not show the members of a bond or bridge, or the device below a tunnel.
func findCarriers(before, after counters, media uint64) map[string]uint64 {
	sent := map[string]uint64{}
	for device, total := range after.sentBytes {
		if last, known := before.sentBytes[device]; known && total > last+media/5 {
			sent[device] = total - last
		}
	}
	if len(sent) > 1 {
		delete(sent, "lo")
	}
	return sent
}

// updateRate returns the rate of a device's link, or 0.
func (m *Meter) updateRate(device string, throughput float64, elapsed time.Duration) float64 {
	l := m.links[device]
	if m.at.Sub(l.readAt) >= rateLifetime || m.fullRun == 1 {
		if rate := m.readRate(device); rate != l.nominal {
			l = link{nominal: rate}
		}
		l.readAt = m.at
	}
	rate := cmp.Or(m.configured, l.nominal)
	l.observed *= math.Exp2(min(64, float64(elapsed)/float64(observedDoubling)))
	switch {
	case m.fullRun >= fullSamples && (rate == 0 || throughput < 0.9*rate):
		l.observed = throughput
	case throughput > 1.2*l.observed || l.observed > maxRate:
		l.observed = 0
	}
	m.links[device] = l
	return findLowest(rate, l.observed)
}

// FindRate returns the lowest known rate of the devices that have one of the addresses, or 0. It needs no traffic.
func FindRate(addrs []netip.AddrPort) (rate float64) {
	devices, _ := net.Interfaces()
	for _, device := range devices {
		owned, _ := device.Addrs()
		for _, a := range owned {
			prefix, _ := netip.ParsePrefix(a.String())
			if slices.ContainsFunc(addrs, func(b netip.AddrPort) bool { return b.Addr() == prefix.Addr() }) {
				rate = findLowest(rate, readRate(device.Name))
			}
		}
	}
	return rate
}

// findLowest returns the lowest rate that is known.
func findLowest(rates ...float64) (lowest float64) {
	for _, rate := range rates {
		if rate > 0 && (lowest == 0 || rate < lowest) {
			lowest = rate
		}
	}
	return lowest
}
