// Package playout implements an adaptive jitter buffer that turns RTP payloads into a steady stream
// of 20 ms audio frames.
//
// Create a [Buffer] with [New]. Every 20 ms, pass the packets that have arrived to [Buffer.Push] and
// then call [Buffer.Read]. Those calls are the buffer's only clock.
//
// Guarantees:
//   - Audio is played in timestamp order, and never twice.
//   - The delay grows only when a packet is missing at its playout time. It shrinks to what 98 % of
//     the recent packets needed, in pauses if possible. This also absorbs clock drift.
//   - The buffer waits for a missing packet only while it holds less than 200 ms, and never holds
//     more than 400 ms after a Read.
//   - A jump in the timestamps costs no audio.
//   - Once its queue has reached its working size, the buffer does not allocate.
package playout

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Limits, in frames of 20 ms.
const (
	maxDelayFrames = 10
	overflowFrames = 20
	// maxConcealedFrames is the length of a gap beyond which the output is silence.
	maxConcealedFrames = 6
	// maxComfortNoiseFrames replaces it in a pause of Opus DTX, whose packets are 400 ms apart. Silence
	// between them would make the background noise pulse.
	maxComfortNoiseFrames = 25
	// A timestamp is a discontinuity if it is this far ahead of its arrival time, or this far behind
	// the newest timestamp.
	forwardJumpFrames  = 15
	backwardJumpFrames = 50
	// spliceIntervalFrames is the minimum distance between two cuts in audio that is not quiet.
	spliceIntervalFrames = 10
)

const (
	maxPackets = 64
	// quietLevel is the level in -dBov below which a frame can be dropped unnoticed.
	quietLevel = 50
	// maxDTXBytes is the size up to which an Opus packet has no audio and announces a pause.
	maxDTXBytes = 2
)

// Stats counts the events of a Buffer.
type Stats struct {
	// Late counts packets that arrived after later audio had been played. Duplicates of played
	// packets are among them.
	Late int64
	// Discarded counts packets that were dropped because the buffer overflowed.
	Discarded int64
	// Invalid counts payloads that could not be decoded.
	Invalid int64
}

// packet is a queued payload. Like all times in this package, its position is in output samples.
type packet struct {
	position  int64
	samples   int
	payload   []byte
	isEarlier bool // than the last call of Isolate
}

// Buffer is the jitter buffer and decoder of one stream. It is not safe for concurrent use.
type Buffer struct {
	decoder codec.Decoder
	frame   int64 // samples in 20 ms
	isOpus  bool
	stats   Stats

	isolation isolation

	timeline timeline
	transits transitWindow
	queue    []packet // by position; the elements beyond its length keep their payload's memory
	pcm      []int16  // decoded and not yet read

	now        int64 // local time
	next       int64 // position of the sample that follows pcm
	decodedEnd int64 // end of the last decoded packet
	concealed  int64 // samples since then
	inDTX      bool  // that packet announced a pause
	splicedAt  int64 // local time of the last cut, or of the last time that none was needed
}

// New returns a buffer that decodes c to PCM at sampleRate.
func New(c codec.Codec, sampleRate int) (*Buffer, error) {
	decoder, err := codec.NewDecoder(c, sampleRate)
	if err != nil {
		return nil, err
	}
	frame := int64(sampleRate / codec.FramesPerSecond)
	return &Buffer{
		decoder: decoder, frame: frame, isOpus: c == codec.Opus, pcm: make([]int16, 0, 8*frame),
		timeline: timeline{sampleRate: int64(sampleRate), clockRate: int64(c.ClockRate())},
		isolation: isolation{newDecoder: func() codec.Decoder {
			d, _ := codec.NewDecoder(c, sampleRate) // it has accepted these arguments
			return d
		}},
	}, nil
}

// Push queues a copy of a payload.
func (b *Buffer) Push(timestamp uint32, payload []byte) {
	samples := b.decoder.CountSamples(payload)
	if samples == 0 {
		b.stats.Invalid++
		return
	}
	first := !b.timeline.started
	position := b.timeline.place(timestamp, int64(samples), b.now)
	if first { // start with one frame in reserve
		b.next, b.decodedEnd, b.concealed = position-b.frame, position-b.frame, maxComfortNoiseFrames*b.frame
		b.transits.add(b.now - b.next)
	}
	i := len(b.queue)
	for i > 0 && b.queue[i-1].position >= position {
		i--
	}
	if i < len(b.queue) && b.queue[i].position == position {
		return
	}
	b.transits.add(b.now - position)
	if b.isLate(position, samples) {
		b.stats.Late++
		return
	}
	// If concealment has already covered this packet's time, it becomes added delay.
	b.next = max(b.decodedEnd, min(b.next, position))

	n := len(b.queue)
	b.queue = slices.Grow(b.queue, 1)[:n+1]
	spare := b.queue[n].payload
	copy(b.queue[i+1:], b.queue[i:n])
	b.queue[i] = packet{position: position, samples: samples, payload: append(spare[:0], payload...)}
	if len(b.queue) > maxPackets {
		b.discardPacket()
	}
}

// Restart declares that the next timestamp is unrelated to the previous ones, as after a change of
// SSRC. Queued audio is still played.
func (b *Buffer) Restart() { b.timeline.broken = true }

// Reset discards all queued audio and the delay history.
func (b *Buffer) Reset() {
	b.timeline.started, b.transits, b.queue, b.pcm = false, transitWindow{}, b.queue[:0], b.pcm[:0]
}

// Read writes the next 20 ms to out. It returns false if the stream is idle and out is silence.
func (b *Buffer) Read(out []int16) (active bool) {
	defer func() { b.now += b.frame }()
	if !b.timeline.started {
		clear(out)
		return false
	}
	active = b.isActive()
	b.replaceDecoder()
	b.reduceDelay()
	for int64(len(b.pcm)) < b.frame {
		if !b.decodePacket() {
			b.concealGap()
		}
	}
	b.removeSamples(copy(out, b.pcm[:b.frame]))
	if b.countBuffered() > overflowFrames*b.frame {
		b.next = max(b.next, b.queue[0].position)
		for len(b.queue) > 1 && b.countBuffered() > maxDelayFrames*b.frame {
			b.discardPacket()
		}
	}
	return active
}

// Delay returns the duration of the audio that is waiting to be read.
func (b *Buffer) Delay() time.Duration {
	return time.Duration(b.countBuffered()) * codec.FrameDuration / time.Duration(b.frame)
}

// Stats returns the buffer's counters.
func (b *Buffer) Stats() Stats { return b.stats }

func (b *Buffer) isActive() bool {
	return len(b.pcm) > 0 || len(b.queue) > 0 || b.canConceal()
}

func (b *Buffer) canConceal() bool {
	return b.concealed < maxConcealedFrames*b.frame || b.inDTX && b.concealed < maxComfortNoiseFrames*b.frame
}

func (b *Buffer) countBuffered() int64 {
	buffered := int64(len(b.pcm))
	if len(b.queue) > 0 {
		buffered += b.timeline.newestEnd - b.next
	}
	return buffered
}

// measureExcess returns the delay beyond the target; it is negative if the delay is too short.
func (b *Buffer) measureExcess() int64 {
	return b.now - (b.next - int64(len(b.pcm))) - b.transits.target
}

// isLate reports whether at least half of a packet's time has been decoded already.
func (b *Buffer) isLate(position int64, samples int) bool {
	return position+int64(samples)/2 <= b.decodedEnd
}

// decodePacket decodes the first packet if it is due.
func (b *Buffer) decodePacket() bool {
	if len(b.queue) == 0 || b.queue[0].position > b.next {
		return false
	}
	p, n := b.queue[0], len(b.pcm)
	if b.isLate(p.position, p.samples) { // an earlier packet overlaps it
		b.stats.Late++
		b.removePacket()
		return true
	}
	b.pcm = b.pcm[:n+p.samples]
	b.isolation.warmUp(p, b.pcm[n:])
	if err := b.decoder.Decode(b.pcm[n:], p.payload); err != nil {
		b.stats.Invalid++
		b.pcm = b.pcm[:n]
	} else {
		b.next = p.position + int64(p.samples)
		b.decodedEnd, b.concealed, b.inDTX = b.next, 0, b.isOpus && len(p.payload) <= maxDTXBytes
	}
	b.removePacket()
	return true
}

// concealGap produces audio in place of a missing packet, up to the end of the current frame.
func (b *Buffer) concealGap() {
	samples, advance := b.frame-int64(len(b.pcm)), true
	var following []byte
	if len(b.queue) > 0 {
		gap, excess := b.queue[0].position-b.next, b.measureExcess()
		switch rest := b.frame / 8; { // a rest of the gap lets the decoder fade into the next packet
		case excess >= b.frame && gap > rest:
			b.next += min(gap-rest, excess)
			return
		case excess < 0 && b.countBuffered() < maxDelayFrames*b.frame:
			advance = false // recent packets were later than this one is now
		case gap <= samples:
			samples, following = gap, b.queue[0].payload
		}
	}
	n := len(b.pcm)
	b.pcm = b.pcm[:n+int(samples)]
	if b.canConceal() {
		b.decoder.Conceal(b.pcm[n:], following)
	} else {
		clear(b.pcm[n:])
	}
	b.concealed += samples
	if advance {
		b.next += samples
	}
}

// reduceDelay removes up to one frame of audio if the delay exceeds the target by that much.
func (b *Buffer) reduceDelay() {
	if b.measureExcess() < b.frame {
		b.splicedAt = b.now
		return
	}
	frame := int(b.frame)
	for len(b.pcm) < 2*frame {
		if !b.decodePacket() {
			return
		}
	}
	overlap, cut := frame/4, frame
	if codec.MeasureLevel(b.pcm[:frame+overlap]) < quietLevel {
		if b.now-b.splicedAt < spliceIntervalFrames*b.frame {
			return
		}
		// Cut whole pitch periods, as many as fit.
		best := 0.0
		for lag := frame; lag >= frame/4; lag-- {
			if score := codec.Correlate(b.pcm[:frame/2], b.pcm[lag:]); score > best*1.01 {
				best, cut = score, lag
			}
		}
	}
	for i := range overlap {
		b.pcm[cut+i] = int16((int(b.pcm[i])*(overlap-i) + int(b.pcm[cut+i])*i) / overlap)
	}
	b.removeSamples(cut)
	b.splicedAt = b.now
}

func (b *Buffer) removeSamples(n int) {
	b.pcm = b.pcm[:copy(b.pcm, b.pcm[n:])]
	b.isolation.residue = max(0, b.isolation.residue-n)
}

func (b *Buffer) removePacket() {
	removed := b.queue[0]
	n := copy(b.queue, b.queue[1:])
	b.queue[n] = removed
	b.queue = b.queue[:n]
}

// discardPacket skips to the second packet in the queue.
func (b *Buffer) discardPacket() {
	b.stats.Discarded++
	b.removePacket()
	b.next = max(b.next, b.queue[0].position)
	b.decodedEnd = b.next
}
