package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/internal/system/mono"
	irtcp "github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Stream is a remote track, for as long as the server forwards it in one slot.
type Stream struct {
	// Track and Participant describe the track and its publisher as of the start of the stream.
	Track       wire.Track
	Participant string
	// MID identifies the slot's m-section.
	MID string

	slot    *slot
	packets *queue[Packet]
	frames  *frameReader // a pointer, so that Stream stays comparable
}

// Packet is one RTP packet of a Stream. Its SSRC, sequence number and timestamp belong to the slot,
// and stay continuous when the slot switches to another track.
type Packet struct {
	*rtp.Packet
	// Arrived is the time at which the client received the packet.
	Arrived time.Time
	// Repaired reports whether the packet is a retransmission (RFC 4588), delivered out of order.
	Repaired bool
}

// Packets returns the channel of the track's packets. It is closed when the slot is cleared or
// switches to another track. If the reader falls behind, the oldest packets are dropped and counted
// in Dropped. Because signaling and media travel separately, a packet or two may be attributed to
// the wrong track around a switch. In an encrypted meeting the payloads are ciphertext: use ReadFrame.
func (s *Stream) Packets() <-chan Packet { return s.packets.ch }

// Dropped returns the number of packets dropped because the reader fell behind.
func (s *Stream) Dropped() int64 { return s.packets.dropped.Load() }

// SSRC returns the slot's SSRC, or 0 before the slot's first use.
func (s *Stream) SSRC() uint32 { return s.slot.ssrc.Load() }

// RequestKeyFrame sends a picture loss indication (RFC 4585 §6.3.1).
func (s *Stream) RequestKeyFrame() error {
	return s.slot.m.writeRTCP(&rtcp.PictureLossIndication{MediaSSRC: s.SSRC()})
}

// Times and numbers of packets that come before the event that says what they are.
const (
	earlyPackets = 256
	earlyAge     = time.Second
)

// slot is one m-line in which the server sends.
type slot struct {
	m    *media
	mid  string
	ssrc atomic.Uint32

	mu     sync.Mutex
	bound  wire.Slot
	stream *Stream  // nil while nothing plays
	early  []Packet // of what will play

	reception irtcp.Reception
	nack      *irtcp.NACKGenerator // nil where nothing is asked for again
	perc      percSlot
}

// assignSSRC starts the reception of an SSRC. In a PERC meeting, it may replace an earlier one.
func (s *slot) assignSSRC(ssrc uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ssrc.Store(ssrc)
	s.reception, s.nack, s.early, s.perc = irtcp.Reception{}, nil, nil, percSlot{}
}

// bind follows a change of what plays.
func (s *slot) bind(to wire.Slot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bound == to {
		return
	}
	s.bound = to
	if s.stream != nil {
		s.stream.packets.close()
		s.stream = nil
	}
	if to.Track == "" {
		s.early = nil
		return
	}
	track, ok := s.m.session.room.track(to.Track)
	if !ok {
		track.ID = to.Track
	}
	s.stream = &Stream{Track: track, Participant: to.Participant, MID: s.mid, slot: s, packets: newQueue[Packet](queuedPackets), frames: &frameReader{}}
	for _, p := range s.early {
		if time.Since(p.Arrived) < earlyAge {
			s.stream.packets.put(p)
		}
	}
	s.early = nil
	s.m.session.streams.put(s.stream)
}

func (s *slot) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stream != nil {
		s.stream.packets.close()
		s.stream = nil
	}
}

// take passes a packet on, once: what is asked for twice may come twice.
func (s *slot) take(p Packet, clockRate uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.SSRC != s.ssrc.Load() {
		return
	}
	now := s.m.now()
	var ext int64
	var status irtcp.Status
	if p.Repaired {
		ext, status = s.reception.Repaired(p.SequenceNumber)
	} else {
		ext, status = s.reception.Update(p.SequenceNumber, p.Timestamp, clockRate, mono.Time(now))
	}
	if status == irtcp.Duplicate {
		return
	}
	if s.nack != nil {
		s.nack.Received(ext, mono.Time(now))
		if s.nack.Next() != mono.Never {
			select {
			case s.m.gaps <- struct{}{}:
			default:
			}
		}
	}
	switch {
	case s.m.perc != nil && !s.perc.unprotect(s.m.perc, p.Packet):
	case s.m.port.divertAudio(s.mid, p):
	case s.stream != nil:
		s.stream.packets.put(p)
	case len(s.early) < earlyPackets:
		s.early = append(s.early, p)
	}
}

// hopeless is how many errors in a row end the reading of a slot.
const hopeless = 100

// read takes packets until the slot is closed.
func (s *slot) read(track *webrtc.TrackRemote) {
	if track.Kind() == webrtc.RTPCodecTypeVideo && !s.m.session.cfg.NoFeedback {
		s.mu.Lock()
		s.nack = new(irtcp.NACKGenerator)
		s.mu.Unlock()
	}
	errs := 0
	for {
		p, err := s.next(track)
		if err == nil {
			errs = 0
			s.take(p, track.Codec().ClockRate)
			if s.m.perc != nil && track.Kind() == webrtc.RTPCodecTypeVideo {
				s.recoverVideo()
			}
			continue
		}
		if errs++; errs > hopeless || errors.Is(err, io.EOF) {
			return
		}
	}
}

func (s *slot) next(track *webrtc.TrackRemote) (Packet, error) {
	b := make([]byte, receiveMTU)
	n, attributes, err := track.Read(b)
	if err != nil {
		return Packet{}, err
	}
	p := Packet{Packet: &rtp.Packet{}, Arrived: time.Now(), Repaired: attributes.Get(webrtc.AttributeRtxSsrc) != nil}
	if err := p.Unmarshal(b[:n:n]); err != nil {
		return Packet{}, fmt.Errorf("client: %w", err)
	}
	return p, nil
}

// now is monotonic nanoseconds, never 0.
func (m *media) now() int64 { return int64(time.Since(m.began) + 1) }

// repair asks for lost packets when it is time to, for all slots.
func (m *media) repair(ctx context.Context) {
	due := time.NewTimer(0)
	defer due.Stop()
	seqs := make([]uint16, 0, 128)
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.gaps:
		case <-due.C:
		}
		m.mu.Lock()
		slots := make([]*slot, 0, len(m.slots))
		for _, s := range m.slots {
			slots = append(slots, s)
		}
		m.mu.Unlock()
		next := int64(math.MaxInt64)
		for _, s := range slots {
			next = min(next, s.ask(seqs))
		}
		if next != math.MaxInt64 {
			due.Reset(time.Duration(max(0, next-m.now())))
		}
	}
}

// ask requests what is due, and returns when there is more to do.
func (s *slot) ask(seqs []uint16) (next int64) {
	s.mu.Lock()
	if s.nack == nil {
		s.mu.Unlock()
		return math.MaxInt64
	}
	seqs = s.nack.Missing(mono.Time(s.m.now()), time.Duration(s.m.roundTrip()), seqs)
	next = int64(s.nack.Next())
	s.mu.Unlock()
	if len(seqs) > 0 {
		err := s.m.writeRTCP(&rtcp.TransportLayerNack{MediaSSRC: s.ssrc.Load(), Nacks: rtcp.NackPairsFromSequenceNumbers(seqs)})
		if err != nil {
			s.m.session.log.Debug("client: sending NACK failed", slog.Any("error", err))
		}
	}
	return next
}

// roundTrip returns the last round trip time that ICE has measured, in nanoseconds; 0: none.
func (m *media) roundTrip() int64 {
	st, ok := m.pc.SCTP().Transport().ICETransport().GetSelectedCandidatePairStats()
	if !ok {
		return 0
	}
	return int64(st.CurrentRoundTripTime * float64(time.Second))
}
