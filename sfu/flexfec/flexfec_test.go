package flexfec_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	pionfec "github.com/pion/interceptor/pkg/flexfec"
	pionrtp "github.com/pion/rtp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/flexfec"
	"github.com/sotto-edge/sotto/sfu/flexfec/flexfectest"
)

// header has one extension of so many bytes.
func header(seq uint16, extension int) []byte {
	w := rtp.BeginExtensions(rtp.AppendHeader(nil, seq%3 == 0, 96+uint8(seq%2), seq, 3000*uint32(seq), 0x11223344, true))
	w.Add(1, bytes.Repeat([]byte{byte(seq)}, extension))
	return w.End()
}

// fill adds n packets of all sizes, whose numbers go round, and returns them and their parity.
func fill(t *testing.T, g *flexfec.Group, n int) (media, parity [][]byte) {
	t.Helper()
	noise := rand.NewChaCha8([32]byte{byte(n)})
	for i := range n {
		h, payload := header(65530+uint16(i), 1+i), make([]byte, 1+noise.Uint64()%1300)
		_, _ = noise.Read(payload) // never fails
		if !g.Add(h, payload) {
			t.Fatalf("packet %d of %d is refused", i, n)
		}
		media = append(media, slices.Concat(h, payload))
	}
	return media, drain(g)
}

func drain(g *flexfec.Group) (parity [][]byte) {
	for p := range g.Drain {
		parity = append(parity, slices.Clone(p))
	}
	return parity
}

// C4: of a group of any size any two packets may be lost, parity among them.
func TestAnyTwoAreRestored(t *testing.T) {
	var g flexfec.Group
	for n, want := range []int{0, 2, 3, 3, 4, 4, 4, 5, 5, 5, 5, 6, 6, 6, 6, 6} {
		media, parity := fill(t, &g, n)
		if len(parity) != want {
			t.Errorf("%d packets have %d of parity, want %d", n, len(parity), want)
		}
		for a := range n {
			for b := a; b < n+len(parity); b++ {
				var r flexfectest.Receiver
				var got [][]byte
				for i, p := range slices.Concat(media, parity) {
					switch {
					case i == a || i == b:
					case i < n:
						r.Media(p)
						got = append(got, p)
					default:
						got = append(got, r.Parity(p)...)
					}
				}
				slices.SortFunc(got, bytes.Compare)
				if !slices.EqualFunc(got, slices.SortedFunc(slices.Values(media), bytes.Compare), bytes.Equal) {
					t.Fatalf("%d and %d of %d packets are not restored", a, b, n)
				}
			}
		}
	}
}

// The sum of two packets is the one that pion makes of them.
func TestAsPionWritesIt(t *testing.T) {
	media, parity := fill(t, new(flexfec.Group), 2)
	packets := make([]pionrtp.Packet, len(media))
	for i, b := range media {
		if err := packets[i].Unmarshal(b); err != nil {
			t.Fatal(err)
		}
	}
	if want := pionfec.NewFlexEncoder03(49, 1).EncodeFec(packets, 1)[0].Payload; !bytes.Equal(parity[0], want) {
		t.Errorf("got  %x\nwant %x", parity[0], want)
	}
}

func TestWhatBelongsToAGroup(t *testing.T) {
	longest := flexfec.MaxPacket - len(header(0, 1))
	for _, c := range []struct {
		name    string
		header  []byte
		payload int
		want    bool
	}{
		{"the last number", header(114, 1), 1, true},
		{"one behind it", header(115, 1), 1, false},
		{"one before the first", header(99, 1), 1, false},
		{"the other form of extensions", header(101, 17), 1, false},
		{"the longest", header(101, 1), longest, true},
		{"longer", header(101, 1), longest + 1, false},
		{"half a header", header(101, 1)[:14], 1, false},
	} {
		var g flexfec.Group
		g.Add(header(100, 1), nil)
		before := g
		if got := g.Add(c.header, make([]byte, c.payload)); got != c.want || (g != before) != c.want {
			t.Errorf("%s: taken %v, changed %v", c.name, got, g != before)
		}
	}
}

func TestDrainLeavesNothing(t *testing.T) {
	var g flexfec.Group
	g.Add(header(1, 1), []byte("of the group before"))
	for range g.Drain {
		break
	}
	_, got := fill(t, &g, 3)
	if _, want := fill(t, new(flexfec.Group), 3); !slices.EqualFunc(got, want, bytes.Equal) {
		t.Error("parity that was not taken is in that of the next group")
	}
}

// Whatever is taken can be restored.
func FuzzGroup(f *testing.F) {
	f.Add(header(101, 3), []byte("payload"))
	f.Fuzz(func(t *testing.T, h, payload []byte) {
		var g flexfec.Group
		if !g.Add(h, payload) {
			return
		}
		if got := new(flexfectest.Receiver).Parity(drain(&g)[0]); len(got) != 1 || !bytes.Equal(got[0], slices.Concat(h, payload)) {
			t.Errorf("restored %x", got)
		}
	})
}

func BenchmarkGroup(b *testing.B) {
	var g flexfec.Group
	h, payload := header(0, 12), make([]byte, 1100)
	b.ReportAllocs()
	for b.Loop() {
		if h[3]++; !g.Add(h, payload) || g.Full() {
			for range g.Drain {
			}
		}
	}
}
