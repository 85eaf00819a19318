package forward_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/layer/layertest"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// lossyLink loses and reorders packets in virtual time.
type lossyLink struct {
	random  *rand.Rand
	percent int // lost; as many are delayed
	due     map[mono.Time][]func()
}

func (l *lossyLink) sendAt(at mono.Time, deliver func()) {
	switch n := l.random.IntN(100); {
	case n < l.percent:
		return
	case n < 2*l.percent:
		at = at.Add(time.Duration(l.random.Int64N(30)) * ms)
	}
	l.due[at.Add(ms)] = append(l.due[at.Add(ms)], deliver)
}

func (l *lossyLink) deliverDue(now mono.Time) {
	for _, deliver := range l.due[now] {
		deliver()
	}
	delete(l.due, now)
}

// switchingPublisher sends three VP8 streams with three temporal layers, and answers NACKs and PLIs.
type switchingPublisher struct {
	*client
	link     lossyLink
	sources  []*source
	encoders []*layertest.Publisher
	spacing  time.Duration // between the packets of a frame
}

func (p *switchingPublisher) sendFrames() {
	requests := reports[pliPacket](p.client)
	for i, s := range p.sources {
		wantsKey := slices.ContainsFunc(requests, func(pli pliPacket) bool { return pli.MediaSSRC == s.ssrc })
		for n, encoded := range p.encoders[i].Next(wantsKey) {
			b := s.packet(encoded.Payload, encoded.Marker)
			p.link.sendAt(p.r.now.Add(time.Duration(n)*p.spacing), func() { p.deliver(b) })
		}
	}
}

func (p *switchingPublisher) answerNACKs() {
	for _, nack := range reports[*pionrtcp.TransportLayerNack](p.client) {
		s := p.sources[nack.MediaSSRC-cameraSSRC]
		for _, pair := range nack.Nacks {
			for _, seq := range pair.PacketList() {
				b := s.repair(uint64(rtp.Extend(int64(s.seq), seq)))
				p.link.sendAt(p.r.now, func() { p.deliver(b) })
			}
		}
	}
}

// switchingSubscriber decodes strictly, and sends NACKs and transport-wide feedback.
type switchingSubscriber struct {
	*client
	leg      *forward.Leg
	link     lossyLink
	decoder  *layertest.Receiver
	frames   *[]*layertest.Frame
	nack     rtcp.NACKGenerator
	feedback rtcp.TWCCRecorder
	highest  int64
	missing  map[int64]mono.Time // since when, by sequence number

	sentAt       mono.Time
	longestPause time.Duration // of the packets that the SFU sends
}

func (s *switchingSubscriber) receivePacket(p packet) {
	s.feedback.Received(be16(p.Extension(ours.TransportCC)), s.r.now)
	seq, payload := p.SequenceNumber, p.payload[:len(p.payload)-rtp.PaddingLen(p.raw, &p.Header)]
	if p.PayloadType == vp8.RTX {
		if len(payload) == 0 {
			return
		}
		seq, payload = be16(payload), payload[rtp.OSNLen:]
	}
	if s.highest == 0 {
		s.highest = int64(seq) - 1
	}
	ext := rtp.Extend(s.highest, seq)
	for ; s.highest < ext; s.highest++ {
		s.missing[s.highest+1] = s.r.now
	}
	s.nack.Received(ext, s.r.now)
	if s.missing[ext] == 0 {
		return
	}
	delete(s.missing, ext)
	if len(payload) > 0 {
		before := len(s.decoder.Order)
		s.decoder.Take(layertest.Got{TS: int(p.Timestamp), Marker: p.Marker, Payload: payload, Codec: rtp.VP8})
		if decoded := s.decoder.Order[before:]; len(decoded) > 0 && (*s.frames)[decoded[0]].Key { // it supersedes all earlier packets
			maps.DeleteFunc(s.missing, func(older int64, _ mono.Time) bool { return older < ext })
		}
	}
}

func (s *switchingSubscriber) exchangePackets() {
	now := s.r.now
	for _, p := range s.take() {
		if s.sentAt != 0 {
			s.longestPause = max(s.longestPause, now.Sub(s.sentAt))
		}
		s.sentAt = now
		s.link.sendAt(now, func() { s.receivePacket(p) })
	}
	s.link.deliverDue(now)
	if seqs := s.nack.Missing(now, 2*ms, make([]uint16, 0, 16)); len(seqs) > 0 {
		s.report(&pionrtcp.TransportLayerNack{MediaSSRC: 1001, Nacks: pionrtcp.NackPairsFromSequenceNumbers(seqs)})
	}
	if now.SinceOrigin()%(50*ms) == 0 && s.feedback.Pending() {
		s.reportRaw(s.feedback.Append(nil, 1, 1001, 1100))
	}
}

// checkProgress requires that every loss is repaired, and that only a loss keeps a frame from the decoder.
func (s *switchingSubscriber) checkProgress(t *testing.T) {
	if n, first := s.decoder.Waiting(); n > 0 && len(s.missing) == 0 {
		t.Fatalf("no packet is missing, but %d frames cannot be decoded: %s", n, first)
	}
	for ext, since := range s.missing {
		if s.r.now.Sub(since) > 500*ms {
			t.Fatalf("packet %d is not repaired", ext)
		}
	}
}

func runLossySwitches(t *testing.T, seed uint64, spacing time.Duration) {
	r, random := newRig(t), rand.New(rand.NewPCG(seed, 0))
	newLink := func() lossyLink { return lossyLink{random: random, due: map[mono.Time][]func(){}} }
	var frames []*layertest.Frame
	p := &switchingPublisher{client: r.join(1, theirs), link: newLink(), spacing: spacing}
	var track *forward.Track
	track, p.sources = p.camera(cameraSSRC)
	for i, s := range p.sources {
		s.step = 1800
		p.encoders = append(p.encoders, layertest.New(layertest.Publisher{Codec: rtp.VP8, Stream: i, Temporal: 3, Noise: 60}, seed, &frames))
	}
	var subscribers []*switchingSubscriber
	for i := range 2 {
		s := &switchingSubscriber{client: r.join(2+i, ours), link: newLink(), decoder: layertest.NewReceiver(t, &frames), frames: &frames, missing: map[int64]mono.Time{}}
		s.leg, s.decoder.Late = s.slot(1, rtp.KindVideo, vp8), true
		s.leg.Bind(track, r.now)
		subscribers = append(subscribers, s)
	}
	for tick := range 10_000 {
		if tick == 500 { // the second subscriber's link stays clean, so that frames are held for it
			p.link.percent, subscribers[0].link.percent = 3, 3
		}
		if tick%20 == 0 {
			p.sendFrames()
		}
		p.link.deliverDue(r.now)
		p.answerNACKs()
		for _, s := range subscribers {
			if random.IntN(300) == 0 {
				s.leg.SetView(forward.View{Pixels: 320 * 180 << (2 * random.IntN(3))}, r.now)
			}
			s.exchangePackets()
			s.checkProgress(t)
		}
		r.run(ms)
	}
	for _, s := range subscribers {
		decoded := len(s.decoder.Order)
		switches := len(slices.CompactFunc(s.decoder.Order, func(a, b int) bool { return frames[a].Stream == frames[b].Stream })) - 1
		if s.longestPause > 120*ms {
			t.Errorf("video paused for %d ms on a link without a queue", s.longestPause/ms)
		}
		if decoded < 400 || switches < 3 {
			t.Errorf("%d frames decoded, %d switches", decoded, switches)
		}
	}
	if spacing > 0 && r.router.Counters.FramesHeld == 0 {
		t.Error("no frame was held")
	}
}

// Paced frames are held; frames that arrive as a burst are not.
func TestSimulcastSwitchesUnderLoss(t *testing.T) {
	for name, spacing := range map[string]time.Duration{"burst": 0, "paced": 4 * ms} {
		for seed := range limitRuns[uint64](20) {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) { runLossySwitches(t, seed, spacing) })
		}
	}
}
