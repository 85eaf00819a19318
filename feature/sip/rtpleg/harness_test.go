package rtpleg

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const testTimeout = time.Minute

var loopback = netip.MustParseAddr("127.0.0.1")

// rig is an engine whose clock the test advances. A datagram on loopback is normally readable when
// its send returns, so no step waits.
type rig struct {
	t      testing.TB
	engine *Engine
	now    tick
}

func newRig(t testing.TB) *rig {
	e, err := newStoppedEngine(EngineConfig{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return &rig{t: t, engine: e}
}

func (r *rig) advance(ticks int) {
	for range ticks {
		r.now++
		r.engine.clock.runTick(r.now, time.Time{})
	}
}

// advanceUntil ticks at a faster pace than real time until another goroutine or process is ready.
func (r *rig) advanceUntil(what string, done func() bool) {
	r.t.Helper()
	must.WaitFor(r.t, what, func() bool {
		r.advance(1)
		return done()
	})
}

// endpoint is a leg that plays a tone and records its input.
type endpoint struct {
	*Leg
	hz     float64
	played int
	heard  []int16
}

func (r *rig) newEndpoint(hz float64, cfg Config) *endpoint {
	r.t.Helper()
	if !cfg.Peer.IsValid() {
		cfg.Peer = loopback
	}
	l, err := r.engine.NewLeg(cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	e := &endpoint{Leg: l, hz: hz}
	l.SetProcessor(e)
	return e
}

func (e *endpoint) ProcessFrame(in, out []int16) {
	e.heard = append(e.heard, in...)
	e.played += copy(out, audiotest.Tone(e.hz, len(out)*codec.FramesPerSecond, e.played, len(out)))
}

// measure returns the amplitude of a tone in the last 100 ms of input.
func (e *endpoint) measure(hz float64) float64 {
	rate := e.SampleRate()
	return audiotest.MeasureTone(e.heard[max(0, len(e.heard)-rate/10):], hz, rate)
}

func (e *endpoint) takeEvents() (events []Event) {
	for len(e.events) > 0 {
		events = append(events, <-e.events)
	}
	return events
}

func (e *endpoint) takeDigits() (digits string) {
	for _, event := range e.takeEvents() {
		if event.Kind == EventDigit {
			digits += string(event.Digit)
		}
	}
	return digits
}

func (r *rig) offer(e *endpoint) string {
	r.t.Helper()
	offer, err := e.Offer()
	if err != nil {
		r.t.Fatal(err)
	}
	return string(offer)
}

func (r *rig) answer(e *endpoint, offer string) string {
	r.t.Helper()
	answer, err := e.Answer([]byte(offer))
	if err != nil {
		r.t.Fatalf("%v; offer:\n%s", err, offer)
	}
	return string(answer)
}

// negotiate runs one exchange. The pairs of strings are replacements in the offer.
func (r *rig) negotiate(offerer, answerer *endpoint, edits ...string) (offer, answer string) {
	r.t.Helper()
	offer = strings.NewReplacer(edits...).Replace(r.offer(offerer))
	answer = r.answer(answerer, offer)
	if err := offerer.Accept([]byte(answer)); err != nil {
		r.t.Fatalf("%v; answer:\n%s", err, answer)
	}
	return offer, answer
}

// expectAudio checks that each endpoint hears the other's tone and not its own.
func (r *rig) expectAudio(a, b *endpoint) {
	r.t.Helper()
	a.heard, b.heard = nil, nil
	r.advance(20)
	r.advanceUntil("audio in both directions", func() bool { return a.measure(b.hz) > 0.8 && b.measure(a.hz) > 0.8 })
	if own := max(a.measure(a.hz), b.measure(b.hz)); own > 0.1 {
		r.t.Errorf("an endpoint hears its own tone at an amplitude of %.2f", own)
	}
}

func makeOffer(host string, lines ...string) string {
	return fmt.Sprintf("v=0\r\no=phone 1 1 IN IP4 %s\r\ns=-\r\nc=IN IP4 %[1]s\r\nt=0 0\r\n%s\r\n", host, strings.Join(lines, "\r\n"))
}

// phone is a plain UDP socket that sends PCMU and telephone events.
type phone struct {
	t       testing.TB
	conn    *net.UDPConn
	addr    netip.AddrPort
	header  rtp.Header // of the next audio packet
	played  int
	encoder codec.Encoder
}

func (r *rig) newPhone(host string) *phone {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(host)})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { conn.Close() })
	encoder, _ := codec.NewEncoder(codec.PCMU, codec.Narrowband)
	return &phone{
		t: r.t, conn: conn, addr: conn.LocalAddr().(*net.UDPAddr).AddrPort(), encoder: encoder,
		header: rtp.Header{Version: 2, SSRC: 7, SequenceNumber: 65500, Timestamp: 1<<32 - 8000},
	}
}

func (p *phone) makeOffer(lines ...string) string {
	media := fmt.Sprintf("m=audio %d RTP/AVP 0 101\r\na=rtpmap:101 telephone-event/8000", p.addr.Port())
	return makeOffer(p.addr.Addr().String(), append([]string{media}, lines...)...)
}

func (p *phone) sendBytes(to *endpoint, data []byte) {
	if _, err := p.conn.WriteToUDPAddrPort(data, to.bound); err != nil {
		p.t.Fatal(err)
	}
}

func (p *phone) marshal(header rtp.Header, payload []byte) []byte {
	data, err := (&rtp.Packet{Header: header, Payload: payload}).Marshal()
	if err != nil {
		p.t.Fatal(err)
	}
	p.header.SequenceNumber++
	return data
}

// makeAudio returns the next 20 ms of a 600 Hz tone.
func (p *phone) makeAudio() []byte {
	payload, _ := p.encoder.Encode(nil, audiotest.Tone(600, codec.Narrowband, p.played, 160))
	data := p.marshal(p.header, payload)
	p.played += 160
	p.header.Timestamp += 160
	return data
}

func (r *rig) talk(p *phone, to *endpoint, ticks int) {
	for range ticks {
		p.sendBytes(to, p.makeAudio())
		r.advance(1)
	}
}

func (p *phone) receive() []byte {
	p.t.Helper()
	data := make([]byte, maxDatagramBytes)
	_ = p.conn.SetReadDeadline(time.Now().Add(testTimeout))
	n, err := p.conn.Read(data)
	if err != nil {
		p.t.Fatal(err)
	}
	return data[:n]
}

func (p *phone) receiveRTP() (packet rtp.Packet) {
	p.t.Helper()
	if err := packet.Unmarshal(p.receive()); err != nil {
		p.t.Fatal(err)
	}
	return packet
}
