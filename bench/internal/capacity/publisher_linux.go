package capacity

import (
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

const (
	framesPerSecond = 30
	frameInterval   = time.Second / framesPerSecond
	audioInterval   = 20 * time.Millisecond
	audioBytes      = 90
	speechLevel     = 0x80 | 20 // RFC 6464 §3
	stampBytes      = 8         // each payload ends with the time of its sending
	historyPackets  = 64
)

type videoLayer struct {
	width, height    uint16
	bitrate, packets int // per second, and per frame
}

var videoLayers = [...]videoLayer{{320, 180, 150_000, 1}, {640, 360, 500_000, 2}, {1280, 720, 1_500_000, 6}}

// stream is one SSRC of a publisher.
type stream struct {
	srtp            *srtp.Stream
	packets, octets uint32 // sent
	history         [historyPackets][]byte

	frames   uint16 // begun
	pending  int    // packets of the current frame
	size     int    // of their payloads
	wantsKey bool
}

// publisher sends a participant's RTP and RTCP. Its clock is the time that the worker has given it.
type publisher struct {
	transport *transport
	speaks    bool

	mu           sync.Mutex
	srtp         *srtp.Context
	audio        stream
	video        [len(videoLayers)]stream
	transportSeq uint16
	frameAt      time.Duration // the capture time of the current video frame
	scratch      [1200]byte
}

func newPublisher(t *transport, keys *srtp.Context, speaks bool) (p *publisher, err error) {
	p = &publisher{transport: t, srtp: keys, speaks: speaks}
	ssrc := rand.Uint32()
	for i, s := range []*stream{&p.audio, &p.video[0], &p.video[1], &p.video[2]} {
		s.wantsKey = true
		if s.srtp, err = keys.Stream(ssrc+uint32(i), 0); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// sendMedia sends what is due in one pacer tick, of as many video layers as the server demands.
func (p *publisher) sendMedia(clock time.Duration, layers int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.speaks && clock%audioInterval == 0 {
		p.sendPacket(&p.audio, -1, convertClock(clock, 48_000), p.scratch[:audioBytes])
	}
	if at := clock.Truncate(frameInterval); at != p.frameAt {
		p.frameAt = at
		for i := range p.video {
			if s := &p.video[i]; i < layers {
				s.frames, s.pending = s.frames+1, videoLayers[i].packets
			} else {
				s.wantsKey = true
			}
		}
	}
	const ticksPerFrame = 3 // about half the frame interval
	for i, l := range videoLayers {
		for range min(p.video[i].pending, (l.packets+ticksPerFrame-1)/ticksPerFrame) {
			p.sendVideoPacket(i)
		}
	}
}

func convertClock(clock time.Duration, rate int64) uint32 {
	return uint32(clock.Microseconds() * rate / 1e6)
}

// sendVideoPacket writes the payload descriptor and the part of the frame header that end-to-end
// encryption leaves readable (RFC 7741 §4.2, §4.3).
func (p *publisher) sendVideoPacket(layer int) {
	s, l := &p.video[layer], videoLayers[layer]
	b := binary.BigEndian.AppendUint16(append(p.scratch[:0], 0x80, 0x80), 0x8000|s.frames)
	if s.pending == l.packets {
		mean := l.bitrate / 8 / framesPerSecond / l.packets
		s.size = mean - mean/8 + rand.IntN(mean/4) // equal sizes would put all cameras into one GSO batch
		b[0] |= 0x10
		b = append(b, 0x11, 0x02, 0x00)
		if s.wantsKey {
			b[4], s.wantsKey = 0x10, false
			b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(append(b, 0x9d, 0x01, 0x2a), l.width), l.height)
		}
	}
	s.pending--
	p.sendPacket(s, layer, convertClock(p.frameAt, 90_000), b[:s.size])
}

// sendPacket sends audio if layer is negative.
func (p *publisher) sendPacket(s *stream, layer int, timestamp uint32, payload []byte) {
	s.packets, s.octets, p.transportSeq = s.packets+1, s.octets+uint32(len(payload)), p.transportSeq+1
	o, kept, payloadType := p.transport.offer.Load(), &s.history[s.packets%historyPackets], uint8(vp8Type)
	if layer < 0 {
		payloadType = opusType
	}
	w := rtp.BeginExtensions(rtp.AppendHeader((*kept)[:0], layer >= 0 && s.pending == 0, payloadType, uint16(s.packets), timestamp, s.srtp.SSRC(), true))
	w.Add(o.extensions[transportExtension], []byte{byte(p.transportSeq >> 8), byte(p.transportSeq)})
	if layer < 0 {
		w.Add(o.extensions[midExtension], o.audioMID)
		w.Add(o.extensions[levelExtension], []byte{speechLevel})
	} else {
		w.Add(o.extensions[midExtension], o.videoMID)
		w.Add(o.extensions[ridExtension], o.rids[layer])
	}
	binary.BigEndian.PutUint64(payload[len(payload)-stampBytes:], uint64(time.Now().UnixNano()))
	if b, err := p.srtp.SealRTP(s.srtp, uint64(s.packets), w.End(), payload); err == nil {
		*kept = b
		p.transport.sendDatagram(b)
	}
}

// sendRTCP sends NACKs and PLIs at once, transport-wide feedback ten times a second, and reports once.
func (p *publisher) sendRTCP(clock time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b, now, reports := p.scratch[:0], time.Now(), clock%time.Second == 0
	if reports {
		b = p.audio.appendReport(b, now, convertClock(clock, 48_000))
		for i := range p.video {
			b = p.video[i].appendReport(b, now, convertClock(clock, 90_000))
		}
	}
	if b = p.transport.socket.AppendRTCP(b, now.UnixNano(), clock%(time.Second/10) == 0, reports); len(b) == 0 {
		return
	}
	if b, err := p.srtp.SealRTCP(b[:0], b); err == nil {
		p.transport.sendDatagram(b)
	}
}

func (s *stream) appendReport(b []byte, now time.Time, timestamp uint32) []byte {
	if s.packets == 0 {
		return b
	}
	return rtcp.AppendSenderReport(b, rtcp.SenderReport{SSRC: s.srtp.SSRC(), NTP: rtcp.NTP(now), RTPTime: timestamp, Packets: s.packets, Octets: s.octets}, nil)
}

// handleRTCP answers the PLIs and NACKs of a compound packet.
func (p *publisher) handleRTCP(b []byte) {
	packets, _ := pionrtcp.Unmarshal(b) // none if it is malformed
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, packet := range packets {
		for i := range p.video {
			s := &p.video[i]
			switch request := packet.(type) {
			case *pionrtcp.PictureLossIndication:
				s.wantsKey = s.wantsKey || request.MediaSSRC == s.srtp.SSRC()
			case *pionrtcp.TransportLayerNack:
				if request.MediaSSRC == s.srtp.SSRC() {
					p.resendPackets(s, request.Nacks)
				}
			}
		}
	}
}

func (p *publisher) resendPackets(s *stream, nacks []pionrtcp.NackPair) {
	for _, pair := range nacks {
		for _, seq := range pair.PacketList() {
			if b := s.history[seq%historyPackets]; len(b) > 0 && binary.BigEndian.Uint16(b[2:]) == seq {
				p.transport.sendDatagram(b)
			}
		}
	}
}
