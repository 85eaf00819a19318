package forward_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// What comes together goes to a receiver as one run, for which the short datagram has to be its end. For a second after the way out was
// full sound goes first.
func TestSoundEndsTheRun(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, ours)
	tv, sv := a.video("1", cameraSSRC, cameraRTX)
	ta, sa := a.audio("0", micSSRC)
	c.slot(1, rtp.KindVideo, vp8).Bind(tv, r.now)
	c.slot(2, rtp.KindAudio, opus).Bind(ta, r.now)
	sv.push(key("picture"))
	c.take()

	for _, step := range []struct {
		refused uint64
		wait    time.Duration
		sound   int // its place
	}{{0, 0, 1}, {3, 0, 0}, {3, 900 * ms, 0}, {3, 200 * ms, 1}} {
		r.run(step.wait)
		r.router.Refused(step.refused, r.now)
		c.take()
		a.deliver(sa.next([]byte("sound")), sv.next(delta("picture")))
		if got := c.take(); len(got) != 2 || string(got[step.sound].payload) != "sound" {
			t.Errorf("%+v: %q", step, texts(got))
		}
	}
}

// What several publishers have sent leaves receiver by receiver, so that it can be one run for each. Where the way out is full, what is
// last is lost: then the sound of all goes before any picture.
func TestReceiverByReceiver(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, theirs), r.join(2, theirs)
	ta, sa := a.video("1", cameraSSRC, cameraRTX)
	tb, sb := b.video("1", cameraSSRC+10, cameraRTX+10)
	tm, sm := b.audio("0", micSSRC)
	c, d := r.join(3, ours), r.join(4, ours)
	for _, x := range []*client{c, d} {
		x.slot(1, rtp.KindVideo, vp8).Bind(ta, r.now)
		x.slot(2, rtp.KindVideo, vp8).Bind(tb, r.now)
		x.slot(3, rtp.KindAudio, opus).Bind(tm, r.now)
	}
	sa.push(key("picture"))
	sb.push(key("picture"))

	// together has all of them send, and returns to whom it went in which order.
	together := func() (to []int) {
		var batch []udp.Datagram
		for _, x := range []struct {
			c    *client
			data []byte
		}{{a, sa.next(delta("picture"))}, {b, sm.next([]byte("sound"))}, {b, sb.next(delta("picture"))}} {
			batch = append(batch, udp.Datagram{Data: x.data, Path: udp.Path{Remote: x.c.Addr, Local: serverAddr.Addr()}})
		}
		from := len(r.sent)
		r.mux.Receive(batch, r.now)
		r.router.Flush(r.now)
		for _, x := range r.sent[from:] {
			to = append(to, slices.Index([]*client{c, d}, r.clients[x.to]))
		}
		r.pump()
		return to
	}
	if to := together(); !slices.Equal(to, []int{0, 0, 0, 1, 1, 1}) {
		t.Errorf("to receivers %v", to)
	}
	r.router.Refused(1, r.now)
	if to := together(); !slices.Equal(to, []int{0, 1, 0, 0, 1, 1}) {
		t.Errorf("with the way out full to receivers %v", to)
	}
	for _, x := range []*client{c, d} {
		if got := x.take(); len(got) != 8 {
			t.Errorf("%d packets of 8", len(got))
		}
	}
}
