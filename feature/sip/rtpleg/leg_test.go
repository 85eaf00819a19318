package rtpleg

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var encryptionConfigs = map[string]Config{
	"":     {},
	"sdes": {SRTP: SRTPRequired, SecureSignaling: true},
	"dtls": {SRTP: SRTPRequired, MediaTimeout: -1},
}

func forEachKeyExchange(t *testing.T, test func(t *testing.T, name string, cfg Config)) {
	for name, cfg := range encryptionConfigs {
		t.Run("keys="+name, func(t *testing.T) { test(t, name, cfg) })
	}
}

func TestAudioInBothDirections(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, name string, cfg Config) {
		for _, c := range []codec.Codec{codec.PCMU, codec.PCMA, codec.G722, codec.Opus} {
			r := newRig(t)
			b := r.newEndpoint(1000, cfg)
			cfg := cfg
			cfg.Codecs = []codec.Codec{c}
			a := r.newEndpoint(440, cfg)
			r.negotiate(a, b)
			r.expectAudio(a, b)
			a.Close()
			s := a.Stats()
			if s.Codec != c || s.KeyExchange != name || (s.SRTPProfile == "") != (name == "") || s.PacketsLost != 0 || s.MOS < 4.3 ||
				s.PacketsSent == 0 || s.Remote != b.bound || a.SampleRate() != c.SampleRate() {
				t.Errorf("%s: stats = %+v", c, s)
			}
		}
	})
}

func TestIPv6(t *testing.T) {
	conn, err := net.ListenPacket("udp6", "[::1]:0")
	suite.RequireKernel(t, "IPv6 on loopback", err)
	conn.Close()
	r, cfg := newRig(t), Config{Peer: netip.IPv6Loopback()}
	a, b := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
	if offer, _ := r.negotiate(a, b); !strings.Contains(offer, "c=IN IP6 ::1\r\n") {
		t.Errorf("offer:\n%s", offer)
	}
	r.expectAudio(a, b)
}

func TestRefreshChangesNothing(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, _ string, cfg Config) {
		r := newRig(t)
		a, b := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
		offer, answer := r.negotiate(a, b)
		r.expectAudio(a, b)
		ssrcs, session := [2]uint32{a.sender.ssrc, b.sender.ssrc}, b.rtp.srtp
		if offer2, answer2 := r.negotiate(a, b); offer2 != offer || answer2 != answer {
			t.Errorf("the SDP changed:\n%s\n%s\n%s\n%s", offer, offer2, answer, answer2)
		}
		r.negotiate(b, a)
		if _, err := b.Answer([]byte(offerLines("m=audio 9 RTP/AVP 18"))); err == nil {
			t.Error("G.729 was accepted")
		}
		r.offer(a) // which the peer rejects
		r.expectAudio(a, b)
		if ssrcs != [2]uint32{a.sender.ssrc, b.sender.ssrc} || session != b.rtp.srtp {
			t.Error("an SSRC or the SRTP session changed")
		}
	})
}

// C13: hold.
func TestHoldAndResume(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, _ string, cfg Config) {
		r := newRig(t)
		a := r.newEndpoint(440, cfg)
		b := r.newEndpoint(1000, cfg)
		_, first := r.negotiate(a, b)
		r.expectAudio(a, b)
		for _, hold := range [][]string{{"sendrecv", "sendonly"}, {"sendrecv", "inactive"}, {"c=IN IP4 127.0.0.1", "c=IN IP4 0.0.0.0"}} {
			_, answer := r.negotiate(a, b, hold...)
			sent := b.Stats().PacketsSent
			r.advance(10)
			if b.Stats().PacketsSent != sent || b.measure(440) != 0 {
				t.Errorf("%s: media flows on hold", hold[1])
			}
			if old, now := mustParse(t, first), mustParse(t, answer); now.sessionID != old.sessionID || now.version <= old.version {
				t.Errorf("%s: the origin did not advance:\n%s", hold[1], answer)
			}
			r.negotiate(b, a) // as after an INVITE without an offer
			r.expectAudio(a, b)
			if events := b.takeEvents(); !slices.Equal(events, []Event{{Kind: EventHold}, {Kind: EventResume}}) {
				t.Errorf("%s: events = %v", hold[1], events)
			}
		}
	})
}

func mustParse(t *testing.T, text string) *description {
	d, err := parseDescription([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestCodecChangeKeepsSampleRate(t *testing.T) {
	for _, order := range [][]string{{"0", "9", "111", "8"}, {"9", "0", "111", "9"}} {
		r := newRig(t)
		a, b := r.newEndpoint(440, Config{}), r.newEndpoint(1000, Config{})
		var rates []int
		for _, payloadType := range order {
			r.negotiate(a, b, "RTP/AVP 0 8 9 111", "RTP/AVP "+payloadType)
			r.expectAudio(a, b)
			if got := fmt.Sprint(b.receiver.format.payloadType); got != payloadType {
				t.Errorf("payload type = %s, want %s", got, payloadType)
			}
			rates = append(rates, b.SampleRate())
		}
		if len(slices.Compact(rates)) != 1 {
			t.Errorf("sample rates = %v", rates)
		}
	}
}

// A 183 response and the 200 response may come from different endpoints.
func TestSecondAnswerToOneOffer(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, _ string, cfg Config) {
		r := newRig(t)
		a := r.newEndpoint(440, cfg)
		offer := r.offer(a)
		for _, hz := range []float64{700, 1000} {
			b := r.newEndpoint(hz, cfg)
			if err := a.Accept([]byte(r.answer(b, offer))); err != nil {
				t.Fatal(err)
			}
			r.expectAudio(a, b)
			b.Close()
		}
	})
}

func TestResumeOnAnotherLeg(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, _ string, cfg Config) {
		r := newRig(t)
		phone, first := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
		_, answer := r.negotiate(phone, first, "m=audio", "m=video 9 RTP/AVP 99\r\nm=audio", "RTP/AVP 0 8", "RTP/AVP")
		r.expectAudio(phone, first)
		encoded, _ := json.Marshal(first.State())
		first.Close()
		if err := json.Unmarshal(encoded, &cfg.Resume); err != nil {
			t.Fatal(err)
		}
		second := r.newEndpoint(700, cfg)
		offer, _ := r.negotiate(second, phone)
		old, now := mustParse(t, answer), mustParse(t, offer)
		if now.sessionID != old.sessionID || now.version != old.version+1 || len(now.sections) != 2 {
			t.Errorf("the offer does not continue the session:\n%s\n%s", answer, offer)
		}
		if _, key, found := strings.Cut(answer, "inline:"); found && !strings.Contains(offer, key[:20]) {
			t.Error("the offer changes the SDES key")
		}
		r.expectAudio(phone, second)
		if second.SampleRate() != first.SampleRate() || second.Stats().Codec != first.Stats().Codec {
			t.Error("the sample rate or the codec changed")
		}
	})
}

func TestRTCPMeasuresRoundTrip(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, _ string, cfg Config) {
		for _, edits := range [][]string{nil, {"a=rtcp-mux\r\n", ""}} {
			r := newRig(t)
			a, b := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
			r.negotiate(a, b, edits...)
			r.advanceUntil("a round-trip time", func() bool {
				r.advance(20)
				return a.Stats().RoundTrip > 0 && b.Stats().RoundTrip > 0
			})
			if a.rtcp.source.IsValid() != (edits != nil) {
				t.Errorf("RTCP on its own port = %v with edits %q", a.rtcp.source.IsValid(), edits)
			}
		}
	})
}

func TestWrongFingerprintFailsTheCall(t *testing.T) {
	for _, role := range []string{"actpass", "passive"} { // the answerer is the server, then the client
		r, cfg := newRig(t), encryptionConfigs["dtls"]
		a, b := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
		r.negotiate(a, b, "a=fingerprint:"+a.negotiator.fingerprint, testFingerprint, "actpass", role)
		r.advanceUntil("an event", func() bool { return len(b.events) > 0 })
		if event := <-b.Events(); event.Kind != EventFailed || !strings.Contains(event.Err.Error(), "fingerprint") {
			t.Errorf("%s: event = %+v", role, event)
		}
		if s := b.Stats(); s.PacketsSent != 0 || s.PacketsReceived != 0 {
			t.Errorf("%s: media flowed: %+v", role, s)
		}
	}
}

// TR8, ME1: forged, replayed and unencrypted packets are rejected.
func TestSRTPSuites(t *testing.T) {
	for _, suite := range cryptoSuites {
		for parameters, mki := range map[string]string{"": "", "|2^31|258:4": "\x00\x00\x01\x02"} {
			r := newRig(t)
			e, p, key := r.newEndpoint(440, encryptionConfigs["sdes"]), r.newPhone("127.0.0.1"), generateMasterKey(suite)
			crypto := "a=crypto:5 " + suite.name + " inline:" + base64.StdEncoding.EncodeToString([]byte(key.material)) + parameters
			answer := r.answer(e, p.makeOffer(crypto, "a=rtcp-mux"))
			out, _ := srtp.CreateContext([]byte(key.material[:suite.keyBytes]), []byte(key.material[suite.keyBytes:]), suite.profile, srtp.MasterKeyIndicator([]byte(mki)))
			var packet []byte
			for range 50 { // past the wraparound of the sequence number
				packet, _ = out.EncryptRTP(nil, p.makeAudio(), nil)
				p.sendBytes(e, packet)
				r.advance(1)
			}
			forged, _ := out.EncryptRTP(nil, p.makeAudio(), nil)
			forged[20] ^= 1
			for _, bad := range [][]byte{packet, forged, p.makeAudio(), packet[:13], {0x80, 200, 0, 0}} {
				p.sendBytes(e, bad)
			}
			r.advance(1)
			if s := e.Stats(); s.PacketsReceived != 50 || s.PacketsRejected != 5 || s.SRTPProfile != suite.name || e.measure(600) < 0.8 {
				t.Errorf("%s%s: stats = %+v", suite.name, parameters, s)
			}
			answered, _ := parseCrypto(mustParse(t, answer).sections[0].findValue("crypto"))
			in, _ := newSRTPContext(answered.key)
			if plain, err := in.DecryptRTP(nil, p.receive(), nil); err != nil || len(plain) != 172 {
				t.Errorf("%s: got %d bytes, error %v", suite.name, len(plain), err)
			}
		}
	}
}

func TestRTPFlowsInSilence(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	e.SetProcessor(nil)
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.advance(2)
	r.answer(e, p.makeOffer("a=rtcp-mux", "a=inactive"))
	r.advance(10)
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.advance(1)
	first := p.receiveRTP()
	for i, want := range []struct {
		elapsed uint32
		marker  bool
	}{{160, false}, {12 * 160, true}} {
		got := p.receiveRTP()
		if got.SSRC != first.SSRC || got.SequenceNumber-first.SequenceNumber != uint16(i+1) || got.Timestamp-first.Timestamp != want.elapsed ||
			got.Marker != want.marker || string(got.Payload) != strings.Repeat("\xff", 160) {
			t.Errorf("packet %d after %v is %v", i+1, first, got)
		}
	}
	e.Close()
	packets, err := rtcp.Unmarshal(p.receive())
	if err != nil || len(packets) != 3 {
		t.Fatalf("last RTCP packet: %v, %v", packets, err)
	}
	if report := packets[0].(*rtcp.SenderReport); report.PacketCount != 3 || report.OctetCount != 480 || packets[2].(*rtcp.Goodbye).Sources[0] != first.SSRC {
		t.Errorf("last RTCP packet: %v", packets)
	}
}

func TestLatching(t *testing.T) {
	r := newRig(t)
	e := r.newEndpoint(440, Config{MediaNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.1.0/24")}})
	signaled, translated, rebound, trunk := r.newPhone("127.0.0.2"), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.2"), r.newPhone("127.0.1.5")
	foreign := r.newPhone("127.0.0.3")
	r.answer(e, signaled.makeOffer("a=rtcp-mux"))
	expect := func(step string, want *phone) {
		t.Helper()
		if got := e.Stats().Remote; got != want.addr {
			t.Fatalf("%s: destination = %s, want %s", step, got, want.addr)
		}
	}
	r.talk(foreign, e, 10)
	if expect("another host", signaled); e.measure(600) != 0 || e.Stats().PacketsRejected != 10 {
		t.Errorf("audio from another host was accepted: %+v", e.Stats())
	}
	translated.sendBytes(e, []byte("\x80 has an unknown payload type"))
	r.advance(1)
	expect("an invalid packet", signaled)
	r.talk(translated, e, 1)
	expect("the SIP peer", translated)
	translated.receiveRTP()
	r.answer(e, signaled.makeOffer("a=rtcp-mux"))
	expect("a session refresh", translated)
	r.talk(rebound, e, 40)
	expect("a second source", translated)
	r.talk(rebound, e, 20)
	expect("a second source after a silent second", rebound)
	r.talk(foreign, e, 60)
	expect("another host after a silent second", rebound)
	r.talk(trunk, e, relatchPackets)
	expect("a media network", trunk)
	r.talk(signaled, e, 1)
	expect("the signaled address", signaled)
}

func TestMediaTimeout(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{MediaTimeout: time.Second}), r.newPhone("127.0.0.1")
	expect := func(step string, want ...Event) {
		t.Helper()
		if got := e.takeEvents(); !slices.Equal(got, want) {
			t.Errorf("%s: events = %v, want %v", step, got, want)
		}
	}
	r.advance(100)
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.talk(p, e, 100)
	for range 3 {
		r.advance(40)
		p.sendBytes(e, p.marshal(rtp.Header{Version: 2, SSRC: 7, PayloadType: comfortNoisePayloadType}, []byte{70}))
	}
	r.advance(50)
	expect("with sparse media", slices.Repeat([]Event{{Kind: EventIdle}}, 4)...)
	r.advance(1)
	expect("without media", Event{Kind: EventTimeout})
	r.answer(e, p.makeOffer("a=rtcp-mux", "a=sendonly"))
	r.advance(120)
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.advance(40)
	expect("on hold", Event{Kind: EventHold}, Event{Kind: EventIdleOnHold}, Event{Kind: EventIdleOnHold}, Event{Kind: EventResume}, Event{Kind: EventIdle})
	e.RestartTimeout()
	r.advance(40)
	expect("after a restart", Event{Kind: EventIdle})

	e = r.newEndpoint(440, Config{MediaTimeout: time.Second})
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.advance(50)
	expect("without a first packet", Event{Kind: EventTimeout})
}

func (p *phone) makeEvent(key byte, timestamp uint32, duration uint16, marker, end bool) []byte {
	header, payload := p.header, []byte{byte(strings.IndexByte(dtmfDigits, key)), 10}
	header.PayloadType, header.Timestamp, header.Marker = 101, timestamp, marker
	if end {
		payload[1] |= 0x80
	}
	return p.marshal(header, binary.BigEndian.AppendUint16(payload, duration))
}

// C13: DTMF.
func TestDTMF(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	r.talk(p, e, 10)
	press := func(key byte) (packets [][]byte) {
		p.header.Timestamp += 800
		for i := range uint16(5) {
			packets = append(packets, p.makeEvent(key, p.header.Timestamp, 160*min(i+1, 3), i == 0, i >= 2))
		}
		return packets
	}
	expect := func(step, want string, packets ...[]byte) {
		t.Helper()
		for _, packet := range packets {
			p.sendBytes(e, packet)
			r.advance(1)
		}
		if got := e.takeDigits(); got != want {
			t.Errorf("%s: digits = %q, want %q", step, got, want)
		}
	}
	expect("repeated keys", "11*#D", slices.Concat(press('1'), press('1'), press('*'), press('#'), press('D'))...)
	expect("lost starts and ends", "223", slices.Concat(press('2')[:1], press('2')[1:2], press('3')[4:])...)
	four, five := press('4'), press('5')
	expect("reordering", "45", four[1], four[0], five[0], four[4], five[4], four[3])
	expect("a long press", "6", p.makeEvent('6', 100, 160, true, false), p.makeEvent('6', 100, 65535, false, false), p.makeEvent('6', 65635, 160, false, true))
	expect("a short payload", "", press('7')[0][:14])

	r.talk(p, e, 30)
	p.sendBytes(e, press('8')[0])
	if r.talk(p, e, 5); e.measure(600) != 0 {
		t.Error("audio passes during a key press")
	}
	if r.talk(p, e, 20); e.measure(600) < 0.8 {
		t.Error("audio does not resume after a key press")
	}
}

func TestStreamDiscontinuities(t *testing.T) {
	for name, change := range map[string]func(h *rtp.Header){
		"SSRC":           func(h *rtp.Header) { h.SSRC, h.SequenceNumber, h.Timestamp = 8, 17, h.Timestamp-800 },
		"timestamp back": func(h *rtp.Header) { h.Timestamp -= 4000 },
		"timestamp on":   func(h *rtp.Header) { h.Timestamp += 1 << 20 },
		"sequence back":  func(h *rtp.Header) { h.SequenceNumber -= 500 },
		"sequence on":    func(h *rtp.Header) { h.SequenceNumber += 20000 },
	} {
		r := newRig(t)
		e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
		r.answer(e, p.makeOffer("a=rtcp-mux"))
		r.talk(p, e, 100)
		change(&p.header)
		for range 20 {
			if r.talk(p, e, 1); e.measure(600) < 0.95 {
				t.Fatalf("%s: the tone is interrupted", name)
			}
		}
		if s := e.Stats(); s.PacketsLost != 0 || s.PacketsLate != 0 || s.BufferDelay > codec.FrameDuration {
			t.Errorf("%s: stats = %+v", name, s)
		}
	}
}

func TestLossStatistics(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	for i := range 100 {
		if packet := p.makeAudio(); i%10 != 5 {
			p.sendBytes(e, packet)
			p.sendBytes(e, packet)
		}
		r.advance(1)
	}
	report, _ := (&rtcp.ReceiverReport{Reports: []rtcp.ReceptionReport{{SSRC: e.sender.ssrc, TotalLost: 3}}}).Marshal()
	p.sendBytes(e, report)
	r.advance(1)
	if s := e.Stats(); s.PacketsReceived != 90 || s.PacketsLost != 10 || s.PacketsLate != 0 || s.RemotePacketsLost != 3 || s.MOS < 3.2 || s.MOS > 3.6 {
		t.Errorf("stats = %+v", s)
	}
}

func TestPortRange(t *testing.T) {
	for _, cfg := range []EngineConfig{{0, 100, nil}, {5001, 5002, nil}, {6000, 5000, nil}, {65535, 65535, nil}} {
		if _, err := NewEngine(cfg); err == nil {
			t.Errorf("range %v was accepted", cfg)
		}
	}
	taken := newRig(t).newEndpoint(440, Config{})
	e, err := NewEngine(EngineConfig{MinPort: taken.bound.Port(), MaxPort: taken.bound.Port() + 1})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	expect := func(step string, want error) *Leg {
		t.Helper()
		l, err := e.NewLeg(Config{Peer: loopback})
		if !errors.Is(err, want) {
			t.Fatalf("%s: error = %v, want %v", step, err, want)
		}
		return l
	}
	expect("ports of another engine", ErrNoPorts)
	taken.Close()
	l := expect("free ports", nil)
	expect("ports of another leg", ErrNoPorts)
	l.Close()
	l = expect("released ports", nil)
	if c := e.Counters(); c.Legs != 1 || c.PortsExhausted != 2 {
		t.Errorf("counters = %+v", c)
	}
	e.Close()
	expect("closed engine", ErrClosed)
	if _, err := l.Offer(); !errors.Is(err, ErrClosed) {
		t.Errorf("offer of a closed leg: %v", err)
	}
}

type echoProcessor struct{}

func (echoProcessor) ProcessFrame(in, out []int16) { copy(out, in) }

func TestTickDoesNotAllocate(t *testing.T) {
	forEachKeyExchange(t, func(t *testing.T, name string, cfg Config) {
		if info, ok := debug.ReadBuildInfo(); ok && name == "sdes" && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
			suite.Inapplicable(t, "AES-CM uses a sync.Pool, which drops buffers under the race detector")
		}
		r := newRig(t)
		a, b := r.newEndpoint(440, cfg), r.newEndpoint(1000, cfg)
		r.negotiate(a, b)
		r.expectAudio(a, b)
		a.SetProcessor(echoProcessor{})
		b.SetProcessor(echoProcessor{})
		if allocs := testing.AllocsPerRun(200, func() { r.advance(1) }); allocs > 0 { // the average hides RTCP
			t.Errorf("%v allocations per tick", allocs)
		}
	})
}

// FuzzDatagrams feeds a leg datagrams, each prefixed by its length.
func FuzzDatagrams(f *testing.F) {
	r := newRig(f)
	p := r.newPhone("127.0.0.1")
	report, _ := (&rtcp.SenderReport{Reports: []rtcp.ReceptionReport{{}}}).Marshal()
	var seed []byte
	for _, data := range [][]byte{p.makeAudio(), p.makeEvent('1', 0, 0, true, false), report, p.makeAudio()} {
		seed = append(append(seed, byte(len(data))), data...)
	}
	f.Add(seed, false)
	f.Add(seed, true)
	f.Fuzz(func(t *testing.T, data []byte, encrypted bool) {
		r := &rig{t: t, engine: r.engine}
		e := r.newEndpoint(440, Config{SecureSignaling: encrypted})
		defer e.Close()
		r.answer(e, strings.Replace(p.makeOffer("a=rtpmap:111 opus/48000/2", "a=rtcp-mux", testCrypto), "AVP 0", "AVP 0 8 9 111", 1))
		for len(data) > 0 {
			n := min(int(data[0])+1, len(data))
			e.handleDatagram(&e.rtp, &datagram{data: slices.Clone(data[1:n]), source: p.addr}, r.now)
			r.advance(n % 2)
			data = data[n:]
		}
		if s := e.Stats(); s.PacketsLost < 0 || s.MOS > 4.5 || encrypted && s.PacketsReceived > 0 {
			t.Errorf("stats = %+v", s)
		}
	})
}

// BenchmarkTick measures one frame in each direction for two legs that call each other.
func BenchmarkTick(b *testing.B) {
	for _, name := range []string{"", "sdes"} {
		b.Run("keys="+name, func(b *testing.B) {
			r := newRig(b)
			x, y := r.newEndpoint(440, encryptionConfigs[name]), r.newEndpoint(1000, encryptionConfigs[name])
			r.negotiate(x, y)
			x.SetProcessor(echoProcessor{})
			y.SetProcessor(echoProcessor{})
			b.ReportAllocs()
			for b.Loop() {
				r.advance(1)
			}
		})
	}
}
