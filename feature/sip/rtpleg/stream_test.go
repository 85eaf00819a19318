package rtpleg

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Without latching, a peer that sends from another port gets media at the one in its SDP.
func TestAsymmetricPeer(t *testing.T) {
	r := newRig(t)
	e, listening, sending := r.newEndpoint(440, Config{NoLatching: true}), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1")
	r.answer(e, listening.makeOffer("a=rtcp-mux"))
	if r.talk(sending, e, 20); e.measure(600) < 0.8 || e.Stats().Remote != listening.addr {
		t.Fatalf("amplitude %.2f, %+v", e.measure(600), e.Stats())
	}
	for range 20 {
		listening.receive()
	}
}

// A stray packet neither takes a silent caller's audio nor locks the caller out.
func TestStrayPacketMovesNothing(t *testing.T) {
	r := newRig(t)
	e, translated, stray := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1")
	r.answer(e, r.newPhone("127.0.0.1").makeOffer("a=rtcp-mux"))
	stray.header.SSRC = 8
	for range 2 * relatchPackets {
		if r.talk(translated, e, 20); e.measure(600) < 0.8 {
			t.Fatal("the caller is not heard")
		}
		r.advance(60)
		if r.talk(stray, e, 1); e.Stats().Remote != translated.addr {
			t.Fatal("the destination has moved")
		}
	}
}

// Audio goes on after the sequence number steps back.
func TestSequenceStepsBack(t *testing.T) {
	for _, c := range []struct{ sequence, frames, maxQuiet int }{{40, 0, 0}, {1, 0, 0}, {63, 0, 0}, {40, 40, 2}} {
		r := newRig(t)
		e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
		r.answer(e, p.makeOffer("a=rtcp-mux"))
		r.talk(p, e, 100)
		p.header.SequenceNumber -= uint16(c.sequence)
		p.header.Timestamp -= uint32(160 * c.frames)
		quiet := 0
		for range 50 {
			if r.talk(p, e, 1); audiotest.MeasureTone(e.heard[len(e.heard)-160:], 600, codec.Narrowband) < 0.8 {
				quiet++
			}
		}
		if quiet > c.maxQuiet || e.Stats().PacketsLost != 0 {
			t.Errorf("%+v: %d quiet frames, %d packets lost", c, quiet, e.Stats().PacketsLost)
		}
	}
}

func TestDelayedCopiesAreNoStepBack(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	r.answer(e, p.makeOffer("a=rtcp-mux"))
	var sent [][]byte
	for i := range 60 {
		sent = append(sent, p.makeAudio())
		p.sendBytes(e, sent[i])
		p.sendBytes(e, sent[max(0, i-20)])
		r.advance(1)
	}
	if got := e.Stats().PacketsReceived; got != 60 {
		t.Errorf("%d of 60 packets count as new", got)
	}
}

// Packets respect a=maxptime.
func TestTenMillisecondPackets(t *testing.T) {
	for c, payloadType := range map[codec.Codec]string{codec.PCMU: "0", codec.G722: "9", codec.Opus: "111"} {
		r := newRig(t)
		e, p := r.newEndpoint(400, Config{}), r.newPhone("127.0.0.1")
		offer := p.makeOffer("a=maxptime:10", "a=rtpmap:111 opus/48000/2")
		r.answer(e, strings.Replace(offer, "AVP 0", "AVP "+payloadType, 1))
		r.advance(10)
		decoder, n := must.Get(codec.NewDecoder(c, c.SampleRate()))(t), c.SampleRate()/100
		heard, first := make([]int16, 20*n), p.receiveRTP()
		for i := 1; i < 20; i++ {
			packet := p.receiveRTP()
			must.Succeed(t, decoder.Decode(heard[i*n:][:n], packet.Payload))
			if packet.Marker || int(packet.SequenceNumber-first.SequenceNumber) != i || int(packet.Timestamp-first.Timestamp) != i*c.ClockRate()/100 {
				t.Fatalf("%s: packet %d is %+v after %+v", c, i, packet.Header, first.Header)
			}
		}
		if amplitude := audiotest.MeasureTone(heard[10*n:], 400, c.SampleRate()); amplitude < 0.8 {
			t.Errorf("%s: amplitude %.2f", c, amplitude)
		}
	}
}
