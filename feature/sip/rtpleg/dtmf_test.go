package rtpleg

import (
	"bytes"
	"strings"
	"testing"
)

// Each press counts once, whatever the sender does with timestamps and markers.
func TestNonconformingEventSenders(t *testing.T) {
	for _, tt := range []struct {
		name     string
		offsets  [6]uint32 // of the packets' timestamps; the last three have the end bit
		order    string
		perKey   uint32
		unmarked bool
	}{
		{name: "new timestamps on the repeated end", offsets: [6]uint32{4: 800, 960}, order: "012345", perKey: 1600},
		{name: "the same with loss", offsets: [6]uint32{4: 800, 960}, order: "125", perKey: 1600},
		{name: "the same reordered", offsets: [6]uint32{4: 800, 960}, order: "012543", perKey: 1600},
		{name: "a new timestamp on every packet", offsets: [6]uint32{0, 160, 320, 480, 640, 800}, order: "012345", perKey: 1600},
		{name: "one timestamp for all keys", order: "012345"},
		{name: "a first packet that arrives last", order: "123450", perKey: 1600},
		{name: "duplicated packets", order: "001122334455", perKey: 1600},
		{name: "no marker", order: "012345", perKey: 1600, unmarked: true},
		{name: "only end packets", order: "345", perKey: 1600},
		{name: "no end packets", order: "012", perKey: 1600},
	} {
		r := newRig(t)
		e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
		r.answer(e, p.makeOffer("a=rtcp-mux"))
		const keys = "1112100#"
		for n, key := range []byte(keys) {
			var packets [6][]byte
			for i, offset := range tt.offsets {
				packets[i] = p.makeEvent(key, uint32(n)*tt.perKey+offset, uint16(160*min(i+1, 4)), i == 0 && !tt.unmarked, i >= 3)
			}
			for _, i := range tt.order {
				p.sendBytes(e, packets[i-'0'])
				r.advance(1)
			}
			r.advance(2)
		}
		if got := e.takeDigits(); got != keys {
			t.Errorf("%s: digits = %q, want %q", tt.name, got, keys)
		}
	}
}

func TestSendDigit(t *testing.T) {
	r := newRig(t)
	e, p := r.newEndpoint(440, Config{}), r.newPhone("127.0.0.1")
	r.offer(e)
	if err := e.Accept([]byte(strings.Replace(p.makeOffer(), " 0 101", " 0", 1))); err != nil || e.HasTelephoneEvents() || e.SendDigit('1') {
		t.Fatalf("events are sent to a peer that has not agreed to them; error %v", err)
	}
	r.answer(e, strings.NewReplacer(" 0 101", " 0 96", ":101", ":96").Replace(p.makeOffer()))
	r.advance(1)
	audio := p.receiveRTP()
	if e.SendDigit('x') || !e.SendDigit('#') {
		t.Fatal("SendDigit accepts the wrong key")
	}
	r.advance(9)
	for i := range uint16(8) {
		want, got := []byte{11, 10, byte(160 * (i + 1) >> 8), byte(160 * (i + 1))}, p.receiveRTP()
		if i >= 5 {
			want = []byte{11, 0x8a, 0x03, 0xc0}
		}
		if got.PayloadType != 96 || got.Marker != (i == 0) || got.Timestamp != audio.Timestamp+160 ||
			got.SequenceNumber != audio.SequenceNumber+1+i || !bytes.Equal(got.Payload, want) {
			t.Errorf("packet %d: %+v with payload %x, want %x", i, got.Header, got.Payload, want)
		}
	}
	if next := p.receiveRTP(); next.PayloadType != 0 || next.Timestamp != audio.Timestamp+9*160 {
		t.Errorf("after the event: %+v", next.Header)
	}
}
