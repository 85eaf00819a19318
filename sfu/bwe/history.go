package bwe

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// The bounds of the send history, in packets: 1 KiB at first, and 16 KiB on a fast path with a deep queue.
// They are powers of two, so that finding a slot needs no division.
const (
	minHistory = 128
	maxHistory = 2048
)

// The clock rates of arrival times in feedback, in Hz.
const (
	twccClockRate = 4000    // draft-holmer-rmcat-transport-wide-cc-extensions-01
	ccfbClockRate = 1 << 16 // RFC 8888 §3.1
)

type packetStatus uint8

const (
	statusUnused packetStatus = iota // no packet was sent with this number
	statusSent                       // no feedback has covered the packet
	statusLost                       // it can still be reported as received
	statusReceived
)

// sentPacket is kept to 8 bytes, because one is written for every packet.
type sentPacket struct {
	micros uint32 // send time since the history's epoch; wraps after 71 minutes
	size   uint16
	probe  probeID
	status packetStatus
}

// streamKey identifies a packet in RFC 8888 feedback.
type streamKey struct {
	ssrc uint32
	seq  uint16
}

// sendHistory keeps the packets that feedback may still report. A packet's ID is its extended
// transport-wide sequence number. A packet is in flight until it or a later one is acknowledged.
type sendHistory struct {
	ring      []sentPacket
	next      int64 // ID of the next packet
	firstOpen int64 // ID of the first packet in flight
	inFlight  int   // bytes
	epoch     mono.Time
	keys      []streamKey // parallel to ring; only for RFC 8888
}

func slot[T any](ring []T, id int64) *T { return &ring[int(id)&(len(ring)-1)] }

// growRing copies a ring, whose IDs are below next, into one of the given size.
func growRing[T any](ring []T, size int, next int64) []T {
	grown := make([]T, size)
	for id := max(next-int64(len(ring)), 0); id < next; id++ {
		*slot(grown, id) = *slot(ring, id)
	}
	return grown
}

// extend returns the ID of a packet that is about to be sent.
func (h *sendHistory) extend(seq uint16) int64 {
	if h.ring == nil {
		return 1<<16 + int64(seq) // start in the second cycle, so that earlier numbers are not negative
	}
	return h.next + int64(int16(seq-uint16(h.next)))
}

// add records a packet. The ring grows if it would otherwise overwrite a packet younger than lifetime.
func (h *sendHistory) add(id int64, size int, probe probeID, now mono.Time, lifetime time.Duration) {
	switch {
	case h.ring == nil:
		h.ring = make([]sentPacket, minHistory)
		h.next, h.firstOpen = id, id
	case id < h.next:
		return // a repeated number; the first packet counts
	case id-h.next >= int64(len(h.ring)):
		clear(h.ring)
		h.next, h.firstOpen, h.inFlight = id, id, 0
	}
	for ; h.next < id; h.next++ {
		h.freeSlot(h.next)
	}
	if old := slot(h.ring, id); old.status != statusUnused && len(h.ring) < maxHistory && now.Sub(h.sentAt(old, now)) < lifetime {
		h.ring = growRing(h.ring, 2*len(h.ring), h.next)
	}
	h.freeSlot(id)
	*slot(h.ring, id) = sentPacket{uint32(now.Sub(h.epoch).Microseconds()), uint16(size), probe, statusSent}
	h.next++
	h.inFlight += size
}

func (h *sendHistory) setKey(id int64, key streamKey) {
	if len(h.keys) != len(h.ring) {
		h.keys = growRing(h.keys, len(h.ring), id)
	}
	*slot(h.keys, id) = key
}

// freeSlot removes the old packet from the slot that id will take.
func (h *sendHistory) freeSlot(id int64) {
	old := slot(h.ring, id)
	if oldID := id - int64(len(h.ring)); oldID >= h.firstOpen {
		h.inFlight -= int(old.size)
		h.firstOpen = oldID + 1
	}
	*old = sentPacket{}
}

// get returns a packet, or nil if it was never sent or is no longer kept.
func (h *sendHistory) get(id int64) *sentPacket {
	if id >= h.next || id < max(h.next-int64(len(h.ring)), 0) || slot(h.ring, id).status == statusUnused {
		return nil
	}
	return slot(h.ring, id)
}

func (h *sendHistory) sentAt(p *sentPacket, now mono.Time) mono.Time {
	elapsed := now.Sub(h.epoch).Microseconds()
	return h.epoch.Add(time.Duration(elapsed-int64(uint32(elapsed)-p.micros)) * time.Microsecond)
}

// acknowledge ends the flight of the packets up to id.
func (h *sendHistory) acknowledge(id int64) {
	for ; h.firstOpen <= id; h.firstOpen++ {
		if p := h.get(h.firstOpen); p != nil {
			h.inFlight -= int(p.size)
		}
	}
}

// scanInFlight returns the send time of the first packet in flight, or 0, and the bytes in flight sent before a time.
func (h *sendHistory) scanInFlight(before, now mono.Time) (oldest mono.Time, bytes int64) {
	for id := h.firstOpen; id < h.next; id++ {
		if p := h.get(id); p != nil {
			if oldest = cmp.Or(oldest, h.sentAt(p, now)); h.sentAt(p, now) >= before {
				break
			}
			bytes += int64(p.size)
		}
	}
	return oldest, bytes
}

func (h *sendHistory) lastSentAt(now mono.Time) mono.Time {
	if p := h.get(h.next - 1); p != nil {
		return h.sentAt(p, now)
	}
	return 0
}

// packetResult is a packet that has arrived. The arrival time is on the receiver's clock.
type packetResult struct {
	sent, arrival mono.Time
	size          int // bytes
}

// delay returns the one-way delay plus the offset between the two clocks, which is unknown but constant.
func (p packetResult) delay() time.Duration { return p.arrival.Sub(p.sent) }

// receiverClock unwraps the 32-bit arrival times in feedback.
type receiverClock struct {
	latest mono.Time
	ticks  int64 // latest, in the unit of the feedback
	known  bool
}

func (c *receiverClock) unwrap(ticks uint32, clockRate int64) mono.Time {
	if !c.known {
		c.known, c.ticks = true, int64(ticks)
	}
	unwrapped := c.ticks + int64(int32(ticks-uint32(c.ticks)))
	at := mono.Time(0).Add(time.Duration(unwrapped*1e6/clockRate) * time.Microsecond)
	c.ticks, c.latest = max(c.ticks, unwrapped), max(c.latest, at)
	return at
}
