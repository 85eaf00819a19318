package forward_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// watched is a camera that one receiver sees already, a second after its last key frame.
func watched(t *testing.T) (r *rig, a *client, track *forward.Track, s *source) {
	r = newRig(t)
	a = r.join(1, theirs)
	track, s = a.video("1", cameraSSRC, cameraRTX)
	r.join(2, ours).slot(1, rtp.KindVideo, vp8).Bind(track, r.now)
	s.push(key("begin"))
	s.stream(100, delta("x"))
	a.pli()
	return r, a, track, s
}

// Who comes a moment after a key frame begins with that and what has followed, as fast as it can be shown, and nobody else pays for it.
func TestBeginsWithWhatWasThere(t *testing.T) {
	r, a, track, s := watched(t)
	s.push(key("key"))
	want := []string{"key"}
	for i := range 9 {
		r.run(33 * ms)
		s.ts += 2000
		s.push(delta(fmt.Sprint(i)))
		want = append(want, fmt.Sprint(i))
	}
	c := r.open(3, ours)
	leg := c.slot(1, rtp.KindVideo, vp8)
	leg.Bind(track, r.now)
	c.connect()
	a.deliver(s.packet(delta("half a pic"), false)) // waits for the rest of it
	r.run(10 * ms)
	if got := c.take(); len(got) != 0 {
		t.Fatalf("%d packets before the keys can have arrived", len(got))
	}
	r.run(15 * ms)
	s.push(delta("ture"))
	s.push(delta("live"))
	got := c.take()
	if d := cmp.Diff(append(want, "half a pic", "ture", "live"), texts(got)); d != "" {
		t.Error(d)
	}
	whole(t, got)
	if span := int32(got[9].Timestamp - got[0].Timestamp); span != 9*900 {
		t.Errorf("ten pictures take %d/90000 s", span)
	}
	if p := a.pli(); p != 0 {
		t.Errorf("%d PLI", p)
	}
	if n := r.router.Counters.Openings; n != 1 {
		t.Errorf("counted %d", n)
	}
	c.report(nack(1001, got[4].SequenceNumber)) // and it can be asked for again
	if again := of(c.take(), 2001); len(again) != 1 || string(again[0].payload[4:]) != want[4] || again[0].Timestamp != got[4].Timestamp {
		t.Errorf("sent again: %+v", again)
	}
}

// Where that is too long ago, too much, or not whole, a key frame is asked for as ever.
func TestBeginsAnew(t *testing.T) {
	for name, since := range map[string]func(*rig, *source){
		"long ago":  func(r *rig, _ *source) { r.run(501 * ms) },
		"too much":  func(_ *rig, s *source) { s.picture(delta("x"), 120_000) },
		"not whole": func(_ *rig, s *source) { s.packet(delta("lost"), true); s.push(delta("x")) },
	} {
		r, a, track, s := watched(t)
		s.push(key("key"))
		since(r, s)
		c := r.join(3, ours)
		c.slot(1, rtp.KindVideo, vp8).Bind(track, r.now)
		r.run(25 * ms)
		if got, p := c.take(), a.pli(); len(got) != 0 || p != 1 {
			t.Errorf("%s: %d packets, %d PLI", name, len(got), p)
		}
	}
}

// What came while nobody looked was kept by nobody, so that there is nothing to begin with.
func TestNothingWasKept(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, ours)
	track, s := a.video("1", cameraSSRC, cameraRTX)
	leg := c.slot(1, rtp.KindVideo, vp8)
	leg.Bind(track, r.now)
	s.push(key("key"))
	s.push(delta("x"))
	leg.Bind(nil, r.now)
	s.stream(5, delta("nobody looks"))
	c.take()
	a.pli()
	leg.Bind(track, r.now)
	r.run(sec)
	if got, p := c.take(), a.pli(); len(got) != 0 || p == 0 {
		t.Errorf("%d packets, %d PLI", len(got), p)
	}
}

// H.264 has its parameters in front of a key frame, and a receiver can begin with nothing else.
func TestBeginsWithParameters(t *testing.T) {
	r := newRig(t)
	a := r.join(1, theirs)
	track := a.peer.NewTrack(forward.TrackConfig{MID: "1", Kind: rtp.KindVideo, Codecs: []forward.CodecMap{h264}, SSRCs: []uint32{cameraSSRC}, RTX: cameraRTX})
	s := a.source(cameraSSRC, cameraRTX, h264)
	r.join(2, ours).slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	stap := []byte{24, 0, 4, 0x67, 0x42, 0xc0, 0x1f, 0, 2, 0x68, 0xce} // RFC 6184 §5.7.1: SPS and PPS
	a.deliver(s.packet(stap, false), s.packet([]byte{0x7c, 0x85, 'a'}, false), s.packet([]byte{0x7c, 0x45, 'b'}, true))
	s.push([]byte{0x41, 'c'})
	c := r.join(3, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	r.run(50 * ms)
	if got := c.take(); len(got) != 4 || got[0].payload[0] != 24 {
		t.Errorf("%d packets", len(got))
	}
}

// When a slice of such a key frame is missing nobody begins with the ones behind it, nor with that slice when it comes.
func TestHalfAKeyFrame(t *testing.T) {
	r := newRig(t)
	a := r.join(1, theirs)
	track := a.peer.NewTrack(forward.TrackConfig{MID: "1", Kind: rtp.KindVideo, Codecs: []forward.CodecMap{h264}, SSRCs: []uint32{cameraSSRC}, RTX: cameraRTX})
	s := a.source(cameraSSRC, cameraRTX, h264)
	r.join(2, ours).slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	first, one := s.packet([]byte{24, 0, 4, 0x67, 0x42, 0xc0, 0x1f, 0, 2, 0x68, 0xce}, false), s.packet([]byte{0x65, 0x80, '1'}, false)
	s.packet([]byte{0x65, 0x20, '2'}, false)
	missing := s.seq
	a.deliver(first, one, s.packet([]byte{0x65, 0x20, '3'}, true))
	s.push([]byte{0x41, 'p'})
	a.pli()
	c := r.join(3, ours)
	c.slot(1, rtp.KindVideo, h264).Bind(track, r.now)
	r.run(50 * ms)
	a.deliver(s.repair(missing))
	r.run(250 * ms)
	if got, p := c.take(), a.pli(); len(got) != 0 || p == 0 {
		t.Errorf("%d packets, %d PLI", len(got), p)
	}
}
