package rtpleg

import (
	"math/rand/v2"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// sender is the outgoing RTP stream.
type sender struct {
	encoder *codec.SharingEncoder
	total   int64 // packets of all streams
	dtmf    dtmfSender

	ssrc      uint32
	sequence  uint16
	timestamp uint32 // of the tick clockAt
	clockAt   tick
	sentAt    tick
	// packets and octets are the counts of a sender report.
	packets, octets uint32
}

// startStream takes a new SSRC. The first sequence number is in the lower half, so that losing the
// first packets cannot desynchronize the SRTP rollover counter (RFC 3711 §3.3.1).
func (s *sender) startStream() {
	s.ssrc, s.sequence, s.timestamp = rand.Uint32(), uint16(rand.N(1<<15)), rand.Uint32()
	s.packets, s.octets = 0, 0
}

// advanceClock keeps the timestamp running, also on hold and over skipped ticks.
func (s *sender) advanceClock(now tick, clockRate int) {
	s.timestamp += uint32(now-s.clockAt) * uint32(clockRate/codec.FramesPerSecond)
	s.clockAt = now
}

// sendAudio builds the packet for a frame, or for one part of it if packets are shorter.
// It reports whether the packet was queued.
func (s *sender) sendAudio(c *channel, w *worker, a *agreement, part int, frame []int16, shared *codec.SharedStream) bool {
	afterPause := s.packets == 0 || s.clockAt > s.sentAt+1 // RFC 3551 §4.1
	samples, timestamp := len(frame)*a.packetMs/defaultPacketMs, s.timestamp+uint32(part*a.packetMs*a.audio.clockRate/1000)
	header := rtp.AppendHeader(w.packet[:0], afterPause, a.audio.payloadType, s.sequence, timestamp, s.ssrc, false)
	packet, err := s.encoder.Encode(header, frame[part*samples:][:samples], shared)
	if err != nil {
		return false
	}
	s.sequence++
	if !c.queuePacket(&w.sends, packet, false) {
		return false
	}
	s.sentAt = s.clockAt
	s.total++
	s.packets++
	s.octets += uint32(len(packet) - rtp.FixedHeaderLen)
	return true
}
