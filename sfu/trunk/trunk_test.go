package trunk

import (
	"bytes"
	"crypto/rand"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// capture is an Output that keeps the datagrams.
type capture struct {
	buf  [MaxDatagram]byte
	sent [][]byte
}

func (c *capture) Reserve(n int) []byte     { return c.buf[:n] }
func (c *capture) Commit(n int, _ udp.Path) { c.sent = append(c.sent, slices.Clone(c.buf[:n])) }

func newSecret() (s [SecretSize]byte) {
	_, _ = rand.Read(s[:])
	return s
}

// connect returns a route from shard 1 of one node, and shard 2 of another, to which it leads.
func connect(secret [SecretSize]byte) (*Route, *capture, *Port) {
	out := &capture{}
	to := NewPort(2, &capture{})
	to.AddKey(NewKey(secret, false))
	return &Route{Session: NewPort(1, out).AddKey(NewKey(secret, true)), Shard: 2}, out, to
}

func open(p *Port, b []byte) []byte {
	message, _ := p.Open(&udp.Datagram{Data: slices.Clone(b)})
	return message
}

func TestMessagesOfEverySize(t *testing.T) {
	route, out, to := connect(newSecret())
	body := make([]byte, MaxMessage)
	_, _ = rand.Read(body)
	for size := range MaxMessage - 3 {
		out.sent = nil
		route.Send([]byte("head"), body[:size])
		var got []byte
		for _, b := range out.sent {
			if size > 16 && bytes.Contains(b, body[:16]) {
				t.Fatal("the datagram contains the plaintext")
			}
			got = open(to, b)
		}
		if !bytes.Equal(got, append([]byte("head"), body[:size]...)) {
			t.Fatalf("a body of %d bytes arrived as %d bytes in %d datagrams", size, len(got), len(out.sent))
		}
	}
	out.sent = nil
	if route.Send([]byte("head"), body); len(out.sent) != 0 {
		t.Error("an oversized message was sent")
	}
}

func TestPartsOfDifferentMessagesAreNotJoined(t *testing.T) {
	route, out, to := connect(newSecret())
	route.Send(nil, make([]byte, 2000))
	route.Send(nil, make([]byte, 2000))
	if open(to, out.sent[0]) != nil || open(to, out.sent[3]) != nil {
		t.Error("a message was delivered although two parts were lost")
	}
}

func TestForgedDatagramsAreRejected(t *testing.T) {
	secret := newSecret()
	route, out, to := connect(secret)
	route.Send([]byte("message"), nil)
	good := out.sent[0]
	for i := range good {
		bad := slices.Clone(good)
		if bad[i] ^= 1; open(to, bad) != nil {
			t.Errorf("accepted with byte %d changed", i)
		}
	}
	reflector := NewPort(2, &capture{})
	if reflector.AddKey(NewKey(secret, true)); open(reflector, good) != nil {
		t.Error("the sending node accepted its own datagram")
	}
	if to.Stats.Rejected != uint64(len(good)) || string(open(to, good)) != "message" {
		t.Errorf("after the forgeries: %+v", to.Stats)
	}
	if to.AddKey(NewKey(secret, false)) != nil {
		t.Error("a key was added twice, which would reset its counters")
	}
	route.Send([]byte("message"), nil)
	if to.RemoveKey(NewKey(secret, false).ID()); open(to, out.sent[1]) != nil {
		t.Error("accepted with a removed key")
	}
}

func TestReplayWindow(t *testing.T) {
	route, out, to := connect(newSecret())
	for range 10000 {
		route.Send([]byte("m"), nil)
	}
	for _, step := range []struct {
		index int
		want  bool
	}{{5, true}, {5, false}, {2, true}, {4000, true}, {3, true}, {2, false}, {9999, true}, {4001, false}, {8096, true}, {8096, false}, {9999, false}} {
		if got := open(to, out.sent[step.index]) != nil; got != step.want {
			t.Errorf("datagram %d accepted: %v", step.index, got)
		}
	}
}

func TestNoncesAreUniqueAcrossShards(t *testing.T) {
	key, out := NewKey(newSecret(), true), &capture{}
	for from := range uint16(3) {
		s := NewPort(from, out).AddKey(key)
		for i := range uint16(30) {
			(&Route{Session: s, Shard: i % 3}).Send(nil, make([]byte, 100*i%MaxMessage))
		}
	}
	seen := make(map[string]bool)
	for _, b := range out.sent {
		seen[string(b[nonceStart:headerSize])] = true
	}
	if len(seen) != len(out.sent) || len(seen) < 90 {
		t.Errorf("%d nonces in %d datagrams", len(seen), len(out.sent))
	}
}

func FuzzOpen(f *testing.F) {
	var secret [SecretSize]byte
	route, out, _ := connect(secret)
	route.Send([]byte("message"), nil)
	f.Add(out.sent[0])
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, _, to := connect(secret); open(to, b) != nil && !bytes.Equal(b, out.sent[0]) {
			t.Error("a forged datagram was accepted")
		}
	})
}
