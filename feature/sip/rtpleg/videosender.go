package rtpleg

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// pacingFactor is the multiple of the negotiated bit rate at which a large frame leaves.
	pacingFactor = 2
	// maxVideoBurst bounds what is sent at once after a pause, and maxVideoQueue what waits to be sent.
	maxVideoBurst = 50 * time.Millisecond
	maxVideoQueue = time.Second
	videoHistory  = 512 // packets
	// srtpTrailerBytes is the length of the longest authentication tag.
	srtpTrailerBytes = 16
)

// videoSender paces the outgoing packets and keeps them for retransmission.
type videoSender struct {
	ssrc        uint32   // of the queue and the history
	queue       [][]byte // without sequence numbers, so that discarding them leaves no gap
	queuedBytes int
	budget      int // bytes that may be sent now
	pacedAt     time.Time
	history     [videoHistory][]byte // as sent

	estimate  lossEstimate
	requested int // by TMMBR, in bit/s
}

func (s *videoSender) discardPackets() {
	s.queue, s.queuedBytes = nil, 0
	clear(s.history[:])
}

// SendFrame queues the RTP payloads of one frame. If it returns false, the frame was dropped and the
// next must be a key frame.
func (v *Video) SendFrame(codec rtp.Codec, timestamp uint32, payloads [][]byte) bool {
	p, s := v.ports, &v.out
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(v.terms.Formats, func(f VideoFormat) bool { return f.Codec == codec })
	if i < 0 || v.receiver == nil || !v.terms.Send || !p.rtp.canSend() || s.queuedBytes > v.countPacedBytes(maxVideoQueue) {
		return false
	}
	for k, payload := range payloads {
		packet := make([]byte, 0, rtp.FixedHeaderLen+len(payload)+srtpTrailerBytes)
		packet = rtp.AppendHeader(packet, k == len(payloads)-1, v.terms.Formats[i].payloadType, 0, p.sender.timestamp+timestamp, s.ssrc, false)
		s.queue = append(s.queue, append(packet, payload...))
		s.queuedBytes += len(payload)
	}
	return true
}

// Bitrate returns the rate that the peer can receive at the moment, in bit/s.
func (v *Video) Bitrate() int {
	v.ports.mu.Lock()
	defer v.ports.mu.Unlock()
	return max(minVideoBitrate, min(v.out.estimate.bitrate, v.out.requested))
}

func (v *Video) countPacedBytes(d time.Duration) int {
	return int(d.Seconds() * pacingFactor * float64(v.terms.Bitrate) / 8)
}

func (v *Video) sendQueuedPackets(now time.Time) {
	p, s := v.ports, &v.out
	s.budget = min(s.budget+v.countPacedBytes(min(now.Sub(s.pacedAt), maxVideoBurst)), v.countPacedBytes(maxVideoBurst))
	s.pacedAt = now
	for len(s.queue) > 0 && s.budget > 0 && p.rtp.canSend() {
		packet, sequence := s.queue[0], p.sender.sequence
		size := len(packet) - rtp.FixedHeaderLen
		s.queue, s.queuedBytes, s.budget = s.queue[1:], s.queuedBytes-size, s.budget-len(packet)
		binary.BigEndian.PutUint16(packet[2:], sequence)
		p.sender.sequence++
		var err error
		if p.rtp.encrypted {
			packet, err = p.rtp.srtp.protect(packet, false)
		}
		if err != nil || !p.rtp.socket.send(packet, p.rtp.destination) {
			p.engine.counters.sendErrors.Add(1)
			continue
		}
		s.history[sequence%videoHistory] = packet
		p.sender.packets++
		p.sender.octets += uint32(size)
		p.engine.counters.sent.Add(1)
	}
}

// retransmitPacket draws on the pacer's budget, so that requests cannot multiply the bit rate.
func (v *Video) retransmitPacket(sequence uint16) {
	c, s := &v.ports.rtp, &v.out
	packet := s.history[sequence%videoHistory]
	if packet != nil && binary.BigEndian.Uint16(packet[2:]) == sequence && s.budget > -v.countPacedBytes(maxVideoBurst) && c.canSend() {
		s.budget -= len(packet)
		c.socket.send(packet, c.destination)
	}
}
