package forward_test

import (
	"fmt"
	"testing"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/layer/layertest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var av1 = forward.CodecMap{Codec: rtp.AV1, PayloadType: 45, RTX: 46}

// svc is a publisher of one stream with spatial layers of which nothing but the dependency descriptor can be read.
type svc struct {
	*layertest.Publisher
	s      *source
	frames []*layertest.Frame
	first  uint64 // number of its first packet
}

func (v *svc) picture(lose func(number uint64) bool) {
	for _, p := range v.Next(v.s.c.pliOf(v.s.ssrc) > 0) {
		b := v.s.packet(p.Payload, p.Marker, element{theirs.Dependency, p.DD})
		if v.first == 0 {
			v.first = v.s.seq
		}
		if !lose(v.s.seq) {
			v.s.c.deliver(b)
		}
	}
}

// answer sends again what the node asks for, unless lose has it.
func (v *svc) answer(lose func(number uint64) bool) {
	for _, n := range reports[*pionrtcp.TransportLayerNack](v.s.c) {
		for _, pair := range n.Nacks {
			for _, seq := range pair.PacketList() {
				if number := v.s.seq - uint64(uint16(v.s.seq)-seq); !lose(number) {
					v.s.c.deliver(v.s.repair(number))
				}
			}
		}
	}
}

// reader decodes what a client gets, and asks for what is missing.
type reader struct {
	c     *client
	recv  *layertest.Receiver
	have  map[uint16]bool
	first uint16
	top   uint16
	begun bool
}

func (d *reader) read() {
	for _, p := range d.c.take() {
		seq, body := p.SequenceNumber, p.payload[:len(p.payload)-max(0, rtp.PaddingLen(p.raw, &p.Header))]
		if p.SSRC == 2001 {
			if len(body) <= 2 {
				continue
			}
			seq, body = be16(body), body[2:]
		}
		if !d.begun {
			d.begun, d.first, d.top = true, seq, seq
		}
		if d.have[seq] || int16(seq-d.first) < 0 {
			continue
		}
		if d.have[seq] = true; int16(seq-d.top) > 0 {
			d.top = seq
		}
		if dd := p.Extension(ours.Dependency); len(body) > 1 {
			d.recv.Take(layertest.Got{TS: int(p.Timestamp), Marker: p.Marker, Payload: body, DD: dd, Codec: rtp.AV1})
		}
	}
	var missing []uint16
	for seq := d.first; d.begun && seq != d.top; seq++ {
		if !d.have[seq] {
			missing = append(missing, seq)
		}
	}
	if len(missing) > 0 {
		d.c.report(&pionrtcp.TransportLayerNack{SenderSSRC: 1, MediaSSRC: 1001, Nacks: pionrtcp.NackPairsFromSequenceNumbers(missing)})
	}
}

// C1: the structure by which dependency descriptors are read comes with the first packet of the first key frame. When that is lost on
// the way in, and sent again once or three times until it arrives, or never, a receiver has the best layer soon all the same, and the
// publisher is not asked for a key frame more often than it takes.
func TestFirstStructureIsLost(t *testing.T) {
	suite.SkipIfShort(t)
	for _, ksvc := range []bool{true, false} {
		for at := range uint64(4) { // which packet is lost
			for _, tries := range []int{1, 3, 1000} {
				t.Run(fmt.Sprintf("ksvc=%v, packet %d, %d times", ksvc, at, tries), func(t *testing.T) {
					r := newRig(t)
					a, c := r.join(1, theirs), r.join(2, unreporting)
					track := a.peer.NewTrack(forward.TrackConfig{
						MID: "1", Kind: rtp.KindVideo, Codecs: []forward.CodecMap{av1}, SSRCs: []uint32{cameraSSRC}, RTX: cameraRTX,
					})
					v := &svc{s: a.source(cameraSSRC, cameraRTX, av1)}
					v.Publisher = layertest.New(layertest.Publisher{
						Codec: rtp.AV1, Spatial: 3, Temporal: 3, KSVC: ksvc, Descriptor: true, Opaque: true, Noise: 60,
					}, 7, &v.frames)
					c.slot(1, rtp.KindVideo, av1).Bind(track, r.now)
					d := &reader{c: c, recv: layertest.NewReceiver(t, &v.frames), have: map[uint16]bool{}}
					d.recv.Late = true
					lost := 0
					lose := func(number uint64) bool {
						if number != v.first+at {
							return false
						}
						lost++
						return lost <= tries
					}
					keys, best := 0, -1
					for n := range 150 {
						v.picture(lose)
						for range 4 {
							r.run(5 * ms)
							v.answer(lose)
							d.read()
						}
						if f := len(d.recv.Order); f > 0 && best < 0 && v.frames[d.recv.Order[f-1]].SID == 2 {
							best = n
						}
					}
					for _, f := range v.frames {
						if f.Key && f.SID == 0 {
							keys++
						}
					}
					waiting, first := d.recv.Waiting()
					t.Logf("best layer with picture %d, %d key frames, %d frames decoded, %d given up, %d waiting", best, keys, len(d.recv.Order), d.recv.GivenUp, waiting)
					if best < 0 || best > 60 {
						t.Errorf("best layer with picture %d; waiting: %s", best, first)
					}
					if keys > 3 {
						t.Errorf("%d key frames", keys)
					}
					if last := d.recv.Order; len(last) == 0 || v.frames[last[len(last)-1]].Picture < 140 {
						t.Error("the picture stands still")
					}
				})
			}
		}
	}
}
