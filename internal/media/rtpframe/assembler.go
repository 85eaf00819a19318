// Package rtpframe assembles RTP packets into encoded frames.
//
// An [Assembler] takes the packets of one stream. It does not read the frames, which may be
// encrypted. A [SampleBuilder] converts plaintext frames to the form that a container stores.
//
// Guarantees:
//   - A video frame with a missing packet is never returned.
//   - No input causes a panic. An Assembler holds at most 1024 packets and one frame of 8 MiB.
//
// The package allocates, so it must not be used on the packet path.
package rtpframe

import (
	"bytes"
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// reorderTimeout is how long a missing video packet is waited for.
	reorderTimeout = 500 * time.Millisecond
	maxBuffered    = 1024 // packets behind a missing one
	maxFrameSize   = 8 << 20
)

// A Frame is an Opus packet, a VP8 frame, one spatial layer of a VP9 frame, an H.264 access unit in
// Annex B format, or AV1 OBUs in the low-overhead format.
type Frame struct {
	Codec     rtp.Codec // never RED
	Data      []byte
	Timestamp uint32
	Arrived   time.Time // of the packet that was added last
	KeyFrame  bool
	Marker    bool // the last packet of a video frame had the marker bit
	AfterLoss bool // video was lost since the previous frame
	Redundant bool // recovered from a RED block
}

// A Packet is an RTP packet with the codec of its payload type.
type Packet struct {
	Codec          rtp.Codec
	SequenceNumber uint16
	Timestamp      uint32
	Marker         bool
	Payload        []byte // without padding
	Arrived        time.Time
}

// An Assembler returns video frames in order, and each audio frame once. The zero value is ready.
type Assembler struct {
	// Timeout, unless zero, replaces the 500 ms for which a missing video packet is waited for.
	Timeout time.Duration
	// MarkerOptional also ends a frame at the next timestamp (RFC 6184 §5.1). It does not suit a stream
	// from an SFU, which may switch sources within a frame.
	MarkerOptional bool

	buffered map[uint16]Packet
	next     uint16 // the sequence number that is due

	depacketizer depacketizer // for partial.Codec
	partial      Frame        // the frame in progress, without its Data
	packets      int          // in partial; 0 if no frame is in progress
	size         int          // of their payloads
	skipping     bool         // partial was discarded, and its remaining packets are too
	lost         bool
	started      bool // a frame has started, so the packets before the next one are known

	discarded, malformed uint64

	audioSeen []uint32 // oldest first
}

// Add takes a packet in any order, and appends the frames that it completes. It keeps the payload.
func (a *Assembler) Add(out []Frame, p Packet) []Frame {
	if p.Codec.Kind() == rtp.KindAudio {
		return a.addAudio(out, p)
	}
	if a.buffered == nil {
		a.buffered, a.next = map[uint16]Packet{}, p.SequenceNumber
	}
	if int16(p.SequenceNumber-a.next) >= maxBuffered { // as after a takeover: the gap cannot be repaired
		clear(a.buffered)
		a.next = p.SequenceNumber
		a.MarkLoss()
	}
	if int16(p.SequenceNumber-a.next) >= 0 {
		a.buffered[p.SequenceNumber] = p
	}
	return a.Flush(out, p.Arrived)
}

// Lost reports whether video was lost since the last complete frame.
func (a *Assembler) Lost() bool { return a.lost }

// Discarded returns the number of video packets that arrived in order, but became part of no frame.
func (a *Assembler) Discarded() uint64 { return a.discarded }

// Malformed returns the number of video frames that were discarded for violating the payload format.
func (a *Assembler) Malformed() uint64 { return a.malformed }

// Deadline returns when Flush gives up on a missing packet, or the zero time if none is missing.
func (a *Assembler) Deadline() (deadline time.Time) {
	for _, p := range a.buffered {
		if due := p.Arrived.Add(cmp.Or(a.Timeout, reorderTimeout)); deadline.IsZero() || due.Before(deadline) {
			deadline = due
		}
	}
	return deadline
}

// Flush appends the complete video frames, skipping missing packets that are overdue.
func (a *Assembler) Flush(out []Frame, now time.Time) []Frame {
	for len(a.buffered) > 0 {
		p, found := a.buffered[a.next]
		if !found {
			if len(a.buffered) < maxBuffered && now.Before(a.Deadline()) {
				break
			}
			a.skipGap()
			continue
		}
		delete(a.buffered, a.next)
		a.next++
		p.Arrived = now
		out = a.AddInOrder(out, p)
	}
	return out
}

func (a *Assembler) skipGap() {
	gap := ^uint16(0)
	for seq := range a.buffered {
		gap = min(gap, seq-a.next)
	}
	a.next += gap
	a.MarkLoss()
}

// MarkLoss records that video packets are missing before the next one, and discards the frame in
// progress. Add and Flush call it themselves.
func (a *Assembler) MarkLoss() {
	a.skipping = a.skipping || a.packets > 0
	a.discarded += uint64(a.packets)
	a.packets, a.lost = 0, true
}

// AddInOrder replaces Add for a caller that reorders video packets itself, and calls MarkLoss at
// each gap. It ignores the sequence number, and does not keep the payload.
func (a *Assembler) AddInOrder(out []Frame, p Packet) []Frame {
	if len(p.Payload) == 0 { // padding
		return out
	}
	if p.Timestamp != a.partial.Timestamp || p.Codec != a.partial.Codec {
		if a.packets > 0 && a.MarkerOptional && p.Timestamp != a.partial.Timestamp {
			out = a.finishFrame(out, p.Arrived)
		} else if a.packets > 0 {
			a.MarkLoss()
		}
		a.skipping = false
	}
	if a.packets == 0 && !a.startFrame(p) {
		a.discarded++
		a.lost = true
	} else if a.addPayload(p) && a.depacketizer.endsFrame(p.Marker) {
		out = a.finishFrame(out, p.Arrived)
	}
	a.skipping = a.skipping && !p.Marker
	return out
}

// startFrame starts a frame with p, and reports whether that is possible.
func (a *Assembler) startFrame(p Packet) bool {
	if p.Codec != a.partial.Codec {
		a.partial.Codec, a.depacketizer = p.Codec, nil
		if f, ok := formats[p.Codec]; ok {
			a.depacketizer = f.newDepacketizer()
		}
	}
	if a.skipping || a.depacketizer == nil || (a.lost || !a.started) && !a.depacketizer.startsFrame(p.Payload) {
		return false
	}
	a.depacketizer.reset()
	a.partial, a.size, a.started = Frame{Codec: p.Codec, Timestamp: p.Timestamp}, 0, true
	return true
}

// addPayload adds p to the frame in progress. If that fails, it discards the frame.
func (a *Assembler) addPayload(p Packet) bool {
	a.packets++
	if a.size += len(p.Payload); a.size > maxFrameSize {
		a.MarkLoss()
		return false
	}
	if !a.depacketizer.add(p.Payload) {
		a.malformed++
		a.MarkLoss()
		return false
	}
	a.partial.KeyFrame = a.partial.KeyFrame || rtp.KeyFrame(p.Codec, p.Payload)
	a.partial.Marker = p.Marker
	return true
}

// finishFrame appends the frame in progress, or discards it if it ends within a fragmented unit.
func (a *Assembler) finishFrame(out []Frame, now time.Time) []Frame {
	data, complete := a.depacketizer.frame()
	if !complete {
		a.malformed++
		a.MarkLoss()
		return out
	}
	if len(data) == 0 && a.partial.Codec == rtp.H264 { // it had only units that are ignored
		a.packets = 0
		return out
	}
	f := a.partial
	f.Data, f.Arrived, f.AfterLoss = bytes.Clone(data), now, a.lost
	a.packets, a.lost = 0, false
	return append(out, f)
}
