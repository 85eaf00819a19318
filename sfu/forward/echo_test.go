package forward_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// loses has the client report a loss of its leg n.
func (c *client) loses(n uint32, fraction uint8) {
	c.report(&pionrtcp.ReceiverReport{SSRC: 9, Reports: []pionrtcp.ReceptionReport{{SSRC: 1000 + n, FractionLost: fraction}}})
}

// A repair goes a second time, a little later, to who loses much; to others, or when that is long ago, it does not.
func TestRepairGoesTwiceOnALossyLink(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, unreporting)
	tv, sv := a.video("1", cameraSSRC, cameraRTX)
	c.slot(1, rtp.KindVideo, vp8).Bind(tv, r.now)
	repaired := func(what string, want ...int64) {
		t.Helper()
		a.deliver(sv.packet(key(what), false))
		r.run(5 * ms) // it waits for the end of its picture
		lost := c.take()[0]
		began := r.now
		c.report(nack(1001, lost.SequenceNumber))
		r.run(40 * ms)
		var got []int64
		seen := make(map[uint64]bool)
		for _, p := range of(c.take(), 2001) {
			if be16(p.payload) != lost.SequenceNumber || string(p.payload[4:]) != what || seen[p.index] {
				t.Errorf("%s: %+v", what, p)
			}
			seen[p.index] = true
			got = append(got, int64(p.at.Sub(began)/ms))
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: sent after ms %s", what, d)
		}
	}
	repaired("no loss", 0)
	c.loses(1, 2)
	repaired("little loss", 0)
	c.loses(1, 13)
	repaired("5 % loss", 0, 10)
	c.loses(1, 0)
	repaired("a moment later", 0, 10)
	r.run(31 * sec)
	repaired("long after", 0)
	if n := r.router.Counters; n.Retransmitted != 5 || n.Echoed != 2 {
		t.Errorf("counters %+v", n)
	}
}

// The end of a picture, whose loss shows only with the next one, goes a second time to who loses much before anybody asks.
func TestEndOfPictureGoesTwiceOnALossyLink(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, unreporting)
	tv, sv := a.video("1", cameraSSRC, cameraRTX)
	ta, sa := a.audio("2", micSSRC)
	c.slot(1, rtp.KindVideo, vp8).Bind(tv, r.now)
	c.slot(2, rtp.KindAudio, opus).Bind(ta, r.now)
	again := func() (numbers int, payloads []string) {
		t.Helper()
		a.deliver(sv.packet(key("begin"), false))
		a.deliver(sv.packet(key("end"), true))
		sa.push([]byte("sound"))
		r.run(40 * ms)
		for _, p := range c.take() {
			switch p.SSRC {
			case 1001:
				numbers = int(p.SequenceNumber)
			case 2001:
				if be16(p.payload) != uint16(numbers) {
					t.Errorf("%d is sent again, want %d", be16(p.payload), numbers)
				}
				payloads = append(payloads, string(p.payload[4:]))
			}
		}
		return numbers, payloads
	}
	if _, got := again(); len(got) != 0 {
		t.Errorf("sent again without loss: %q", got)
	}
	c.loses(1, 13)
	c.loses(2, 13)
	if _, got := again(); len(got) != 1 || got[0] != "end" {
		t.Errorf("sent again at 5 %% loss: %q", got)
	}
}

// However much is asked for at once, no more than 64 packets wait to go a second time; and what is gone by then is passed over.
func TestEchoesAreBounded(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, unreporting)
	tv, sv := a.video("1", cameraSSRC, cameraRTX)
	leg := c.slot(1, rtp.KindVideo, vp8)
	leg.Bind(tv, r.now)
	c.loses(1, 20)
	sv.push(key("0"))
	for i := range 200 {
		sv.push(delta(fmt.Sprint(i)))
	}
	first := c.take()[0].SequenceNumber
	ask := func(from uint16) {
		var seqs []uint16
		for i := range uint16(60) {
			seqs = append(seqs, first+from+i)
		}
		c.report(nack(1001, seqs...))
	}
	ask(0)
	ask(60)
	r.run(30 * ms)
	if got := of(c.take(), 2001); len(got) != 120+64 || r.router.Counters.Echoed != 64 {
		t.Errorf("%d packets, counters %+v", len(got), r.router.Counters)
	}
	ask(120)
	leg.Bind(nil, r.now)
	c.take()
	r.run(30 * ms)
	if got := c.take(); len(got) != 0 || r.router.Counters.Echoed != 64 {
		t.Errorf("%d packets of a leg that shows nothing, counters %+v", len(got), r.router.Counters)
	}
}

// A receiver that sends nothing learns the round trip time from our answer to its reference time (RFC 3611 §4.5), with the next
// report.
func TestReferenceTimeIsAnswered(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, ours)
	tv, sv := a.video("1", cameraSSRC, cameraRTX)
	c.slot(1, rtp.KindVideo, vp8).Bind(tv, r.now)
	sv.push(key("0"))
	a.report(&pionrtcp.SenderReport{SSRC: cameraSSRC, NTPTime: 5 << 32})
	r.run(sec)
	ask := func(ssrc uint32, ntp uint64) {
		c.report(&pionrtcp.ExtendedReport{SenderSSRC: ssrc, Reports: []pionrtcp.ReportBlock{&pionrtcp.ReceiverReferenceTimeReportBlock{NTPTimestamp: ntp}}})
	}
	reports[*pionrtcp.ExtendedReport](c)
	ignored := r.router.Counters.IgnoredRTCP
	ask(1, 0x1122_33334444_5555)
	ask(1, 0x1122_66667777_5555) // the later one counts
	r.run(30 * ms)
	r.waited = 20 * ms // reports are not read as soon as they come
	ask(2, 0x1122_88889999_5555)
	r.waited = 0
	asked := r.now
	var got []*pionrtcp.ExtendedReport
	for len(got) == 0 && r.now < asked.Add(2*sec) {
		sv.push(delta("x"))
		r.run(50 * ms)
		got = reports[*pionrtcp.ExtendedReport](c)
	}
	if len(got) != 1 || len(got[0].Reports) != 1 {
		t.Fatalf("%d answers: %+v", len(got), got)
	}
	block, ok := got[0].Reports[0].(*pionrtcp.DLRRReportBlock)
	if !ok || len(block.Reports) != 2 {
		t.Fatalf("%+v", got[0].Reports[0])
	}
	var delays [2]time.Duration
	for i, want := range []pionrtcp.DLRRReport{{SSRC: 1, LastRR: 0x66667777}, {SSRC: 2, LastRR: 0x88889999}} {
		d := block.Reports[i]
		delays[i] = time.Duration(d.DLRR) * sec / 65536
		if d.SSRC != want.SSRC || d.LastRR != want.LastRR || delays[i] <= 0 || delays[i] > r.now.Sub(asked)+30*ms {
			t.Errorf("answer %d is %+v after %d ns", i, d, r.now.Sub(asked))
		}
	}
	if apart := delays[0] - delays[1]; apart < 9*ms || apart > 11*ms {
		t.Errorf("the first came %d ns before the second", apart)
	}
	for range 30 { // it is answered once
		sv.push(delta("x"))
		r.run(50 * ms)
	}
	if got := reports[*pionrtcp.ExtendedReport](c); len(got) != 0 {
		t.Errorf("%d answers to nothing", len(got))
	}
	c.report(&pionrtcp.ExtendedReport{SenderSSRC: 1})
	if n := r.router.Counters.IgnoredRTCP; n != ignored+1 {
		t.Errorf("%d ignored", n-ignored)
	}
}

// What has waited for room goes a second time 10 ms after it left, whatever else its receiver is looked after for.
func TestEchoOfWhatWaited(t *testing.T) {
	k := newCall(t, 6e6, 600e3)
	k.run(6*sec, nil)
	from := k.now
	for range 40 {
		k.c.loses(1, 13)
		k.m.s[0].picture(delta(""), 12_000) // more than may leave at once
		k.run(100*ms, nil)
	}
	left, echoes := make(map[uint16]mono.Time), 0
	for _, p := range k.c.got {
		if p.SSRC == 1001 {
			left[p.SequenceNumber] = p.at
		} else if p.SSRC == 2001 && p.at > from {
			if after := int64(p.at.Sub(left[be16(p.payload)]) / ms); after != 10 {
				t.Errorf("again after %d ms", after)
			}
			echoes++
		}
	}
	if echoes < 40 {
		t.Errorf("%d pictures went again", echoes)
	}
}

// A picture that takes a little more than may leave at once is no reason to keep back what the next one would be missed for: its end
// goes a second time, and a repair leaves when it is asked for.
func TestRoomBehindAPicture(t *testing.T) {
	k := newCall(t, 50e6, 600e3)
	k.run(6*sec, nil)
	for range 40 {
		k.c.loses(1, 13)
		k.run(100*ms, nil)
		before := k.router.Counters
		k.m.s[0].picture(delta(""), int(k.c.peer.Estimate())*14/10/320) // 2.5 times the estimate for 14 ms; 10 may leave at once
		k.rig.run(1 * ms)
		media := of(k.c.got, 1001)
		k.c.report(nack(1001, media[len(media)-3].SequenceNumber))
		k.rig.run(20 * ms)
		n := k.router.Counters
		if paced, held, echoed := n.Paced-before.Paced, n.RetransmitHeld-before.RetransmitHeld, n.Echoed-before.Echoed; paced > 0 || held > 0 || echoed != 2 {
			t.Fatalf("%d packets waited for room, and %d repairs; %d packets went a second time, want 2", paced, held, echoed)
		}
	}
}

// What is lost because a queue on the path was full is no reason to send more.
func TestFullQueueIsNoLossyLink(t *testing.T) {
	k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
	k.p.queue = 300 * ms
	k.run(6*sec, nil)
	k.p.rate = 300e3
	k.run(sec, nil)
	if k.p.lost == 0 {
		t.Fatal("the queue was never full")
	}
	k.c.loses(1, 30)
	k.run(5*sec, nil)
	if n := k.router.Counters.Echoed; n > 0 {
		t.Errorf("%d packets went a second time", n)
	}
	k.c.loses(1, 30) // long after, so that it is something else
	k.run(sec, nil)
	if k.router.Counters.Echoed == 0 {
		t.Error("a lossy link is sent nothing a second time")
	}
}
