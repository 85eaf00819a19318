package forward_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/tap"
)

var (
	testSPS     = []byte{0x67, 0x42, 0xc0, 0x0a}
	testPPS     = []byte{0x68, 0xce, 0x0f}
	testSets    = slices.Concat([]byte{0x78, 0, 4}, testSPS, []byte{0, 3}, testPPS)
	idrSlice    = []byte{0x65, 0x88, 1}
	secondSlice = []byte{0x65, 0x40, 2}
	pSlice      = []byte{0x41, 0x9a, 3}
)

// startEncoder publishes H.264 whose parameter sets come once, before anybody receives it.
func startEncoder(r *rig) (*forward.Track, *source) {
	c := r.join(1, theirs)
	track := c.peer.NewTrack(forward.TrackConfig{
		MID: "1", Kind: rtp.KindVideo, Codecs: []forward.CodecMap{h264}, SSRCs: []uint32{cameraSSRC}, RTX: cameraRTX, InspectH264: true,
	})
	s := c.source(cameraSSRC, cameraRTX, h264)
	c.deliver(s.packet(testSPS, false), s.packet(testPPS, false), s.next(idrSlice))
	return track, s
}

// sendGOP sends a P-frame, an IDR frame of two slices, and a P-frame.
func sendGOP(s *source, run func(time.Duration)) {
	s.c.deliver(s.next(pSlice))
	run(10 * ms)
	s.c.deliver(s.packet(idrSlice, false), s.next(secondSlice))
	run(10 * ms)
	s.c.deliver(s.next(pSlice))
	run(10 * ms)
}

// wantTwoGOPs checks what a receiver that joined before two calls of sendGOP got.
func wantTwoGOPs(t *testing.T, got []packet) {
	t.Helper()
	whole(t, got)
	want := [][]byte{testSets, idrSlice, secondSlice, pSlice, pSlice, testSets, idrSlice, secondSlice, pSlice}
	if !slices.EqualFunc(got, want, func(p packet, payload []byte) bool { return bytes.Equal(p.payload, payload) }) {
		t.Fatalf("received %x", texts(got))
	}
	for _, i := range []int{0, 5} {
		if got[i].Marker || got[i].Timestamp != got[i+1].Timestamp {
			t.Errorf("the parameter sets in packet %d are not part of the key frame", i)
		}
	}
}

func TestLateReceiverGetsParameterSets(t *testing.T) {
	r := newRig(t)
	track, s := startEncoder(r)
	c := r.join(2, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	sendGOP(s, r.run)
	sendGOP(s, r.run)
	got := of(c.take(), 1001)
	wantTwoGOPs(t, got)
	for _, p := range got {
		c.report(&pionrtcp.TransportLayerNack{SenderSSRC: 1, MediaSSRC: 1001, Nacks: []pionrtcp.NackPair{{PacketID: p.SequenceNumber}}})
		again := of(c.take(), 2001)
		if len(again) == 0 || be16(again[0].payload) != p.SequenceNumber || !bytes.Equal(again[0].payload[2:], p.payload) || again[0].Timestamp != p.Timestamp {
			t.Errorf("packet %x is retransmitted as %x", p.payload, texts(again))
		}
	}
}

func TestPacketLostBeforeParameterSetsKeepsItsNumber(t *testing.T) {
	r := newRig(t)
	track, s := startEncoder(r)
	c := r.join(2, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	ring := tap.NewRing(0)
	track.Tap(ring, r.now)
	sendGOP(s, r.run)
	late := s.next(pSlice)
	s.c.deliver(s.packet(idrSlice, false), s.next(secondSlice), late, s.next(pSlice))
	r.run(10 * ms)
	got := of(c.take(), 1001)
	slices.SortFunc(got, func(a, b packet) int { return int(a.index) - int(b.index) })
	wantTwoGOPs(t, got)

	var tapped []packet
	for record := (tap.Record{}); ring.Take(&record); {
		p := packet{index: uint64(record.Sequence)}
		if record.Kind == tap.Packet && p.Parse(record.Data) {
			p.SequenceNumber, p.payload = uint16(p.index), slices.Clone(record.Data[p.HeaderLen:])
			tapped = append(tapped, p)
		}
	}
	slices.SortFunc(tapped, func(a, b packet) int { return int(a.index) - int(b.index) })
	wantTwoGOPs(t, tapped)
}

func TestRepeatedParameterSetsAreNotDuplicated(t *testing.T) {
	r := newRig(t)
	track, s := startEncoder(r)
	c := r.join(2, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	newPPS := []byte{0x68, 0xce, 0x3c}
	s.c.deliver(s.packet(testSPS, false), s.packet(newPPS, false), s.next(idrSlice))
	if got := of(c.take(), 1001); len(got) != 3 {
		t.Errorf("received %x", texts(got))
	}
	s.push(idrSlice)
	if got := of(c.take(), 1001); len(got) != 2 || len(got[0].payload) != len(testSets) || !bytes.HasSuffix(got[0].payload, newPPS) {
		t.Errorf("received %x, want the new PPS", texts(got))
	}
}

func TestParameterSetsReachOtherShards(t *testing.T) {
	p := newPair(t, 64)
	track, s := startEncoder(p.a)
	c := p.b.join(2, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(p.mirror(track).Track(), p.b.now)
	sendGOP(s, p.run)
	sendGOP(s, p.run)
	wantTwoGOPs(t, of(c.take(), 1001))
}

func TestParameterSetsReachOtherNodes(t *testing.T) {
	n := newNodes(t)
	track, s := startEncoder(n.origin)
	c := n.edge.join(2, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(n.pull(track, nil).Track(), n.edge.now)
	n.run(200 * ms)
	sendGOP(s, n.run)
	sendGOP(s, n.run)
	wantTwoGOPs(t, of(c.take(), 1001))
}

func TestParameterSetsSurviveHandover(t *testing.T) {
	first := newRig(t)
	track, before := startEncoder(first)
	state, w := track.State(first.now), plain.NewWriter(nil)
	state.Code(w)
	var decoded forward.TrackState
	reader := plain.NewReader(w.Bytes())
	if decoded.Code(reader); reader.End() != nil {
		t.Fatal(reader.End())
	}
	r := newRig(t)
	publisher, c := r.join(1, theirs), r.join(2, ours)
	restored, ok := publisher.peer.RestoreTrack(decoded, forward.TrackConfig{}, r.now)
	if !ok {
		t.Fatal("not restored")
	}
	c.slot(1, rtp.KindVideo, h264).Bind(restored, r.now)
	s := publisher.source(cameraSSRC, cameraRTX, h264)
	s.seq, s.ts = before.seq, before.ts
	sendGOP(s, r.run)
	sendGOP(s, r.run)
	wantTwoGOPs(t, of(c.take(), 1001))
}

func TestH264InspectionAllocatesNothing(t *testing.T) {
	r := newRig(t)
	track, s := startEncoder(r)
	r.join(2, ours).slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	track.Tap(tap.NewRing(1<<20), r.now)
	r.null = true
	var batches [][]udp.Datagram
	for range 300 {
		var batch []udp.Datagram
		for _, payload := range [][]byte{idrSlice, {0x06, 6, 1, 0xc4, 0x80}, pSlice, testSets} {
			batch = append(batch, udp.Datagram{Data: s.next(payload), Path: udp.Path{Remote: s.c.Addr, Local: serverAddr.Addr()}})
		}
		batches = append(batches, batch)
	}
	step := func() {
		r.now = r.now.Add(10 * ms)
		r.mux.Receive(batches[0], r.now)
		r.router.Flush(r.now)
		batches = batches[1:]
	}
	for range 150 {
		step()
	}
	if n := testing.AllocsPerRun(100, step); n != 0 || r.router.Counters.ParameterSets < 400 {
		t.Errorf("%v allocations per batch, %d insertions", n, r.router.Counters.ParameterSets)
	}
}
