package double

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func pattern(first byte, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = first + byte(i)
	}
	return b
}

func keys(key, salt []byte) srtp.Keys {
	profile := map[int]srtp.Profile{16: srtp.AEADAES128GCM, 32: srtp.AEADAES256GCM}[len(key)]
	return must.GetOrPanic(srtp.NewKeys(profile, key, salt))
}

func parseHeader(pkt []byte) (h rtp.Header) {
	h.Parse(pkt)
	return h
}

// hop is an outer layer.
type hop struct {
	in, out *srtp.Context
	index   int64 // of the last packet sent
}

func newDistributor(in, out srtp.Keys) *hop {
	return &hop{in: must.GetOrPanic(srtp.New(in, srtp.Receiver)), out: must.GetOrPanic(srtp.New(out, srtp.Sender)), index: -1}
}

func (o *hop) seal(pkt []byte) []byte {
	h := parseHeader(pkt)
	if o.index < 0 {
		o.index = int64(h.SequenceNumber)
	}
	o.index = rtp.Extend(o.index, h.SequenceNumber)
	return must.GetOrPanic(o.out.SealRTP(must.GetOrPanic(o.out.Stream(h.SSRC, 0)), uint64(o.index), bytes.Clone(pkt[:h.HeaderLen]), pkt[h.HeaderLen:]))
}

func (o *hop) open(pkt []byte) []byte {
	out, _, err := o.in.OpenRTP(nil, pkt, parseHeader(pkt).HeaderLen)
	return must.GetOrPanic(out, err)
}

func (o *hop) relay(pkt []byte, sent Fields) []byte { return o.seal(rewrite(o.open(pkt), sent)) }

// rewrite changes header fields as a Media Distributor does.
func rewrite(pkt []byte, sent Fields) []byte {
	h := parseHeader(pkt)
	ciphertext, ohb, _ := ParseOHB(pkt[h.HeaderLen:])
	out := slices.Concat(pkt[:h.HeaderLen], ciphertext)
	out[1] = sent.PayloadType
	if sent.Marker {
		out[1] |= 0x80
	}
	binary.BigEndian.PutUint16(out[2:], sent.SequenceNumber)
	return ohb.Update(Fields{h.PayloadType, h.SequenceNumber, h.Marker}, sent).Append(out)
}

type endpoint struct {
	outer    *hop
	sender   *Sender
	receiver *Receiver
}

func newEndpoint(key, salt []byte) *endpoint {
	inner, outer, err := SplitKeys(key, salt)
	return &endpoint{newDistributor(must.GetOrPanic(outer, err), outer), must.GetOrPanic(NewSender(inner)), must.GetOrPanic(NewReceiver(inner))}
}

func (e *endpoint) protect(pkt []byte, roc uint32) []byte {
	return e.outer.seal(must.GetOrPanic(e.sender.Seal(nil, pkt, roc)))
}

func (e *endpoint) unprotect(pkt []byte, roc uint32) ([]byte, error) {
	return e.receiver.Open(nil, e.outer.open(pkt), roc)
}

func testEndpoint() *endpoint { return newEndpoint(pattern(0, 32), pattern(0xa0, 24)) }

func testPacket(seq uint16) []byte {
	return append(rtp.AppendHeader(nil, false, 96, seq, 1234, 0xcafebabe, false), "payload"...)
}

func TestOpenRejectsChanges(t *testing.T) {
	e := testEndpoint()
	sealed := must.GetOrPanic(e.sender.Seal(nil, testPacket(7), 5))
	for bit := range 8 * len(sealed) {
		changed := bytes.Clone(sealed)
		changed[bit/8] ^= 1 << (bit % 8)
		if bit == 8*(len(sealed)-1)+2 {
			continue // M in the OHB: it records the marker's true value
		}
		if _, err := e.receiver.Open(nil, changed, 5); err == nil {
			t.Errorf("bit %d of byte %d flipped, and the packet was accepted", bit%8, bit/8)
		}
	}
	if _, err := e.receiver.Open(nil, sealed, 4); !errors.Is(err, srtp.ErrAuth) {
		t.Errorf("wrong ROC: %v", err)
	}
	if got, err := e.receiver.Open(nil, sealed, 5); err != nil || !bytes.Equal(got, testPacket(7)) {
		t.Fatalf("Open = %x, %v", got, err)
	}
	if _, err := e.receiver.Open(nil, rewrite(sealed, Fields{96, 8, false}), 5); !errors.Is(err, srtp.ErrReplay) {
		t.Errorf("replay under a new outer sequence number: %v", err)
	}
	if _, err := e.sender.Seal(nil, testPacket(7), 5); !errors.Is(err, srtp.ErrIndexReused) {
		t.Errorf("second use of an index: %v", err)
	}
}

func TestOHBAcrossDistributors(t *testing.T) {
	sealed := must.GetOrPanic(testEndpoint().sender.Seal(nil, testPacket(7), 0))
	second := rewrite(rewrite(sealed, Fields{100, 500, true}), Fields{101, 600, true})
	if !bytes.HasSuffix(second, []byte{96, 0, 7, 0x07}) {
		t.Errorf("the second hop lost the original values: %x", second)
	}
	if restored := rewrite(second, Fields{96, 7, false}); !bytes.Equal(restored, sealed) {
		t.Errorf("restored fields remain in the OHB: %x", restored)
	}
}

func TestOHBConfigValues(t *testing.T) {
	for config := range 256 {
		want := config < 8 || config >= 12 && config < 16
		if _, _, ok := ParseOHB(append(make([]byte, 19), byte(config))); ok != want {
			t.Errorf("config %#02x: valid = %t", config, ok)
		}
	}
	if _, _, ok := ParseOHB(append(make([]byte, 18), 0x03)); ok {
		t.Error("accepted an OHB that overlaps the authentication tag")
	}
}

func TestInvalidKeys(t *testing.T) {
	for _, sizes := range [][2]int{{16, 24}, {48, 24}, {32, 12}} {
		if _, _, err := SplitKeys(make([]byte, sizes[0]), make([]byte, sizes[1])); err == nil {
			t.Errorf("SplitKeys accepted the sizes %v", sizes)
		}
	}
	if _, err := NewSender(must.GetOrPanic(srtp.NewKeys(srtp.AES128CMHMACSHA1_80, make([]byte, 16), make([]byte, 14)))); err == nil {
		t.Error("NewSender accepted AES-CM")
	}
}

func TestNoAllocation(t *testing.T) {
	e, pkt, roc := testEndpoint(), slices.Grow(testPacket(1), 64), uint32(0)
	if n := testing.AllocsPerRun(100, func() {
		roc++
		pkt = must.GetOrPanic(e.sender.Seal(pkt[:0], pkt, roc))
		pkt = must.GetOrPanic(e.receiver.Open(pkt[:0], pkt, roc))
	}); n != 0 {
		t.Errorf("%v allocations per packet", n)
	}
}

func FuzzOHB(f *testing.F) {
	f.Add(append(make([]byte, 16), 96, 1, 2, 0x0f))
	f.Fuzz(func(t *testing.T, payload []byte) {
		if ciphertext, ohb, ok := ParseOHB(payload); ok && !bytes.Equal(ohb.Append(bytes.Clone(ciphertext)), payload) {
			t.Fatalf("%x re-encodes differently", payload)
		}
	})
}

// FuzzPacket opens its input as a received packet, and then sends it through a Media Distributor.
func FuzzPacket(f *testing.F) {
	f.Add(testPacket(1), uint8(100), uint16(9), true, uint32(1))
	f.Fuzz(func(t *testing.T, pkt []byte, pt uint8, seq uint16, marker bool, roc uint32) {
		e := testEndpoint()
		if _, err := e.receiver.Open(nil, pkt, roc); err == nil {
			t.Fatalf("accepted %x", pkt)
		}
		sealed, err := e.sender.Seal(nil, pkt, roc)
		if err != nil {
			return
		}
		got, err := e.receiver.Open(nil, rewrite(sealed, Fields{pt & 0x7f, seq, marker}), roc)
		if err != nil || !bytes.Equal(got[1:12], pkt[1:12]) || !bytes.HasSuffix(got, pkt[parseHeader(pkt).HeaderLen:]) {
			t.Fatalf("%x came back as %x, %v", pkt, got, err)
		}
	})
}
