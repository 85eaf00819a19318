package rtpleg

import (
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// dtmfDigits maps event codes to keys (RFC 4733 §3.2).
	dtmfDigits = "0123456789*#ABCD"
	// eventMemoryTicks is how long after its last packet an event is recognized again.
	eventMemoryTicks = 2 * ticksPerSecond
	// eventSilenceTicks is how long audio stays muted after an event's packet.
	eventSilenceTicks = 5
	// Consecutive packets of one event are at most this far apart, in time and in sequence numbers.
	eventGapTicks, eventGapPackets = 5, 3

	eventEndBit = 0x80
)

// dtmfEvent is one key press. All of its packets should have the same timestamp.
type dtmfEvent struct {
	ssrc, timestamp uint32
	code            uint8
	duration        uint16
	sequence        uint16 // the highest
	ended           bool
	expiresAt       tick
}

// dtmfDetector reports each key press once, at its first packet, despite loss, reordering, the
// repeated final packet (RFC 4733 §2.5.1.4), and senders that change or reuse timestamps.
type dtmfDetector struct {
	recent     [8]dtmfEvent // a ring
	next       int
	mutedUntil tick
}

// handleEvent returns the digit of a new key press, or 0.
func (d *dtmfDetector) handleEvent(h *rtp.Header, payload []byte, now tick) (digit byte) {
	if len(payload) < 4 || int(payload[0]) >= len(dtmfDigits) {
		return 0
	}
	e := dtmfEvent{
		ssrc: h.SSRC, timestamp: h.Timestamp, code: payload[0], ended: payload[1]&eventEndBit != 0, sequence: h.SequenceNumber,
		duration: binary.BigEndian.Uint16(payload[2:]), expiresAt: now + eventMemoryTicks,
	}
	d.mutedUntil = now + eventSilenceTicks
	digit = dtmfDigits[e.code]
	for i := range d.recent {
		known := &d.recent[i]
		if now >= known.expiresAt || known.ssrc != e.ssrc || known.code != e.code {
			continue
		}
		isNewer := int16(e.sequence-known.sequence) > 0
		switch {
		case known.timestamp != e.timestamp:
			if !h.Marker && e.continuesEvent(known) {
				digit = 0
			}
		case isNewer && h.Marker && known.ended && !e.ended: // the sender's clock stands still between keys
			*known = e
			return dtmfDigits[e.code]
		default:
			known.duration, known.expiresAt = max(known.duration, e.duration), e.expiresAt
			if isNewer {
				known.sequence, known.ended = e.sequence, known.ended || e.ended
			}
			return 0
		}
	}
	d.recent[d.next] = e
	d.next = (d.next + 1) % len(d.recent)
	return digit
}

// continuesEvent reports whether a packet without the marker bit belongs to an event of the same key,
// although it has another timestamp.
func (e *dtmfEvent) continuesEvent(known *dtmfEvent) bool {
	elapsed := e.timestamp - known.timestamp
	if !known.ended && known.duration >= 1<<15 && elapsed <= 1<<16 {
		return true // the next segment of a long press (RFC 4733 §2.5.1.3)
	}
	// Some relays stamp each packet anew. In a new press the duration starts again and the end bit is clear.
	first, second := known, e
	if int16(e.sequence-known.sequence) < 0 {
		first, second = e, known
	}
	return second.sequence-first.sequence <= eventGapPackets && second.duration >= first.duration && (second.ended || !first.ended) &&
		(e.expiresAt-known.expiresAt <= eventGapTicks || elapsed <= uint32(known.duration))
}

func (d *dtmfDetector) isPressed(now tick) bool { return now < d.mutedUntil }
