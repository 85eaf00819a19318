package bpf

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

func guarding(t *testing.T, rate, burst int) *Guard {
	t.Helper()
	g, err := NewGuard(GuardConfig{
		Ports: 8, Sessions: 8, Sources: 64, Rate: rate, Burst: burst,
		Allow: []netip.Prefix{netip.MustParsePrefix("198.19.1.0/24"), netip.MustParsePrefix("2001:db8:a::/48")},
		Deny:  []netip.Prefix{netip.MustParsePrefix("198.19.0.0/16"), netip.MustParsePrefix("2001:db8:a:d::/64")},
	})
	if errors.Is(err, os.ErrPermission) || errors.Is(err, ebpf.ErrNotSupported) {
		suite.RequireKernel(t, "eBPF", err)
	}
	if err != nil {
		t.Fatalf("%+v", err)
	}
	t.Cleanup(func() {
		for range 2 {
			if err := g.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	for _, f := range [][4]netip.AddrPort{flow4, flow6} {
		if err := g.Watch(f[1], false); err != nil {
			t.Fatal(err)
		}
	}
	return g
}

// meets feeds a frame to the guard and fails unless it passes or not, unchanged, and is counted so and not otherwise; no verdict: it is
// none of the guard's.
func meets(t *testing.T, g *Guard, frame []byte, verdict string) {
	t.Helper()
	before, err := g.Verdicts()
	if err != nil {
		t.Fatal(err)
	}
	o := ebpf.RunOptions{Data: frame, DataOut: make([]byte, 2048)}
	got, err := g.objects.GuardTcx.Run(&o)
	if err != nil {
		t.Fatal(err)
	}
	const drop, unspec = 2, 0xffffffff
	want := uint32(unspec)
	switch verdict {
	case "denied", "malformed", "stray", "flood":
		want = drop
	}
	if got != want || !bytes.Equal(frame, o.DataOut) {
		t.Errorf("the program says %d, want %d; bytes (-want +got):\n%s", int32(got), int32(want), cmp.Diff(frame, o.DataOut))
	}
	after, err := g.Verdicts()
	if err != nil {
		t.Fatal(err)
	}
	if verdict != "" {
		before[verdict]++
	}
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("counters (-want +got):\n%s", diff)
	}
	if t.Failed() {
		t.FailNow()
	}
}

// binding is a STUN message with so many bytes of attributes.
func binding(attributes int) []byte {
	b := binary.BigEndian.AppendUint16([]byte{0, 1}, uint16(attributes))
	b = append(binary.BigEndian.AppendUint32(b, 0x2112a442), "transaction!"...)
	return append(b, make([]byte, attributes)...)
}

func TestGuardPassesClassicSTUNWhereEnabled(t *testing.T) {
	guarding(t, 1, 1) // skips without eBPF
	g, err := NewGuard(GuardConfig{Ports: 2, Sessions: 1, Sources: 16, Rate: 1, Burst: 2, ClassicSTUN: true})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	media := netip.AddrPortFrom(flow4[1].Addr(), 8443)
	if err := errors.Join(g.Watch(flow4[1], false), g.Watch(media, true)); err != nil {
		t.Fatal(err)
	}
	const request, allocate = "\x00\x01\x00\x00a transaction ID", "\x00\x03\x00\x00a transaction ID"
	meets(t, g, datagram{flow4[0], flow4[1], []byte(request), 64, false}.frame(), "stranger")
	meets(t, g, datagram{flow4[0], flow4[1], []byte(allocate), 64, false}.frame(), "malformed")
	meets(t, g, datagram{flow4[0], media, []byte(request), 64, false}.frame(), "malformed")
}

func TestGuardVerdicts(t *testing.T) {
	g := guarding(t, 1, 1000)
	edit := func(b []byte, at int, with byte) []byte {
		b = bytes.Clone(b)
		b[at] = with
		return b
	}
	for i, f := range [][4]netip.AddrPort{flow4, flow6} {
		stranger := f[0]
		allowed := []netip.AddrPort{netip.MustParseAddrPort("198.19.1.7:9"), netip.MustParseAddrPort("[2001:db8:a::7]:9")}[i]
		denied := []netip.AddrPort{netip.MustParseAddrPort("198.19.2.7:9"), netip.MustParseAddrPort("[2001:db8:a:d::7]:9")}[i]
		for _, test := range []struct {
			name    string
			from    netip.AddrPort
			payload []byte
			verdict string
		}{
			{"request", stranger, binding(0), "stranger"},
			{"long request", stranger, binding(400), "stranger"},
			{"longest request", stranger, binding(1400), "stranger"},
			{"message that ends early", stranger, binding(8)[:24], "malformed"},
			{"message with something behind it", stranger, append(binding(8), 0, 0, 0, 0), "malformed"},
			{"length no multiple of four", stranger, append(edit(binding(0), 3, 2), 0, 0), "malformed"},
			{"no cookie", stranger, edit(binding(0), 4, 0), "malformed"},
			{"cookie but for its last byte", stranger, edit(binding(0), 7, 0), "malformed"},
			{"half a header", stranger, binding(0)[:19], "malformed"},
			{"one byte", stranger, []byte{0}, "malformed"},
			{"four bytes", stranger, []byte{0, 1, 0, 0}, "malformed"},
			{"DTLS", stranger, append([]byte{22, 254, 253}, make([]byte, 60)...), "malformed"},
			{"RTP", stranger, append([]byte{0x80, 111}, make([]byte, 60)...), "malformed"},
			{"ChannelData", stranger, channelData(content(100, 1)), "stray"},
			{"ChannelData of a network that is allowed", allowed, channelData(content(100, 1)), "stray"},
			{"request of a network that is allowed", allowed, binding(0), "allowed"},
			{"request of a network that is denied", denied, binding(0), "denied"},
			{"nonsense of a network that is denied", denied, []byte("nonsense"), "denied"},
		} {
			t.Run(test.name, func(t *testing.T) {
				meets(t, g, datagram{test.from, f[1], test.payload, 64, false}.frame(), test.verdict)
				// Not the guarded port: nothing of the guard's.
				meets(t, g, datagram{test.from, netip.AddrPortFrom(f[1].Addr(), 1), test.payload, 64, false}.frame(), "")
				// Whoever has an allocation sends what he likes, from wherever he is; not so from another port of his.
				if err := g.Admit(test.from, f[1]); err != nil {
					t.Fatal(err)
				}
				meets(t, g, datagram{test.from, f[1], test.payload, 64, false}.frame(), "known")
				meets(t, g, datagram{netip.AddrPortFrom(test.from.Addr(), 10), f[1], test.payload, 64, false}.frame(), test.verdict)
				for range 2 {
					if err := g.Forget(test.from, f[1]); err != nil {
						t.Fatal(err)
					}
				}
				meets(t, g, datagram{test.from, f[1], test.payload, 64, false}.frame(), test.verdict)
			})
		}
	}
	// What is no datagram to a port is for others to judge.
	frame := datagram{flow4[0], flow4[1], []byte("nonsense"), 64, false}.frame()
	for name, change := range map[string]func([]byte){
		"TCP":         func(b []byte) { b[14+9] = 6 },
		"ARP":         func(b []byte) { b[13] = 6 },
		"others'":     func(b []byte) { b[0] = 2 },
		"later piece": func(b []byte) { b[14+7] = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			b := bytes.Clone(frame)
			change(b)
			meets(t, g, b, "")
		})
	}
	meets(t, g, behind(datagram{flow6[0], flow6[1], []byte("nonsense"), 64, false}.frame(), header(44, 0, 8)), "")
}

// header is an extension header of IPv6 by its type, with what follows its length; its own type of the next one is still to be set.
func header(kind byte, rest ...byte) []byte {
	return append([]byte{kind, 0}, append(rest, make([]byte, 6-len(rest))...)...)
}

// behind puts extension headers between IPv6 and UDP.
func behind(frame []byte, headers ...[]byte) []byte {
	const fixed = 14 + 40
	out := bytes.Clone(frame[:fixed])
	next := 14 + 6 // where the type of the next header is said
	for _, h := range headers {
		out[next], next = h[0], len(out)
		out = append(out, h...)
	}
	out[next] = 17
	out = append(out, frame[fixed:]...)
	binary.BigEndian.PutUint16(out[14+4:], uint16(len(out)-fixed))
	return out
}

// A packet in a form that nobody needs is judged as any other: it goes to the same socket. That is so for networks that are denied, for
// floods, and for those who have an allocation.
func TestGuardOfOddPackets(t *testing.T) {
	const burst = 50
	const hop, routing, fragment, options = 0, 43, 44, 60
	same := func(b []byte) []byte { return b }
	longer := func(b []byte, from int) []byte { // by a byte that UDP knows nothing of
		b = append(b, 0)
		binary.BigEndian.PutUint16(b[from:], binary.BigEndian.Uint16(b[from:])+1)
		return b
	}
	many := make([][]byte, 8)
	for i := range many {
		many[i] = header(options)
	}
	for _, test := range []struct {
		name   string
		hops   byte
		change [2]func([]byte) []byte // for IPv4 and IPv6; nil: there is no such thing
	}{
		{"last hop", 1, [2]func([]byte) []byte{same, same}},
		{"no hop", 0, [2]func([]byte) []byte{same, same}},
		{"to everybody on the link", 64, [2]func([]byte) []byte{
			func(b []byte) []byte { return append(bytes.Repeat([]byte{255}, 6), b[6:]...) },
			func(b []byte) []byte { return append([]byte{0x33, 0x33, 0, 0, 0, 1}, b[6:]...) },
		}},
		{"byte behind UDP", 64, [2]func([]byte) []byte{
			func(b []byte) []byte { return longer(b, 14+2) }, func(b []byte) []byte { return longer(b, 14+4) },
		}},
		{"options", 64, [2]func([]byte) []byte{
			func(b []byte) []byte {
				out := append(bytes.Clone(b[:34]), 1, 1, 1, 0)
				out[14] = 0x46
				out = append(out, b[34:]...)
				binary.BigEndian.PutUint16(out[14+2:], uint16(len(out)-14))
				return out
			},
			func(b []byte) []byte { return behind(b, header(hop), header(routing), header(options)) },
		}},
		{"first piece", 64, [2]func([]byte) []byte{
			func(b []byte) []byte { b[14+6] = 0x20; return b },
			func(b []byte) []byte { return behind(b, header(options), header(fragment, 0, 1)) },
		}},
		{"piece of one", 64, [2]func([]byte) []byte{nil, func(b []byte) []byte { return behind(b, header(fragment)) }}},
		{"as many headers as may be", 64, [2]func([]byte) []byte{nil, func(b []byte) []byte { return behind(b, many...) }}},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := guarding(t, 1, burst)
			for i, f := range [][4]netip.AddrPort{flow4, flow6} {
				if test.change[i] == nil {
					continue
				}
				send := func(from netip.AddrPort, payload []byte, verdict string) {
					t.Helper()
					meets(t, g, test.change[i](datagram{from, f[1], payload, test.hops, false}.frame()), verdict)
				}
				denied := []netip.AddrPort{netip.MustParseAddrPort("198.19.2.7:9"), netip.MustParseAddrPort("[2001:db8:a:d::7]:9")}[i]
				send(denied, binding(20), "denied")
				send(denied, []byte("nonsense"), "denied")
				send(f[0], []byte("nonsense"), "malformed")
				send(f[0], nil, "malformed")
				send(f[0], channelData(content(100, 1)), "stray")
				for range burst {
					send(f[0], binding(20), "stranger")
				}
				before, err := g.Verdicts()
				if err != nil {
					t.Fatal(err)
				}
				frame := test.change[i](datagram{f[0], f[1], binding(20), test.hops, false}.frame())
				if _, err := g.objects.GuardTcx.Run(&ebpf.RunOptions{Data: frame, Repeat: 100}); err != nil {
					t.Fatal(err)
				}
				if after, err := g.Verdicts(); err != nil || after["flood"]-before["flood"] < 90 {
					t.Errorf("%v, then %v: %v", before, after, err)
				}
				for _, who := range []netip.AddrPort{f[0], denied} {
					if err := g.Admit(who, f[1]); err != nil {
						t.Fatal(err)
					}
					send(who, channelData(content(100, 1)), "known")
				}
			}
		})
	}
	g := guarding(t, 1, burst)
	meets(t, g, behind(datagram{flow6[0], flow6[1], binding(20), 64, false}.frame(), append(many, many[0])...), "malformed")
}

// A network of IPv6 is none of IPv4, though the kernel's list has both in one.
func TestGuardOfAllIPv6(t *testing.T) {
	g, err := NewGuard(GuardConfig{Ports: 2, Sessions: 1, Sources: 16, Rate: 1, Burst: 10, Deny: []netip.Prefix{netip.MustParsePrefix("::/0")}})
	if errors.Is(err, os.ErrPermission) || errors.Is(err, ebpf.ErrNotSupported) {
		suite.RequireKernel(t, "eBPF", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	for f, verdict := range map[[4]netip.AddrPort]string{flow4: "stranger", flow6: "denied"} {
		if err := g.Watch(f[1], false); err != nil {
			t.Fatal(err)
		}
		meets(t, g, datagram{f[0], f[1], binding(20), 64, false}.frame(), verdict)
	}
}

// A stranger gets as much as is in his bucket and no more, whatever port he sends from; others do not pay for him, and neither do
// those who have an allocation.
func TestGuardFloods(t *testing.T) {
	const burst = 50
	g := guarding(t, 1, burst) // none comes back within this test, or one in ten seconds of a halting machine
	for i, f := range [][4]netip.AddrPort{flow4, flow6} {
		send := func(from netip.AddrPort, verdict string) {
			t.Helper()
			meets(t, g, datagram{from, f[1], binding(20), 64, false}.frame(), verdict)
		}
		for n := range burst {
			send(netip.AddrPortFrom(f[0].Addr(), uint16(1000+n)), "stranger")
		}
		before, err := g.Verdicts()
		if err != nil {
			t.Fatal(err)
		}
		const flood = 1000
		frame := datagram{f[0], f[1], binding(20), 64, false}.frame()
		if _, err := g.objects.GuardTcx.Run(&ebpf.RunOptions{Data: frame, Repeat: flood}); err != nil {
			t.Fatal(err)
		}
		after, err := g.Verdicts()
		if err != nil || after["flood"]-before["flood"] < flood-10 {
			t.Errorf("%v, then %v: %v", before, after, err)
		}
		neighbour := []string{"198.18.1.3:1", "[2001:db8:1:1::2]:1"}[i]
		send(netip.MustParseAddrPort(neighbour), "stranger")
		if i == 1 { // of the same network of 64 bits
			before := after["flood"]
			_, err := g.objects.GuardTcx.Run(&ebpf.RunOptions{Data: datagram{netip.MustParseAddrPort("[2001:db8:1::ffff]:1"), f[1], binding(20), 64, false}.frame(), Repeat: 100})
			if after, err2 := g.Verdicts(); err != nil || err2 != nil || after["flood"]-before < 90 {
				t.Errorf("a neighbour has a bucket of his own: %v %v %v", after, err, err2)
			}
		}
		if err := g.Admit(f[0], f[1]); err != nil {
			t.Fatal(err)
		}
		for range 2 * burst {
			send(f[0], "known")
		}
	}
}

// joined is what the kernel says of datagrams that a driver has joined: struct __sk_buff, of which only this may be given.
type joined struct {
	_       [164]byte
	Packets uint32
	_       [8]byte
	Each    uint32 // bytes
	_       [12]byte
}

// Datagrams that come joined are judged by the length of one, and cost as many as they are.
func TestGuardJoined(t *testing.T) {
	const burst, run = 50, 10
	g := guarding(t, 1, burst)
	for _, f := range [][4]netip.AddrPort{flow4, flow6} {
		send := func(payload []byte, want map[string]uint64) {
			t.Helper()
			before, err := g.Verdicts()
			if err != nil {
				t.Fatal(err)
			}
			frame := datagram{f[0], f[1], bytes.Repeat(payload, run), 64, false}.frame()
			if _, err := g.objects.GuardTcx.Run(&ebpf.RunOptions{Data: frame, Context: joined{Packets: run, Each: uint32(len(payload))}}); err != nil {
				t.Fatal(err)
			}
			for verdict, n := range want {
				before[verdict] += n
			}
			after, err := g.Verdicts()
			if diff := cmp.Diff(before, after); err != nil || diff != "" {
				t.Errorf("%v, counters (-want +got):\n%s", err, diff)
			}
		}
		for range burst / run {
			send(binding(20), map[string]uint64{"stranger": run})
		}
		send([]byte("nonsense"), map[string]uint64{"malformed": run})
		send(binding(20), map[string]uint64{"flood": run})
	}
}

// The port of media is one for those who are in a meeting, too, whichever address of this machine they send to; and whoever is to be in
// one may come from a network that gets nothing of the relay, and in a crowd.
func TestGuardOfMedia(t *testing.T) {
	const burst = 50
	g := guarding(t, 1, burst)
	for i, f := range [][4]netip.AddrPort{flow4, flow6} {
		client, media := f[0], netip.AddrPortFrom(f[1].Addr(), 8443)
		denied := []netip.AddrPort{netip.MustParseAddrPort("198.19.2.7:9"), netip.MustParseAddrPort("[2001:db8:a:d::7]:9")}[i]
		if err := g.Watch(media, true); err != nil {
			t.Fatal(err)
		}
		send := func(from netip.AddrPort, payload []byte, verdict string) {
			t.Helper()
			meets(t, g, datagram{from, media, payload, 64, false}.frame(), verdict)
		}
		rtp := append([]byte{0x80, 111}, make([]byte, 60)...)
		allocate := binding(0)
		allocate[1] = 3
		send(client, rtp, "malformed")
		send(denied, allocate, "denied")
		for range mediaShare * (burst - 1) {
			send(denied, binding(20), "stranger")
		}
		if err := g.Admit(client, netip.AddrPortFrom(netip.Addr{}, media.Port())); err != nil {
			t.Fatal(err)
		}
		for range 2 * mediaShare * burst {
			send(client, rtp, "known")
		}
		meets(t, g, datagram{client, f[1], rtp, 64, false}.frame(), "malformed") // no allocation
		if err := g.Forget(client, netip.AddrPortFrom(netip.Addr{}, media.Port())); err != nil {
			t.Fatal(err)
		}
		send(client, rtp, "malformed")
		if err := g.Admit(client, media); err != nil { // an allocation there
			t.Fatal(err)
		}
		send(client, channelData(content(100, 1)), "known")
		if err := g.Unwatch(media); err != nil {
			t.Fatal(err)
		}
		send(denied, rtp, "")
	}
}

// BenchmarkGuard is what a dropped packet costs.
func BenchmarkGuard(b *testing.B) {
	g, err := NewGuard(GuardConfig{Ports: 1, Sessions: 1, Sources: 16, Rate: 1, Burst: 1})
	suite.RequireKernel(b, "eBPF", err)
	defer g.Close()
	if err := g.Watch(flow4[1], false); err != nil {
		b.Fatal(err)
	}
	for name, payload := range map[string][]byte{"flood": binding(20), "stray": channelData(content(100, 1)), "malformed": []byte("nonsense")} {
		b.Run(name, func(b *testing.B) {
			frame := datagram{flow4[0], flow4[1], payload, 64, false}.frame()
			_, each, err := g.objects.GuardTcx.Benchmark(frame, b.N, nil)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64(each.Nanoseconds()), "ns/packet")
		})
	}
}
