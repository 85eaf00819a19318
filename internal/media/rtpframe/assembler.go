// Package rtpframe converts between RTP packets and whole encoded frames without reading the frames,
// which may be encrypted.
//
// An Assembler takes the packets of one stream. A Packetizer makes those of one layer.
package rtpframe

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
)

const (
	// reorderTimeout is how long a missing video packet is waited for.
	reorderTimeout = 500 * time.Millisecond
	maxBuffered    = 1024 // packets behind a missing one
	maxFrameSize   = 8 << 20
	audioHistory   = 64 // timestamps that are remembered to drop repeats
)

// A Frame is an encoded frame, or one spatial layer of a VP9 frame.
type Frame struct {
	Codec     frame.Codec // never RED
	Data      []byte
	Timestamp uint32
	Arrived   time.Time // of the packet that was added last
	KeyFrame  bool
	AfterLoss bool // video was lost since the previous frame
	Redundant bool // recovered from a RED block
}

// A Packet is an RTP packet with the codec of its payload type.
type Packet struct {
	*rtp.Packet
	Codec   frame.Codec
	Arrived time.Time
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
	partial  *Frame
	parser   rtp.Depacketizer
	size     int // of the payloads of partial
	lost     bool

	audioSeen []uint32 // oldest first
}

// Add takes a packet and appends the frames that it completes.
func (a *Assembler) Add(out []Frame, p Packet) []Frame {
	if p.Codec == frame.Opus || p.Codec == frame.RED {
		return a.addAudio(out, p)
	}
	if a.buffered == nil {
		a.buffered, a.next = map[uint16]Packet{}, p.SequenceNumber
	}
	if int16(p.SequenceNumber-a.next) >= maxBuffered { // as after a takeover: the gap cannot be repaired
		clear(a.buffered)
		a.next, a.partial, a.lost = p.SequenceNumber, nil, true
	}
	if int16(p.SequenceNumber-a.next) >= 0 {
		a.buffered[p.SequenceNumber] = p
	}
	return a.Flush(out, p.Arrived)
}

// Lost reports whether video was lost since the last complete frame.
func (a *Assembler) Lost() bool { return a.lost }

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
		if len(p.Payload) == 0 {
			continue
		}
		if a.MarkerOptional && a.partial != nil && a.partial.Timestamp != p.Timestamp {
			out = append(out, a.takeFrame(now))
		}
		if a.addVideo(p) {
			out = append(out, a.takeFrame(now))
		}
	}
	return out
}

func (a *Assembler) takeFrame(now time.Time) Frame {
	f := *a.partial
	f.Arrived, f.AfterLoss = now, a.lost
	a.partial, a.lost = nil, false
	return f
}

func (a *Assembler) skipGap() {
	gap := ^uint16(0)
	for seq := range a.buffered {
		gap = min(gap, seq-a.next)
	}
	a.next += gap
	a.partial, a.lost = nil, true
}

// addVideo adds the next packet to the partial frame and reports whether that is complete.
func (a *Assembler) addVideo(p Packet) bool {
	if a.partial != nil && (a.partial.Timestamp != p.Timestamp || a.partial.Codec != p.Codec) {
		a.partial, a.lost = nil, true
	}
	parser, codec := newParser(p.Codec)
	keyFrame := irtp.KeyFrame(codec, p.Payload)
	if a.partial == nil {
		// H.264 and AV1 do not mark the start of a frame, so after a loss only a key frame is certain.
		if parser == nil || !canStartFrame(parser, p) || a.lost && !keyFrame && (p.Codec == frame.H264 || p.Codec == frame.AV1) {
			a.lost = true
			return false
		}
		a.partial, a.parser = &Frame{Codec: p.Codec, Timestamp: p.Timestamp}, parser
		a.size = 0
	}
	data, err := a.parser.Unmarshal(p.Payload)
	if a.size += len(p.Payload); err != nil || a.size > maxFrameSize {
		a.partial, a.lost = nil, true
		return false
	}
	a.partial.Data = append(a.partial.Data, data...)
	a.partial.KeyFrame = a.partial.KeyFrame || keyFrame
	if vp9, ok := a.parser.(*codecs.VP9Packet); ok {
		end := vp9.E
		*vp9 = codecs.VP9Packet{} // Unmarshal appends to the previous descriptor's lists
		return end
	}
	return p.Marker
}

// canStartFrame excludes the later partitions of a VP8 frame, which have the start bit too (RFC 7741 §4.2).
func canStartFrame(parser rtp.Depacketizer, p Packet) bool {
	const partitionIndex = 0x07
	return parser.IsPartitionHead(p.Payload) && (p.Codec != frame.VP8 || p.Payload[0]&partitionIndex == 0)
}

func newParser(codec frame.Codec) (rtp.Depacketizer, irtp.Codec) {
	switch codec {
	case frame.VP8:
		return &codecs.VP8Packet{}, irtp.VP8
	case frame.VP9:
		return &codecs.VP9Packet{}, irtp.VP9
	case frame.H264:
		return &codecs.H264Packet{}, irtp.H264
	case frame.AV1:
		return &codecs.AV1Depacketizer{}, irtp.AV1
	}
	return nil, 0
}

func (a *Assembler) addAudio(out []Frame, p Packet) []Frame {
	blocks := []Frame{{Data: p.Payload, Timestamp: p.Timestamp}}
	if p.Codec == frame.RED {
		blocks = splitRED(p.Payload, p.Timestamp)
	}
	for _, b := range blocks {
		// A redundant block is of use only if it is later than the frame returned last.
		stale := b.Redundant && (len(a.audioSeen) == 0 || int32(b.Timestamp-a.audioSeen[len(a.audioSeen)-1]) <= 0)
		if stale || len(b.Data) == 0 || slices.Contains(a.audioSeen, b.Timestamp) {
			continue
		}
		a.audioSeen = append(a.audioSeen[max(0, len(a.audioSeen)+1-audioHistory):], b.Timestamp)
		b.Codec, b.Arrived = frame.Opus, p.Arrived
		out = append(out, b)
	}
	return out
}

// splitRED returns the blocks of a payload (RFC 2198 §3), the primary one last, or nil if it is
// malformed.
func splitRED(payload []byte, timestamp uint32) (blocks []Frame) {
	end := 0
	for end < len(payload) && payload[end]&0x80 != 0 {
		end += 4
	}
	if end >= len(payload) {
		return nil
	}
	rest := payload[end+1:]
	for header := range slices.Chunk(payload[:end], 4) {
		fields := binary.BigEndian.Uint32(header)
		n := int(fields & 0x3ff)
		if n > len(rest) {
			return nil
		}
		blocks, rest = append(blocks, Frame{Data: rest[:n:n], Timestamp: timestamp - fields>>10&0x3fff, Redundant: true}), rest[n:]
	}
	return append(blocks, Frame{Data: rest, Timestamp: timestamp})
}
