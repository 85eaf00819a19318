package video

import (
	"bytes"
	"encoding/base64"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	blankUnits    = splitNALUnits(blankH264)
	sps, pps, idr = blankUnits[0], blankUnits[1], blankUnits[2]
	delta         = []byte{0x41, 0x9a, 1}
)

func newPacket(sequence uint16, timestamp uint32, marker bool, payload []byte) rtpleg.VideoPacket {
	return rtpleg.VideoPacket{Codec: rtp.H264, Sequence: sequence, Timestamp: timestamp, Marker: marker, Payload: payload}
}

func TestKeyFramesGetParameterSets(t *testing.T) {
	aggregate := slices.Concat([]byte{24, 0, byte(len(sps))}, sps, []byte{0, byte(len(pps))}, pps)
	for name, before := range map[string][]rtpleg.VideoPacket{
		"in the SDP":        nil,
		"aggregated":        {newPacket(2, 9, false, aggregate)},
		"other timestamps":  {newPacket(1, 1, false, sps), newPacket(2, 2, false, pps)},
		"as separate frame": {newPacket(1, 1, true, sps), newPacket(2, 1, true, pps)},
	} {
		d := depacketizer{codec: rtp.H264}
		if before == nil {
			d.parser.loadParameterSets(base64.StdEncoding.EncodeToString(sps) + "," + base64.StdEncoding.EncodeToString(pps))
		}
		for _, p := range before {
			d.addPacket(p, time.Now())
		}
		for i := range 2 {
			frames := d.addPacket(newPacket(uint16(3+i), uint32(9+i), true, idr), time.Now())
			if len(frames) != 1 || frames[0].macroblocks != 77 || !slices.EqualFunc(splitNALUnits(frames[0].data), blankUnits, bytes.Equal) {
				t.Errorf("%s: got %+v", name, frames)
			}
		}
	}
}

func TestReorderingAndLoss(t *testing.T) {
	d, now := depacketizer{codec: rtp.H264}, time.Now()
	payloads := [][]byte{sps, pps, idr, delta, delta, delta, delta, delta, delta, delta, idr, delta}
	var got []uint32
	for _, i := range []int{0, 2, 1, 4, 3, 6, 7, 8, 9, 10, 11} {
		now = now.Add(30 * time.Millisecond)
		for _, f := range d.addPacket(newPacket(uint16(i), uint32(i), i > 1, payloads[i]), now) {
			got = append(got, f.timestamp)
		}
		if i == 9 && d.decodable {
			t.Error("the loss went unnoticed")
		}
	}
	if want := []uint32{2, 3, 4, 10, 11}; !slices.Equal(got, want) {
		t.Errorf("got the frames %v, want %v", got, want)
	}
}

type recordingSender struct{ payloads [][]byte }

func (*recordingSender) Clock() uint32 { return 0 }

func (s *recordingSender) SendFrame(_ rtp.Codec, _ uint32, payloads [][]byte) bool {
	s.payloads = append(s.payloads, payloads...)
	return true
}

func TestPacketization(t *testing.T) {
	var parser frameParser
	other := parser.parseFrame(rtp.H264, delta, 0)
	for _, c := range []struct {
		singleNAL         bool
		size, macroblocks int
		want              []byte
	}{
		{false, 1400, 99, []byte{7, 8, 28, 28, 1}},
		{true, 1400, 99, []byte{7, 8, 5, 1}},
		{true, 1401, 99, []byte{7, 8, 28, 28, 1}},
		{false, 1400, 76, nil},
	} {
		key := parser.parseFrame(rtp.H264, slices.Concat(blankH264, bytes.Repeat([]byte{1}, c.size-len(idr))), 0)
		sender := new(recordingSender)
		o := output{sender: sender}
		o.applyTerms(rtpleg.VideoTerms{Formats: []rtpleg.VideoFormat{{Codec: rtp.H264, SingleNAL: c.singleNAL, Macroblocks: c.macroblocks}}})
		for _, f := range []encodedFrame{other, key, other} {
			o.forwardFrame(f, time.Now())
		}
		var got []byte
		for _, p := range sender.payloads {
			got = append(got, p[0]&0x1f)
		}
		if !bytes.Equal(got, c.want) {
			t.Errorf("%+v: got the NAL unit types %v", c, got)
		}
	}
}

func TestTimelineConvergesOnTheClock(t *testing.T) {
	var line timeline
	now := ^uint32(0) - 100_000
	last := line.mapTimestamp(0, now)
	for _, origin := range []uint32{1 << 31, 1<<31 - 20_000, 12345} {
		for range 200 {
			now += 3000
			mapped := line.mapTimestamp(origin+now, now)
			if step := mapped - last; step == 0 || step > 6000 {
				t.Fatalf("the timestamp steps by %d", step)
			}
			last = mapped
		}
		if deviation := int32(last - now); max(deviation, -deviation) > 90 {
			t.Errorf("the timestamp deviates by %d", deviation)
		}
	}
	if now += 8 * 3600 * rtpleg.VideoClockRate; line.mapTimestamp(0, now) != now {
		t.Error("the timestamp lags after a pause of eight hours")
	}
}

func TestSelection(t *testing.T) {
	newPerson := func(id string, source wire.Source, codec string) wire.Participant {
		return wire.Participant{ID: id, Tracks: []wire.Track{{ID: id, Source: source, Codec: codec, Live: true}}}
	}
	roster := []wire.Participant{newPerson("self", wire.Camera, "vp8"), newPerson("ann", wire.Camera, "vp8"), newPerson("ben", wire.Camera, "vp8")}
	suspended, now := suspensions{}, time.Now()
	expect := func(track, problem string) {
		t.Helper()
		terms := rtpleg.VideoTerms{Send: true, Formats: []rtpleg.VideoFormat{{Codec: rtp.VP8}}}
		if best, got := suspended.selectTrack(rankTracks(roster, "self", []string{"ann", "ben", "self"}), terms, now); best.ID != track || got != problem {
			t.Errorf("got %q with the problem %q", best.ID, got)
		}
	}
	expect("ben", "")
	roster[1].Spotlight = true
	expect("ann", "")
	roster = append(roster, newPerson("screen", wire.Screen, "av1"))
	expect("ann", ProblemSenderCodec)
	roster[3].Tracks[0].Codec = "vp8"
	expect("screen", "")
	suspended.suspendTrack("screen", true, now)
	expect("ann", ProblemSenderLimit)
	now = now.Add(firstSuspension)
	expect("screen", ProblemSenderLimit)
}

func TestFramesGetTheParameterSetsThatTheyUse(t *testing.T) {
	otherSPS := []byte{0x67, 0x42, 0xc0, 0x1f, 0x40} // ID 1
	otherPPS := []byte{0x68, 0x53, 0x80}             // ID 1, of SPS 0
	otherDelta := []byte{0x41, 0x99, 0x40}           // of PPS 1
	var parser frameParser
	for i, c := range []struct{ in, want [][]byte }{
		{[][]byte{pps, sps, otherSPS, otherPPS, idr}, blankUnits},
		{[][]byte{otherDelta}, [][]byte{otherPPS, otherDelta}},
		{[][]byte{otherDelta}, [][]byte{otherDelta}},
		{[][]byte{idr}, blankUnits},
		{[][]byte{delta, otherDelta}, [][]byte{otherPPS, delta, otherDelta}},
	} {
		if got := splitNALUnits(parser.parseFrame(rtp.H264, bytes.Join(c.in, startCode), 0).data); !slices.EqualFunc(got, c.want, bytes.Equal) {
			t.Errorf("frame %d: got %x", i, got)
		}
	}
}

func TestAccessUnitsEndWithoutMarkerOrWithReservedUnit(t *testing.T) {
	d := depacketizer{codec: rtp.H264}
	var got []uint32
	for _, p := range []rtpleg.VideoPacket{
		newPacket(0, 1, false, sps), newPacket(1, 1, false, pps), newPacket(2, 1, false, idr),
		newPacket(3, 2, false, delta), newPacket(4, 3, false, delta), newPacket(5, 3, true, []byte{30, 1}),
	} {
		for _, f := range d.addPacket(p, time.Now()) {
			got = append(got, f.timestamp)
		}
	}
	if !slices.Equal(got, []uint32{1, 2, 3}) {
		t.Errorf("got the frames %v", got)
	}
}

func TestLossOfFirstVP8Partition(t *testing.T) {
	d, now := depacketizer{codec: rtp.VP8}, time.Now()
	d.addPacket(rtpleg.VideoPacket{Codec: rtp.VP8, Marker: true, Payload: packetizeVP8(blankVP8, 0)[0]}, now)
	second := append([]byte{0x11}, bytes.Repeat([]byte{2}, 20)...)
	if d.addPacket(rtpleg.VideoPacket{Codec: rtp.VP8, Sequence: 2, Timestamp: 1, Marker: true, Payload: second}, now); !d.decodable {
		t.Fatal("the missing packet is not awaited")
	}
	if frames := d.skipOverduePackets(now.Add(reorderTimeout)); len(frames) > 0 || d.decodable {
		t.Errorf("the loss went unnoticed: %+v", frames)
	}
}

func TestScreenIsClearedWithoutSession(t *testing.T) {
	sender, now := new(recordingSender), time.Now()
	d := display{out: output{sender: sender, pictureID: 0x7fff}}
	d.out.applyTerms(rtpleg.VideoTerms{Formats: []rtpleg.VideoFormat{{Codec: rtp.VP8, Macroblocks: 99}}})
	d.out.forwardFrame(encodedFrame{codec: rtp.VP8, data: []byte{2}, macroblocks: 1}, now)
	d.clearScreen(now)
	d.clearScreen(now.Add(blankInterval))
	want := [][]byte{{0x90, 0x80, 0xff, 0xff, 2}, append([]byte{0x90, 0x80, 0x80, 0}, blankVP8...)}
	if !slices.EqualFunc(sender.payloads, want, bytes.Equal) {
		t.Errorf("got %x", sender.payloads)
	}
}

// Each byte of the schedule is a packet: the marker, the timestamp, the step of the sequence number and the payload.
func FuzzDepacketizer(f *testing.F) {
	f.Add([]byte{0x10, 0x11, 0x92, 0x3b, 0xd2}, sps, pps, idr, delta)
	f.Add([]byte{0x10, 0x11, 0x92}, packetizeVP8(blankVP8, 0)[0], pps, idr, []byte{28, 0x85, 0x88})
	f.Fuzz(func(t *testing.T, schedule, a, b, c, d []byte) {
		for _, codec := range []rtp.Codec{rtp.VP8, rtp.H264} {
			in, sender := depacketizer{codec: codec}, new(recordingSender)
			out := output{sender: sender}
			out.applyTerms(rtpleg.VideoTerms{Formats: []rtpleg.VideoFormat{{Codec: codec, Macroblocks: 99}}})
			p, now, started := rtpleg.VideoPacket{Codec: codec, ParameterSets: string(a)}, time.Now(), false
			for _, step := range schedule {
				p.Marker, p.Timestamp, p.Payload = step>>7 == 1, uint32(step>>5&3), [][]byte{a, b, c, d}[step&3]
				p.Sequence += uint16(step>>2&7) - 3
				now = now.Add(reorderTimeout / 2)
				for _, frame := range in.addPacket(p, now) {
					out.forwardFrame(frame, now)
					if started = started || frame.isKeyFrame(); !started {
						t.Error("the stream starts without a key frame")
					}
				}
			}
			if slices.ContainsFunc(sender.payloads, func(p []byte) bool { return len(p) > maxPayloadBytes }) {
				t.Error("a payload exceeds the MTU")
			}
		}
	})
}
