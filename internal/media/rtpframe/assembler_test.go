package rtpframe

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

func TestReorderingAndLoss(t *testing.T) {
	start := time.Now()
	var packets []Packet
	for i := range 8 { // four frames of two packets
		descriptor := byte(0x10 * (1 - i%2))
		packets = append(packets, Packet{
			Codec: rtp.VP8, SequenceNumber: uint16(65533 + i), Timestamp: uint32(i / 2 * 3000), Marker: i%2 == 1, Arrived: start,
			Payload: append([]byte{descriptor}, bytes.Repeat([]byte{byte(i / 2)}, 1000)...),
		})
	}
	var a Assembler
	var frames []Frame
	for _, i := range []int{0, 2, 3, 1, 1, 5, 6, 7} {
		frames = a.Add(frames, packets[i])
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
	return Packet{Codec: rtp.RED, Timestamp: 960 * uint32(n), Payload: []byte{0x80 | 111, 960 >> 6, 0, 1, 111, n - 1, n}}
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

func TestEachVideoCodecHasAPayloadParser(t *testing.T) {
	for c := range rtp.Codecs() {
		if _, ok := formats[c]; ok != (c.Kind() == rtp.KindVideo) {
			t.Errorf("%v is in formats: %t", c, ok)
		}
	}
}

func TestFrameBoundaries(t *testing.T) {
	type packet struct {
		timestamp uint32
		marker    bool
		payload   string // "" is a lost packet
	}
	for _, c := range []struct {
		name           string
		codec          rtp.Codec
		markerOptional bool
		packets        []packet
		want           []string // the data in hexadecimal, and AfterLoss
		malformed      uint64
	}{
		{
			name: "each VP9 layer is a frame", codec: rtp.VP9,
			packets: []packet{{1, false, "\x08\x01"}, {1, false, "\x04\x02"}, {1, true, "\x0c\x03"}}, want: []string{"0102 false", "03 false"},
		},
		{
			name: "a later VP8 partition starts no frame", codec: rtp.VP8,
			packets: []packet{{}, {1, true, "\x11\x01"}, {2, true, "\x10\x02"}}, want: []string{"02 true"},
		},
		{
			name: "a missing marker is a loss", codec: rtp.VP8,
			packets: []packet{{1, false, "\x10\x01"}, {2, true, "\x10\x02"}}, want: []string{"02 true"},
		},
		{
			name: "unless it is optional", codec: rtp.VP8, markerOptional: true,
			packets: []packet{{1, false, "\x10\x01"}, {2, true, "\x10\x02"}}, want: []string{"01 false", "02 false"},
		},
		{
			name: "a second IDR slice starts no frame", codec: rtp.H264,
			packets: []packet{{}, {1, true, "\x65\x40"}, {2, true, "\x41\x80"}, {3, true, "\x65\x80"}}, want: []string{"000000016580 true"},
		},
		{
			name: "nor does it start a stream", codec: rtp.H264,
			packets: []packet{{1, true, "\x65\x40"}, {2, true, "\x65\x80"}}, want: []string{"000000016580 true"},
		},
		{
			name: "reserved NAL unit types are ignored", codec: rtp.H264,
			packets: []packet{{1, true, "\x65\x80"}, {2, false, "\x7e\x01"}, {2, true, "\x41\x80"}, {3, true, "\x00\x01"}},
			want:    []string{"000000016580 false", "000000014180 false"},
		},
		{
			name: "a frame does not restart after a gap", codec: rtp.H264,
			packets: []packet{{1, false, "\x67\x42"}, {}, {1, true, "\x65\x80"}},
		},
		{
			name: "an FU-A may be empty", codec: rtp.H264,
			packets: []packet{{1, false, "\x7c\x85\x80"}, {1, true, "\x7c\x45"}}, want: []string{"000000016580 false"},
		},
		{
			name: "an FU-A must end", codec: rtp.H264, packets: []packet{{1, true, "\x7c\x85\x80"}}, malformed: 1,
		},
		{
			name: "a fragmented OBU gets a size field", codec: rtp.AV1,
			packets: []packet{{1, false, "\x58\x30\x01"}, {1, true, "\x90\x02"}}, want: []string{"32020102 false"},
		},
	} {
		a := Assembler{MarkerOptional: c.markerOptional}
		var got []string
		for _, p := range c.packets {
			if p.payload == "" {
				a.MarkLoss()
			}
			for _, f := range a.AddInOrder(nil, Packet{Codec: c.codec, Timestamp: p.timestamp, Marker: p.marker, Payload: []byte(p.payload)}) {
				got = append(got, fmt.Sprintf("%x %t", f.Data, f.AfterLoss))
			}
		}
		if !slices.Equal(got, c.want) || a.Malformed() != c.malformed {
			t.Errorf("%s: frames %q, %d malformed", c.name, got, a.Malformed())
		}
	}
}

func FuzzAssembler(f *testing.F) {
	for codec := range rtp.Codecs() {
		f.Add(uint8(codec), redPacket(1).Payload, []byte{0x10, 0x30, 1, 2}, uint16(1))
	}
	f.Fuzz(func(t *testing.T, codec uint8, first, second []byte, seq uint16) {
		var a Assembler
		a.Add(nil, Packet{Codec: rtp.Codec(codec), Payload: first, Arrived: time.Now()})
		a.Add(nil, Packet{Codec: rtp.Codec(codec), SequenceNumber: seq, Marker: true, Payload: second, Arrived: time.Now()})
		if a.Flush(nil, time.Now().Add(reorderTimeout)); !a.Deadline().IsZero() {
			t.Error("a packet stays buffered")
		}
	})
}
