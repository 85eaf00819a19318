package rtpframe

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/perc/frame"
)

func TestReorderingAndLoss(t *testing.T) {
	packetizer, start := NewPacketizer(&codecs.VP8Payloader{}, 90000, 0), time.Now()
	var packets []*rtp.Packet
	for i := range 4 { // two packets each
		data := bytes.Repeat([]byte{byte(i)}, 2000)
		packets = append(packets, packetizer.Packetize(data, data, 3000)...)
	}
	var a Assembler
	var frames []Frame
	for _, i := range []int{0, 2, 3, 1, 1, 5, 6, 7} {
		frames = a.Add(frames, Packet{packets[i], frame.VP8, start})
	}
	if len(frames) != 2 {
		t.Fatalf("%d frames before the timeout", len(frames))
	}
	var got []string
	for _, f := range a.Flush(frames, a.Deadline()) {
		got = append(got, fmt.Sprint(f.Data[0], len(f.Data), f.AfterLoss))
	}
	if want := []string{"0 2000 false", "1 2000 false", "3 2000 true"}; !slices.Equal(got, want) {
		t.Errorf("frames = %q", got)
	}
}

// redPacket has the one-byte frames n-1 and n.
func redPacket(n byte) Packet {
	return Packet{Codec: frame.RED, Packet: &rtp.Packet{
		Header: rtp.Header{Timestamp: 960 * uint32(n)}, Payload: []byte{0x80 | 111, 960 >> 6, 0, 1, 111, n - 1, n},
	}}
}

func TestREDRecoversEachFrameOnce(t *testing.T) {
	var a Assembler
	var got []byte
	for _, n := range []byte{1, 2, 4, 3, 5} {
		for _, f := range a.Add(nil, redPacket(n)) {
			if got = append(got, f.Data...); f.Timestamp != 960*uint32(f.Data[0]) {
				t.Errorf("frame %v has timestamp %d", f.Data, f.Timestamp)
			}
		}
	}
	if !bytes.Equal(got, []byte{1, 2, 3, 4, 5}) {
		t.Errorf("frames = %v", got)
	}
}

func FuzzAssembler(f *testing.F) {
	for codec := frame.Opus; codec <= frame.RED; codec++ {
		f.Add(uint8(codec), redPacket(1).Payload, []byte{0x10, 0x30, 1, 2}, uint16(1))
	}
	f.Fuzz(func(t *testing.T, codec uint8, first, second []byte, seq uint16) {
		var a Assembler
		a.Add(nil, Packet{&rtp.Packet{Payload: first}, frame.Codec(codec), time.Now()})
		a.Add(nil, Packet{&rtp.Packet{Header: rtp.Header{SequenceNumber: seq, Marker: true}, Payload: second}, frame.Codec(codec), time.Now()})
		if a.Flush(nil, time.Now().Add(reorderTimeout)); !a.Deadline().IsZero() {
			t.Error("a packet stays buffered")
		}
	})
}
