package rtpleg

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/playout"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// A sequence number outside these distances from the highest restarts the stream (RFC 3550 §A.1).
	maxDropout  = 3000
	maxMisorder = 64
	// So does one that is minStepBack behind, if the stream goes on from there for stepBackTicks.
	minStepBack   = 5
	stepBackTicks = 2
	// stragglerTicks is how long after a packet of the current SSRC those of the previous are ignored.
	stragglerTicks = 5
)

// receivedPacket is a valid RTP packet. Its format is zero for comfort noise and keepalives.
type receivedPacket struct {
	header    rtp.Header
	format    format
	payload   []byte
	arrivedNs int64
}

func (p *receivedPacket) hasAudio() bool {
	return p.format.codec != "" && p.format.isAudio() && len(p.payload) > 0
}

// receiver is the incoming RTP stream. It follows one SSRC at a time.
type receiver struct {
	total      int64 // packets of all streams, without duplicates
	lostBefore int64 // in earlier streams

	stream       reception
	previousSSRC uint32
	heardAt      tick
	dtmf         dtmfDetector

	// A peer may switch between the negotiated codecs at any time (RFC 3264 §5.1).
	buffers map[codec.Codec]*playout.Buffer
	buffer  *playout.Buffer
	format  format // of buffer
}

// handlePacket returns the digit of a new key press, or 0.
func (r *receiver) handlePacket(p *receivedPacket, sampleRate int, now tick) (digit byte) {
	if p.format.codec == telephoneEvent {
		digit = r.dtmf.handleEvent(&p.header, p.payload, now)
	}
	h, s := &p.header, &r.stream
	if !s.started || h.SSRC != s.ssrc || s.isRestart(h.SequenceNumber) || p.hasAudio() && p.format == r.format && s.detectStepBack(h, now) {
		if !p.hasAudio() || s.started && h.SSRC != s.ssrc && h.SSRC == r.previousSSRC && now-r.heardAt < stragglerTicks {
			return digit
		}
		r.lostBefore += s.countLost()
		r.previousSSRC = s.ssrc
		*s = reception{started: true, ssrc: h.SSRC, first: int64(h.SequenceNumber), highest: int64(h.SequenceNumber) - 1}
	}
	r.heardAt = now
	isNewest, isDuplicate := s.recordSequence(h.SequenceNumber)
	if isDuplicate {
		return digit
	}
	if r.total++; !p.hasAudio() {
		return digit
	}
	if p.format != r.format && (!isNewest || !r.selectBuffer(p.format, sampleRate)) {
		return digit
	}
	if isNewest && !s.recordTimestamp(h.Timestamp, p.format.clockRate, p.arrivedNs) {
		r.buffer.Restart()
	}
	r.buffer.Push(h.Timestamp, p.payload)
	return digit
}

func (r *receiver) selectBuffer(f format, sampleRate int) bool {
	buffer := r.buffers[f.codec]
	if buffer == nil {
		var err error
		if buffer, err = playout.New(f.codec, sampleRate); err != nil {
			return false
		}
		if r.buffers == nil {
			r.buffers = map[codec.Codec]*playout.Buffer{}
		}
		r.buffers[f.codec] = buffer
	}
	buffer.Reset()
	r.buffer, r.format = buffer, f
	return true
}

// readFrame writes the next frame to pcm. It is silent during a key press, because some gateways
// leave the tone in the audio.
func (r *receiver) readFrame(pcm []int16, now tick) {
	if r.buffer != nil {
		r.buffer.Read(pcm)
	}
	if r.buffer == nil || r.dtmf.isPressed(now) {
		clear(pcm)
	}
}

// reception holds the statistics of one SSRC (RFC 3550 §A.1, §A.3, §A.8).
type reception struct {
	started        bool
	ssrc           uint32
	first, highest int64  // extended sequence numbers
	seen           uint64 // bit i: highest-i has arrived
	received       int64

	timed     bool // timestamp and arrivedNs are set
	timestamp uint32
	arrivedNs int64
	jitter    time.Duration

	// behindNext continues a run of old sequence numbers that began at behindSince; 0 means no run.
	behindNext  uint16
	behindSince tick

	// expectedPrior and receivedPrior are the counts at the last report.
	expectedPrior, receivedPrior int64
}

func (s *reception) isRestart(sequence uint16) bool {
	distance := int16(sequence - uint16(s.highest))
	return distance > maxDropout || distance <= -maxMisorder
}

// detectStepBack tells a sender that has set its sequence numbers back from duplicates and reordering,
// which have old timestamps and arrive in a burst or among new packets.
func (s *reception) detectStepBack(h *rtp.Header, now tick) bool {
	distance := int16(h.SequenceNumber - uint16(s.highest))
	if distance > 0 {
		s.behindSince = 0
		return false
	}
	if s.behindSince == 0 || h.SequenceNumber != s.behindNext {
		s.behindSince = now
	}
	s.behindNext = h.SequenceNumber + 1
	hasNewAudio := s.timed && int32(h.Timestamp-s.timestamp) > 0 && s.seen>>-distance&1 != 0
	return hasNewAudio || distance <= -minStepBack && now-s.behindSince >= stepBackTicks
}

func (s *reception) recordSequence(sequence uint16) (isNewest, isDuplicate bool) {
	distance := int64(int16(sequence - uint16(s.highest)))
	if distance > 0 {
		s.highest += distance
		s.seen = s.seen<<distance | 1
	} else if bit := uint64(1) << -distance; s.seen&bit == 0 {
		s.seen |= bit
		s.first = min(s.first, s.highest+distance)
	} else {
		return false, true
	}
	s.received++
	return distance > 0, false
}

// recordTimestamp updates the jitter with the newest packet, and reports whether its timestamp
// follows that of an earlier one.
func (s *reception) recordTimestamp(timestamp uint32, clockRate int, arrivedNs int64) bool {
	elapsed := time.Duration(int32(timestamp-s.timestamp)) * time.Second / time.Duration(clockRate)
	follows := s.timed && elapsed > 0
	if deviation := (time.Duration(arrivedNs-s.arrivedNs) - elapsed).Abs(); follows && deviation < time.Second {
		s.jitter += (deviation - s.jitter) / 16
	}
	s.timed, s.timestamp, s.arrivedNs = true, timestamp, arrivedNs
	return follows
}

func (s *reception) countLost() int64 {
	if !s.started {
		return 0
	}
	return s.highest - s.first + 1 - s.received
}

// takeFractionLost returns the loss since the last call, in units of 1/256.
func (s *reception) takeFractionLost() uint8 {
	expected, received := s.highest-s.first+1-s.expectedPrior, s.received-s.receivedPrior
	s.expectedPrior += expected
	s.receivedPrior += received
	if expected <= received {
		return 0
	}
	return uint8(min(math.MaxUint8, (expected-received)<<8/expected))
}
