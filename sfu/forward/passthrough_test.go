package forward_test

import (
	"bytes"
	"slices"
	"testing"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// passThroughSSRC is the SSRC of slot 1.
const passThroughSSRC = 1001

var (
	innerCiphertext = bytes.Repeat([]byte{0xc1}, 40)
	fullEKTTag      = append(bytes.Repeat([]byte{0xe7}, 44), 0, 47, 2)
)

func passThroughRig(t *testing.T) (r *rig, s *source, subscriber *client) {
	r = newRig(t)
	a, b := r.join(1, theirs), r.join(2, ours)
	track := a.peer.NewTrack(forward.TrackConfig{
		MID: "1", Kind: rtp.KindVideo, Codecs: []forward.CodecMap{vp8}, SSRCs: []uint32{passThroughSSRC}, PassThrough: true,
	})
	b.slot(1, rtp.KindVideo, forward.CodecMap{Codec: rtp.VP8, PayloadType: 120, RTX: 121}).Bind(track, r.now)
	return r, a.source(passThroughSSRC, 0, vp8), b
}

func TestPassThroughRecordsChangesInOHB(t *testing.T) {
	r, s, b := passThroughRig(t)
	// The packets of this frame differ by a byte, for which an ordinary track would pad the first.
	ciphertexts := [][]byte{innerCiphertext[1:], innerCiphertext}
	s.c.deliver(
		s.packet(slices.Concat(ciphertexts[0], []byte{0}, fullEKTTag), false),
		s.packet(slices.Concat(ciphertexts[1], []byte{0}, fullEKTTag), true),
	)
	r.run(10 * ms)
	got := of(b.take(), passThroughSSRC)
	if len(got) != 2 {
		t.Fatalf("%d packets", len(got))
	}
	for i, p := range got {
		seq := uint16(s.seq) - 1 + uint16(i)
		want := slices.Concat(ciphertexts[i], []byte{vp8.PayloadType, byte(seq >> 8), byte(seq), 0x03}, fullEKTTag)
		if !bytes.Equal(p.payload, want) || p.PayloadType != 120 || p.Timestamp != s.ts || p.Marker != (i == 1) || p.Padding {
			t.Errorf("packet %d: %+v %x", i, p.Header, p.payload)
		}
	}

	b.report(&pionrtcp.TransportLayerNack{MediaSSRC: passThroughSSRC, Nacks: []pionrtcp.NackPair{{PacketID: got[1].SequenceNumber}}})
	rtx := of(b.take(), 2001)
	if len(rtx) == 0 || !bytes.Equal(rtx[0].payload, rtp.AppendRTX(nil, got[1].SequenceNumber, got[1].payload)) || !rtx[0].Marker {
		t.Errorf("retransmission: %+v", rtx)
	}

	r.run(3000 * ms)
	if n := s.c.pli(); n != 1 {
		t.Errorf("%d key frame requests for one new subscriber", n)
	}
}

func TestPassThroughDropsInvalidPackets(t *testing.T) {
	r, s, b := passThroughRig(t)
	s.push(slices.Concat(innerCiphertext, []byte{0x80, 0}))    // reserved bit in the OHB
	s.push(slices.Concat(innerCiphertext, []byte{0, 9, 9, 2})) // tag longer than the packet
	s.push([]byte{0, 0})                                       // no inner authentication tag
	s.c.source(7, 0, vp8, element{theirs.MID, []byte("1")}).push(slices.Concat(innerCiphertext, []byte{0, 0}))
	r.run(10 * ms)
	if n, got := r.router.Counters.PERCInvalid, b.take(); n != 4 || len(got) != 0 {
		t.Errorf("%d packets counted, %d forwarded", n, len(got))
	}
}

func TestPassThroughAllocatesNothing(t *testing.T) {
	r, s, _ := passThroughRig(t)
	r.null = true
	const warm, runs = 150, 100
	var batches [][]udp.Datagram
	for range warm + runs + 1 {
		pkt := s.next(slices.Concat(innerCiphertext, []byte{0}, fullEKTTag))
		batches = append(batches, []udp.Datagram{{Data: pkt, Path: udp.Path{Remote: s.c.Addr, Local: serverAddr.Addr()}}})
	}
	step := func() {
		r.mux.Receive(batches[0], r.now)
		r.router.Flush(r.now)
		r.now, batches = r.now.Add(10*ms), batches[1:]
	}
	for range warm {
		step()
	}
	if n := testing.AllocsPerRun(runs, step); n != 0 || r.router.Counters.PacketsOut != warm+runs+1 {
		t.Errorf("%v allocations per packet, %+v", n, r.router.Counters)
	}
}
