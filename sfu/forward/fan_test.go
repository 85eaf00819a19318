package forward_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/rtp"
	"github.com/sotto-edge/sotto/internal/udp"
	"github.com/sotto-edge/sotto/sfu/forward"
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
		wait    int64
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

// hall is a publisher whose sound and picture forty receive.
type hall struct {
	*rig
	track          *forward.Track
	picture, sound *source
	receivers      []*client
}

func newHall(t *testing.T) *hall {
	h := &hall{rig: newRig(t)}
	a := h.join(1, theirs)
	var mic *forward.Track
	h.track, h.picture = a.video("1", cameraSSRC, cameraRTX)
	mic, h.sound = a.audio("0", micSSRC)
	for i := range 40 {
		c := h.join(10+i, unreporting)
		c.slot(1, rtp.KindVideo, vp8).Bind(h.track, h.now)
		c.slot(2, rtp.KindAudio, opus).Bind(mic, h.now)
		h.receivers = append(h.receivers, c)
	}
	h.run(100 * ms)
	h.picture.push(key("key"))
	return h
}

// serve puts datagrams of the publisher into the node, has the next few receivers served, and says whether others wait.
func (h *hall) serve(data ...[]byte) bool {
	for _, b := range data {
		h.mux.Receive([]udp.Datagram{{Data: b, Path: udp.Path{Remote: h.picture.c.Addr, Local: serverAddr.Addr()}}}, h.now)
	}
	defer h.pump()
	return h.router.Serve(h.now)
}

// What comes while others are served goes to the rest in the same run, and then to those who had their turn.
func TestJoinsTheRound(t *testing.T) {
	h := newHall(t)
	kept := h.pool.InUse()
	h.serve(h.sound.next([]byte("..sound")))
	h.serve(h.picture.next(delta("picture")))
	if first, middle, last := h.receivers[0].got, h.receivers[20].got, h.receivers[39].got; len(first) != 2 || len(middle) != 3 || len(last) != 1 {
		t.Errorf("half way the first has %q, one in the middle %q, the last %q", texts(first), texts(middle), texts(last))
	}
	for h.serve() {
	}
	for i, c := range h.receivers {
		want := []string{"key", "picture", "sound"}
		if i < 16 {
			want = []string{"key", "sound", "picture"}
		}
		if got := texts(c.got); !slices.Equal(got, want) {
			t.Errorf("receiver %d has %q", i, got)
		}
	}
	if n := h.pool.InUse() - kept; n != 1 {
		t.Errorf("%d buffers more are held, want the picture's", n)
	}
}

// Where more comes with every turn, buffers are let go of all the same, and everybody has everything in its order.
func TestRoundsEnd(t *testing.T) {
	for step, most := range map[int64]int{0: 128, 5 * ms: 11} {
		h := newHall(t)
		for range 300 {
			h.now += step
			if h.serve(h.sound.next([]byte("sound"))); h.pool.InUse() > most {
				t.Fatalf("%d buffers are held", h.pool.InUse())
			}
		}
		for h.serve() {
		}
		for _, c := range h.receivers {
			got := of(c.got, 1002)
			if whole(t, got); len(got) != 300 {
				t.Errorf("%d packets of 300", len(got))
			}
		}
	}
}

// Who begins with the last key frame while a packet waits for his turn gets that once.
func TestBeginsAmidARound(t *testing.T) {
	h := newHall(t)
	c := h.open(2, ours)
	c.slot(1, rtp.KindVideo, vp8).Bind(h.track, h.now)
	c.connect()
	h.serve(h.picture.next(delta("next")))
	h.now += 20 * ms
	h.router.Tick(h.now)
	for h.serve() {
	}
	if got, n := texts(c.got), h.router.Counters; !slices.Equal(got, []string{"key", "next"}) || n.Late+n.SendErrors > 0 {
		t.Errorf("%q, %d late, %d not sent", got, n.Late, n.SendErrors)
	}
}
