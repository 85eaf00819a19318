package forward_test

import (
	"runtime"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// A receiver that stays holds nothing of the publishers whom it has seen come and go.
func TestMemoryOfPublishers(t *testing.T) {
	r := newRig(t)
	c := r.join(1, ours)
	picture, sound := c.slot(1, rtp.KindVideo, vp8), c.slot(2, rtp.KindAudio, opus)
	came := 0
	visits := func(n int) {
		for range n {
			came++
			a := r.join(1+came, theirs)
			camera, v := a.video("1", cameraSSRC, cameraRTX)
			mic, s := a.audio("0", micSSRC)
			picture.Bind(camera, r.now)
			sound.Bind(mic, r.now)
			v.push(key("first"))
			for range 50 {
				v.push(delta("next"))
				s.push([]byte("sound"))
				r.run(10 * ms)
			}
			a.peer.Close(r.now)
			a.sess.Close()
			r.run(ms)
			// What the rig itself keeps.
			delete(r.clients, a.Addr)
			r.sent, r.moved, r.live, r.states, r.demand = nil, 0, nil, nil, nil
			c.got, c.rtcp, c.Other, c.seen = nil, nil, nil, 0
		}
		r.run(5 * sec)
	}
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	visits(50)
	before := live()
	const more = 200
	visits(more)
	if each := (live() - before) / more; each > 500 { // what makes the handshakes here keeps a hundred
		t.Errorf("%d bytes are held of each publisher", each)
	} else {
		t.Logf("%d bytes a publisher", each)
	}
	if n := r.pool.InUse(); n != 0 {
		t.Errorf("%d buffers are in use", n)
	}
	runtime.KeepAlive(c)
}

// Publishers of many tiny packets would fill the pool with their histories, and nobody's media would get a buffer.
func TestHistoriesLeaveBuffersToOthers(t *testing.T) {
	const buffers = 1024
	r := newRigSharing(t, buffers, buffers/2)
	sink, c := r.join(1, ours), r.join(2, ours)
	track, honest := r.join(3, theirs).video("1", cameraSSRC, cameraRTX)
	c.slot(1, rtp.KindVideo, vp8).Bind(track, r.now)
	honest.push(key("first"))
	for i := range 3 {
		track, flood := r.join(4+i, theirs).video("1", cameraSSRC, cameraRTX)
		sink.slot(uint32(1+i), rtp.KindVideo, vp8).Bind(track, r.now)
		flood.push(key("first"))
		for range buffers {
			flood.push(delta("x"))
		}
	}
	honest.push(delta("next"))
	r.run(100 * ms)
	got := c.take()
	if len(got) != 2 || r.router.Counters.HistoryTrimmed == 0 {
		t.Fatalf("%d packets have arrived, and %d buffers are in use", len(got), r.pool.InUse())
	}
}
