package rtpleg

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var roomSystemOffer = makeOffer("127.0.0.1", "b=AS:1024", "m=audio 9 RTP/AVP 0",
	"m=video 9 RTP/AVP 97", "a=rtpmap:97 H264/90000", "a=content:slides",
	"m=video 9 RTP/AVP 99 97 126 34", "b=TIAS:6000000",
	"a=rtpmap:99 H264/90000", "a=fmtp:99 profile-level-id=640028; packetization-mode=1",
	"a=rtpmap:97 H264/90000", "a=fmtp:97 profile-level-id=428016",
	"a=rtpmap:126 H264/90000", "a=fmtp:126 profile-level-id=428016; packetization-mode=1; max-fs=3600; max-mbps=108000",
	"a=rtcp-fb:* ccm fir", "a=rtcp-fb:* ccm pan", "a=content:main",
	"m=application 9 UDP/BFCP *", "m=application 9 RTP/AVP 100", "a=rtpmap:100 H224/4800")

func TestAnswerToRoomSystem(t *testing.T) {
	r := newRig(t)
	e := r.newEndpoint(0, Config{Video: VideoAccepted})
	e.SuspendSending(true)
	answer := r.answer(e, roomSystemOffer)
	const want = `(?s)m=audio .*m=video 0 RTP/AVP 97\r\nm=video [1-9]\d* RTP/AVP 126\r\n.*=428016;packetization-mode=1;max-fs=3600[^\n]*\n` +
		`a=rtcp-fb:\* ccm fir\r\na=content:main\r\n.*m=application 0 UDP/BFCP \*\r\nm=application 0 RTP/AVP 100\r\n$`
	if !regexp.MustCompile(want).MatchString(answer) || r.answer(e, roomSystemOffer) != answer || r.offer(e) != answer {
		t.Errorf("the answer is wrong, or changes in a refresh:\n%s", answer)
	}
	v, terms := e.Video()
	if terms.Bitrate != 960_000 || terms.Formats[0].Macroblocks != 3600 {
		t.Errorf("terms: %+v", terms)
	}
	if v.SetReceiver(make(chan VideoPacket)); v.SendFrame(rtp.H264, 0, [][]byte{{1}}) {
		t.Error("a suspended leg sends video")
	}
}

func TestDeclinedVideoKeepsAudio(t *testing.T) {
	const plain = "m=audio 9 RTP/AVP 0"
	secure := "m=audio 9 RTP/SAVP 0\r\n" + cryptoAttribute{1, generateMasterKey(cryptoSuites[0])}.formatAttribute()
	for _, c := range []struct {
		policy                VideoPolicy
		audio, video, refusal string
	}{
		{VideoOff, plain, "VP8/90000", RefusedDisabled},
		{VideoAccepted, plain, "H263-1998/90000", RefusedCodec},
		{VideoAccepted, plain, "H264/90000\r\na=fmtp:96 packetization-mode=2", RefusedCodec},
		{VideoAccepted, plain, "VP8/90000\r\nc=IN IP4 224.0.0.1", RefusedTransport},
		{VideoAccepted, secure, "VP8/90000", RefusedEncryption},
	} {
		r := newRig(t)
		e := r.newEndpoint(0, Config{Video: c.policy, SecureSignaling: true})
		e.SuspendSending(true)
		answer := r.answer(e, makeOffer("127.0.0.1", c.audio, "m=video 9 RTP/AVP 96", "a=rtpmap:96 "+c.video))
		if _, terms := e.Video(); terms.Refusal != c.refusal || !strings.HasSuffix(answer, "m=video 0 RTP/AVP 96\r\n") {
			t.Errorf("%+v: got %+v and\n%s", c, terms, answer)
		}
	}
}

func expectVideo(t *testing.T, a, b *endpoint) {
	t.Helper()
	first, _ := a.Video()
	second, _ := b.Video()
	atFirst, atSecond := make(chan VideoPacket, 1), make(chan VideoPacket, 1)
	first.SetReceiver(atFirst)
	second.SetReceiver(atSecond)
	must.WaitFor(t, "video in both directions", func() bool {
		first.SendFrame(rtp.VP8, 0, [][]byte{[]byte("first")})
		second.SendFrame(rtp.H264, 0, [][]byte{[]byte("second")})
		return len(atFirst)+len(atSecond) == 2
	})
	if p, q := <-atFirst, <-atSecond; p.Codec != rtp.H264 || string(p.Payload) != "second" || q.Codec != rtp.VP8 || string(q.Payload) != "first" {
		t.Fatalf("received %+v and %+v", p, q)
	}
}

func TestVideoIsHeldRemovedAndResumed(t *testing.T) {
	for _, policy := range []SRTPPolicy{SRTPOff, SRTPRequired, SRTPDTLS} {
		t.Run(string(policy), func(t *testing.T) {
			r, cfg := newRig(t), Config{Video: VideoOffered, SRTP: policy, SecureSignaling: true}
			phone, gateway := r.newEndpoint(0, cfg), r.newEndpoint(0, cfg)
			r.negotiate(phone, gateway)
			expectVideo(t, phone, gateway)

			r.negotiate(phone, gateway, "ptime:20\r\na=sendrecv", "ptime:20\r\na=sendonly")
			v, terms := gateway.Video()
			if terms.Receive || v.SendFrame(rtp.VP8, 0, [][]byte{{1}}) {
				t.Error("video passes while the audio is on hold")
			}
			r.negotiate(gateway, phone, fmt.Sprint("m=video ", v.ports.bound.Port()), "m=video 0")
			if offer, _ := r.negotiate(gateway, phone); !strings.Contains(offer, "m=video 0 ") {
				t.Errorf("a refresh offers the removed video:\n%s", offer)
			}
			offer, err := gateway.OfferAllCodecs()
			must.Succeed(t, err)
			must.Succeed(t, gateway.Accept([]byte(r.answer(phone, string(offer)))))
			expectVideo(t, phone, gateway)

			if cfg.Resume = new(gateway.State()); !strings.Contains(cfg.Resume.SDP, "m=video 0 ") {
				t.Errorf("an older gateway could not resume\n%s", cfg.Resume.SDP)
			}
			gateway.Close()
			next := r.newEndpoint(0, cfg)
			r.negotiate(next, phone)
			expectVideo(t, phone, next)
		})
	}
}

func TestWrongVideoFingerprintKeepsAudio(t *testing.T) {
	r, cfg := newRig(t), Config{Video: VideoOffered, SRTP: SRTPDTLS}
	phone, gateway := r.newEndpoint(600, cfg), r.newEndpoint(1000, cfg)
	audio, video, _ := strings.Cut(r.offer(phone), "m=video")
	video = strings.Replace(video, phone.negotiator.fingerprint, formatFingerprint("sha-256", nil), 1)
	must.Succeed(t, phone.Accept([]byte(r.answer(gateway, audio+"m=video"+video))))
	must.WaitFor(t, "the refusal of the video", func() bool {
		_, terms := gateway.Video()
		return terms.Refusal == RefusedEncryption
	})
	r.expectAudio(phone, gateway)
}

// The peer answers with a payload type of its own, and sends from another port than its SDP names.
func TestVideoFeedback(t *testing.T) {
	r := newRig(t)
	e, signaled, p := r.newEndpoint(0, Config{Video: VideoOffered}), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1")
	r.offer(e)
	must.Succeed(t, e.Accept([]byte(signaled.makeOffer(fmt.Sprintf("m=video %d RTP/AVPF 109", signaled.addr.Port()),
		"a=rtpmap:109 VP8/90000", "a=rtcp-mux", "a=rtcp-fb:109 nack", "a=rtcp-fb:109 nack pli", "a=rtcp-fb:* ccm fir"))))
	v, _ := e.Video()
	ports, packets := &endpoint{Leg: v.ports}, make(chan VideoPacket, 8)
	v.SetReceiver(packets)
	await := func(second, format byte) []byte {
		for {
			data := p.receive()
			for rtp.IsRTCP(data) && (data[1] != second || data[0]&0x1f != format) {
				data = data[4+4*int(data[3]):]
			}
			if len(data) > 0 && data[1] == second {
				return data
			}
		}
	}
	send := func(packet rtcp.Packet) {
		data, err := packet.Marshal()
		must.Succeed(t, err)
		p.sendBytes(ports, data)
	}
	p.header.PayloadType = 96
	for i := range 5 {
		if data := p.marshal(p.header, []byte{1}); i != 1 {
			p.sendBytes(ports, data)
		}
	}
	var nack rtcp.TransportLayerNack
	if must.Succeed(t, nack.Unmarshal(await(205, 1))); nack.Nacks[0].PacketID != 65501 {
		t.Errorf("got %v", nack)
	}
	for _, format := range []byte{rtcp.FormatPLI, rtcp.FormatFIR} {
		v.RequestKeyFrame()
		await(206, format)
	}
	v.SendFrame(rtp.VP8, 0, [][]byte{{2}})
	original := await(0x80|109, 0)
	var h rtp.Header
	h.Parse(original)
	send(&rtcp.TransportLayerNack{Nacks: []rtcp.NackPair{{PacketID: h.SequenceNumber}}})
	if !bytes.Equal(await(0x80|109, 0), original) {
		t.Error("the retransmission differs")
	}
	for _, request := range []rtcp.Packet{&rtcp.PictureLossIndication{}, &rtcp.FullIntraRequest{FIR: []rtcp.FIREntry{{}}}, &rtcp.RawPacket{0x80, 192, 0, 1, 0, 0, 0, 7}} {
		<-v.KeyFrameRequests()
		send(request)
		must.WaitFor(t, "a request for a key frame", func() bool { return len(v.keyRequests) == 1 })
	}
	send(&rtcp.ReceiverReport{Reports: []rtcp.ReceptionReport{{SSRC: h.SSRC, FractionLost: 64}}})
	must.WaitFor(t, "a lower rate after loss", func() bool { return v.Bitrate() < MaxVideoBitrate })
	p.sendBytes(ports, slices.Concat([]byte{0x83, 205, 0, 4}, make([]byte, 12), []byte{18 << 2, 0, 2, 0}))
	if await(205, formatTMMBN); v.Bitrate() != 1<<18 {
		t.Errorf("after TMMBR, the rate is %d", v.Bitrate())
	}
	if report := await(200, 1); !bytes.Contains(report, []byte(e.reporter.cname)) {
		t.Error("the sender report lacks the audio's CNAME")
	}
}

// answerVideo has a phone answer the leg's offer with one format.
func answerVideo(t *testing.T, r *rig, lines ...string) (*Video, VideoTerms) {
	e, p := r.newEndpoint(0, Config{Video: VideoOffered}), r.newPhone("127.0.0.1")
	r.offer(e)
	section := fmt.Sprintf("m=video %d RTP/AVP 96\r\na=rtcp-mux\r\na=rtpmap:96 H264/90000", p.addr.Port())
	must.Succeed(t, e.Accept([]byte(p.makeOffer(append([]string{section}, lines...)...))))
	return e.Video()
}

func TestH264FrameSize(t *testing.T) {
	for parameters, want := range map[string]int{
		"packetization-mode=1":                        3600,
		"max-fs=396":                                  396,
		"profile-level-id=42000a":                     99,
		"profile-level-id=42800d;max-recv-level=801e": 1620,
	} {
		if _, terms := answerVideo(t, newRig(t), "a=fmtp:96 "+parameters); terms.Formats[0].Macroblocks != want {
			t.Errorf("%s: got %+v", parameters, terms)
		}
	}
}

// The peer's payload type for H.264 is the one that the offer has for VP8.
func TestVideoReception(t *testing.T) {
	v, _ := answerVideo(t, newRig(t), "a=fmtp:96 sprop-parameter-sets=Zw")
	packets := make(chan VideoPacket, 1)
	v.SetReceiver(packets)
	v.ports.mu.Lock()
	defer v.ports.mu.Unlock()
	for i, c := range []struct {
		ssrc          uint32
		sequence      uint16
		payloadType   uint8
		payload, want string
		stream        uint64 // 0 if the packet is dropped
	}{
		{1, 300, 96, "a", "a", 1},
		{2, 900, 96, "", "", 0}, // a keepalive of another stream
		{1, 301, 126, "b", "", 1},
		{1, 302, 98, "c", "c", 1},
		{1, 300, 96, "d", "", 0}, // a jump back
		{1, 301, 96, "e", "", 0},
		{1, 302, 96, "f", "f", 2},
		{2, 302, 96, "g", "g", 3},
	} {
		packet := append(rtp.AppendHeader(nil, true, c.payloadType, c.sequence, 0, c.ssrc, false), c.payload...)
		v.handlePacket(&v.ports.rtp, packet, &datagram{arrivedNs: int64(i+1) * int64(restartTimeout/2)}, 0)
		var got VideoPacket
		if len(packets) > 0 {
			got = <-packets
		}
		if got.Stream != c.stream || string(got.Payload) != c.want || c.want != "" && (got.Codec != rtp.H264 || got.ParameterSets != "Zw") {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestVideoFollowsSTUNKeepalive(t *testing.T) {
	r := newRig(t)
	v, _ := answerVideo(t, r, "a=recvonly")
	v.SetReceiver(make(chan VideoPacket))
	<-v.KeyFrameRequests()
	mapped := r.newPhone("127.0.0.1")
	mapped.sendBytes(&endpoint{Leg: v.ports}, append([]byte{0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42}, make([]byte, 12)...))
	must.WaitFor(t, "a request for a key frame", func() bool { return len(v.keyRequests) == 1 })
	v.SendFrame(rtp.H264, 0, [][]byte{[]byte("frame")})
	must.WaitFor(t, "the frame", func() bool { return bytes.HasSuffix(mapped.receive(), []byte("frame")) })
}

func TestLossReportsAreWeightedByTime(t *testing.T) {
	const limit = 1_000_000
	e, now := lossEstimate{bitrate: limit}, time.Duration(0)
	report := func(count int, interval time.Duration, lost float64) int {
		for range count {
			now += interval
			e.addReport(lost, int64(now), limit)
		}
		return e.bitrate
	}
	for range 10 {
		if report(1, 900*time.Millisecond, 0.01); report(3, 20*time.Millisecond, 0.33) != limit {
			t.Fatal("a loss of 3 % lowers the rate")
		}
	}
	if low, high := report(100, 100*time.Millisecond, 0.2), report(7, 5*time.Second, 0); low != minVideoBitrate || high != limit {
		t.Errorf("the rate falls to %d and recovers to %d", low, high)
	}
}

func FuzzVideo(f *testing.F) {
	f.Add(roomSystemOffer, append([]byte{0x83, 205, 0, 4}, make([]byte, 16)...))
	f.Fuzz(func(t *testing.T, sdp string, packet []byte) {
		r := newRig(t)
		e := r.newEndpoint(0, Config{Video: VideoOffered, SecureSignaling: true})
		e.SuspendSending(true)
		r.offer(e)
		_ = e.Accept([]byte(sdp))
		if _, err := e.Answer([]byte(sdp)); err != nil {
			return
		}
		if v, terms := e.Video(); len(terms.Formats) > 0 {
			v.ports.mu.Lock()
			defer v.ports.mu.Unlock()
			v.ports.handlePacket(&v.ports.rtp, &datagram{data: packet}, 0)
		}
	})
}
