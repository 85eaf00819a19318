package forward_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu/flexfec/flexfectest"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var vp8WithFEC = forward.CodecMap{Codec: rtp.VP8, PayloadType: 96, RTX: 97, FEC: 49}

// answersAfter has the client answer the next sender report of its leg 1 so that the round trip is trip, and report a loss with it. The
// publisher's stream is s; run lets time pass.
func (c *client) answersAfter(trip time.Duration, fraction uint8, s *source, run func(time.Duration)) {
	c.r.t.Helper()
	s.c.report(&pionrtcp.SenderReport{SSRC: s.ssrc, NTPTime: 1 << 40, RTPTime: s.ts})
	reports[*pionrtcp.SenderReport](c)
	for range 400 {
		run(5 * ms)
		for _, sr := range reports[*pionrtcp.SenderReport](c) {
			if sr.SSRC == 1001 {
				run(trip)
				c.report(&pionrtcp.ReceiverReport{SSRC: 9, Reports: []pionrtcp.ReceptionReport{
					{SSRC: 1001, FractionLost: fraction, LastSenderReport: uint32(sr.NTPTime >> 16)},
				}})
				return
			}
		}
	}
	c.r.t.Fatal("no sender report")
}

// farCall is a picture of 1 Mbit/s, or of these rates, to a receiver that has told its round trip and its loss.
func farCall(t *testing.T, m forward.CodecMap, link int64, trip time.Duration, fraction uint8, rates ...int) *call {
	if rates == nil {
		rates = []int{1000e3}
	}
	k := newCall(t, link, rates...)
	k.leg.SetCodecs([]forward.CodecMap{m})
	k.p.delay, k.p.back = trip/2, trip/2
	k.run(10*sec, nil)
	k.c.answersAfter(trip, fraction, k.m.s[len(rates)-1], func(d time.Duration) { k.run(d, nil) })
	k.run(sec, nil)
	return k
}

// sentIn lets d pass, and returns what left for the receiver meanwhile.
func (k *call) sentIn(d time.Duration) []packet {
	from := len(k.c.got)
	k.run(d, nil)
	return k.c.got[from:]
}

// restore is a receiver that loses some packets of leg 1 and of its parity. It returns how many of the picture these were, and for
// each that it has restored how much later.
func restore(t *testing.T, sent []packet, loses func(packet) bool) (lost int, after []time.Duration) {
	t.Helper()
	var r flexfectest.Receiver
	missing := map[uint16]packet{}
	for _, p := range sent {
		switch gone := loses(p); {
		case p.SSRC == 1001 && gone:
			missing[p.SequenceNumber] = p
		case p.SSRC == 1001:
			r.Media(p.raw)
		case p.SSRC == 3001 && p.PayloadType == vp8WithFEC.FEC && !gone:
			for _, b := range r.Parity(p.payload) {
				was, ok := missing[be16(b[2:])]
				if !ok {
					continue // it left before these
				}
				if !bytes.Equal(b, was.raw) {
					t.Fatalf("restored %x, sent %x", b, was.raw)
				}
				after = append(after, p.at.Sub(was.at))
			}
		}
	}
	return len(missing), after
}

// C4: on a long link nearly all that is lost is restored, long before it could have been sent again.
func TestParityRestores(t *testing.T) {
	k := farCall(t, vp8WithFEC, 20e6, 300*ms, 13)
	sent, chance := k.sentIn(20*sec), rand.New(rand.NewPCG(1, 2))
	lost, after := restore(t, sent, func(packet) bool { return chance.IntN(20) == 0 })
	if lost < 80 || len(after) < lost*95/100 || time.Duration(slices.Max(after)) > 60*ms {
		t.Errorf("%d of %d restored, after %v ns", len(after), lost, after)
	}
	if media, parity, again := len(of(sent, 1001)), len(of(sent, 3001)), len(of(sent, 2001)); 3*parity > 2*media || again > 0 {
		t.Errorf("%d packets of parity and %d copies for %d", parity, again, media)
	}
	whole(t, of(sent, 3001))
	k.run(10*sec, nil)
	if n := len(of(k.sentIn(sec), 3001)); n > 0 {
		t.Errorf("%d packets of parity half a minute after the last loss", n)
	}
}

func TestParityOnlyWhereItHelps(t *testing.T) {
	for name, k := range map[string]*call{
		"not negotiated": farCall(t, vp8, 20e6, 300*ms, 13),
		"a short link":   farCall(t, vp8WithFEC, 20e6, 40*ms, 13),
		"little loss":    farCall(t, vp8WithFEC, 20e6, 300*ms, 1),
	} {
		if n := len(of(k.c.got, 3001)); n > 0 {
			t.Errorf("%s: %d packets of parity", name, n)
		}
	}
}

// Parity costs no layer and fills no queue, however little room the link has beyond the picture.
func TestParityTakesWhatIsLeft(t *testing.T) {
	suite.SkipIfShort(t)
	for _, link := range []int64{1400e3, 1500e3, 1700e3, 2000e3, 2500e3} {
		without, with := farCall(t, vp8, link, 200*ms, 0, 150e3, 400e3, 1000e3), farCall(t, vp8WithFEC, link, 200*ms, 13, 150e3, 400e3, 1000e3)
		with.p.longest = 0
		want, sent := len(of(without.sentIn(20*sec), 1001)), with.sentIn(20*sec)
		t.Logf("%d bit/s: %d packets of %d, %d of parity, longest wait %d ms", link, len(of(sent, 1001)), want, len(of(sent, 3001)), with.p.longest/ms)
		if len(of(sent, 1001)) < want*99/100 || with.p.longest > 100*ms || link >= 2000e3 && len(of(sent, 3001)) < want/10 {
			t.Fail()
		}
	}
}

// The last picture before a pause has its parity, too, and so have packets whose extensions are of the other form.
func TestParityBeforeAPause(t *testing.T) {
	k := farCall(t, vp8WithFEC, 20e6, 300*ms, 13)
	k.rig.run(70 * ms)
	k.c.take()
	s := k.m.s[0]
	s.c.deliver(s.packet(delta("a"), false), s.packet([]byte{0, 'b'}, false, element{8, make([]byte, 20)}), s.packet([]byte{0, 'c'}, true))
	k.rig.run(70 * ms)
	if lost, after := restore(t, k.c.take(), func(p packet) bool { return p.SSRC == 1001 }); lost != 3 || len(after) != 3 {
		t.Errorf("%d of %d restored", len(after), lost)
	}
}

// The node that takes over goes on behind all numbers that the one before may have used.
func TestParityAfterHandOver(t *testing.T) {
	k := farCall(t, vp8WithFEC, 20e6, 300*ms, 13)
	before := of(k.c.got, 3001)
	state, track := k.leg.State(k.now), k.leg.Track()
	var read forward.LegState
	w := plain.NewWriter(nil)
	state.Code(w)
	read.Code(plain.NewReader(w.Bytes()))
	k.leg.Close(k.now)
	k.c.peer.RestoreLeg(read, track, 100, k.now)
	k.c.loses(1, 13)
	if after, want := of(k.sentIn(sec), 3001), before[len(before)-1].index+101; len(after) == 0 || after[0].index != want {
		t.Errorf("%d packets of parity, want the first to be %d", len(after), want)
	}
}

func TestParityAllocatesNothing(t *testing.T) {
	k := farCall(t, vp8WithFEC, 20e6, 300*ms, 13)
	s, before := k.m.s[0], k.router.Counters.Parity
	var batches [2][]udp.Datagram // one to warm up with
	for i := range 60 {
		var ext []element
		if i%20 == 0 {
			ext = []element{{8, make([]byte, 20)}}
		}
		batches[i/30] = append(batches[i/30], udp.Datagram{Data: s.next(delta(""), ext...), Path: udp.Path{Remote: s.c.Addr, Local: serverAddr.Addr()}})
	}
	k.null = true
	next := batches[:]
	got := testing.AllocsPerRun(1, func() {
		k.mux.Receive(next[0], k.now)
		k.router.Flush(k.now)
		k.now, next = k.now.Add(60*ms), next[1:]
		k.router.Tick(k.now)
	})
	if n := k.router.Counters.Parity - before; got != 0 || n < 24 {
		t.Errorf("%v allocations with %d packets of parity", got, n)
	}
}
