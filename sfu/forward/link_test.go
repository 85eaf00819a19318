package forward_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// path is what lies between the node and one receiver: a bottleneck with a queue, and a receiver that reports what came when.
type path struct {
	c     *client
	rate  int64         // bit/s
	burst int64         // bytes that a token bucket passes at once
	queue time.Duration // longest, in time; what does not fit is lost
	delay time.Duration // behind it
	back  time.Duration // of reports on their way to the node
	free  mono.Time     // when the bottleneck is
	seen  int           // of c.got

	recorder   rtcp.TWCCRecorder
	streams    map[uint32]*arrivals // by SSRC; nil: it goes by transport-wide numbers
	lost       int
	nth        int // of so many that get through one is lost behind it; 0: none is
	through    int
	longest    time.Duration // wait
	arrived    []packet
	feedbackAt mono.Time
	reports    []report // on their way
	view       *viewer  // nil: nobody looks

	gso  bool          // the token bucket releases packets that were sent together as one unit
	slot time.Duration // the link delivers only at multiples of this time

	stalled func(now mono.Time) bool // reports whether the receiver is not running; nil: it always is
	readAt  mono.Time                // when it has read the last packet
}

// arrivals are what a receiver of RFC 8888 remembers of a stream since its last report.
type arrivals struct {
	next uint16 // first number that it has not told of
	at   map[uint16]mono.Time
}

// tell writes the feedback of this moment.
func (s *arrivals) tell(ssrc uint32, now mono.Time) []byte {
	var ages []int32
	for seq, left := s.next, len(s.at); left > 0; seq++ {
		age := int32(-1)
		if at, ok := s.at[seq]; ok {
			age = int32(now.Sub(at) * 1024 / sec)
			left--
		}
		ages = append(ages, age)
	}
	b := rtcp.AppendCCFB(nil, 1, ssrc, uint32(int64(now)/1000*65536/1_000_000), s.next, ages)
	s.next += uint16(len(ages))
	clear(s.at)
	return b
}

// report is RTCP that has left the receiver.
type report struct {
	at mono.Time // when it arrives
	b  []byte
}

// carry takes what the node has sent to the receiver through the bottleneck.
func (p *path) carry(now mono.Time) {
	batch, batchAt := 0, mono.Time(0)
	for ; p.seen < len(p.c.got); p.seen++ {
		x := p.c.got[p.seen]
		start := max(x.at.Add(-time.Duration(p.burst*8*int64(sec)/p.rate)), p.free)
		if start.Sub(x.at) > p.queue {
			p.lost++
			continue
		}
		p.free = start.Add(time.Duration(int64(len(x.raw)+16+28) * 8 * int64(sec) / p.rate))
		p.longest = max(p.longest, p.free.Sub(x.at))
		if x.at != batchAt || int64(batch+1)*1200 > p.burst {
			batch, batchAt = 0, x.at
		}
		if x.at = max(x.at, p.free).Add(p.delay); p.slot > 0 {
			x.at = x.at.Add(p.slot - time.Duration(int64(x.at)%int64(p.slot)))
		}
		for i := 1; p.gso && i <= batch; i++ {
			p.arrived[len(p.arrived)-i].at = x.at
		}
		batch++
		p.arrived = append(p.arrived, x)
	}
	if p.stalled != nil && p.stalled(now) {
		p.readAt = now.Add(5 * ms) // the next step
		return
	}
	for len(p.arrived) > 0 && max(p.arrived[0].at, p.readAt) <= now {
		x := p.arrived[0]
		if p.stalled != nil {
			x.at = max(x.at, p.readAt)
			p.readAt = x.at.Add(ms / 4)
		}
		p.arrived = p.arrived[1:]
		if p.through++; p.nth > 0 && p.through%p.nth == 0 {
			continue
		}
		if p.view != nil {
			p.view.take(x)
		}
		if p.streams != nil {
			s := p.streams[x.SSRC]
			if s == nil {
				s = &arrivals{next: x.SequenceNumber, at: map[uint16]mono.Time{}}
				p.streams[x.SSRC] = s
			}
			if int16(x.SequenceNumber-s.next) >= 0 {
				s.at[x.SequenceNumber] = x.at
			}
			continue
		}
		if v := x.Extension(ours.TransportCC); len(v) == 2 {
			p.recorder.Received(be16(v), x.at)
		}
	}
	if p.view != nil {
		p.view.look(now)
	}
	if now >= p.feedbackAt && p.streams != nil {
		p.feedbackAt = now.Add(50 * ms)
		for _, ssrc := range slices.Sorted(maps.Keys(p.streams)) {
			if s := p.streams[ssrc]; len(s.at) > 0 {
				p.reports = append(p.reports, report{now.Add(p.back), s.tell(ssrc, now)})
			}
		}
	}
	if now >= p.feedbackAt && p.recorder.Pending() {
		p.feedbackAt = now.Add(50 * ms)
		p.reports = append(p.reports, report{now.Add(p.back), p.recorder.Append(nil, 1, 1001, 1100)})
	}
	for len(p.reports) > 0 && p.reports[0].at <= now {
		p.c.reportRaw(p.reports[0].b)
		p.reports = p.reports[1:]
	}
}

// simulcaster sends three sizes of a picture, a key frame when asked for one.
type simulcaster struct {
	c     *client
	s     []*source
	rates []int
	n     int
}

func (m *simulcaster) frame() {
	m.n++
	wanted := reports[pliPacket](m.c)
	for i, s := range m.s {
		size := m.rates[i] / 8 / 30
		asked := m.n == 1 || slices.ContainsFunc(wanted, func(p pliPacket) bool { return p.MediaSSRC == s.ssrc })
		head := delta("")
		if asked {
			head, size = key(""), 3*size
		}
		s.picture(head, size)
	}
}

// picture sends one of so many bytes.
func (s *source) picture(head []byte, size int) {
	var batch [][]byte
	for size > 0 {
		b := make([]byte, min(size, 1100))
		copy(b, head)
		head = []byte{0} // no start of a partition
		size -= len(b)
		batch = append(batch, s.packet(b, size <= 0))
	}
	s.c.deliver(batch...)
}

// call is a publisher with picture and sound and one receiver behind a path.
type call struct {
	*rig
	c     *client
	p     *path
	m     *simulcaster
	leg   *forward.Leg // of the picture
	voice *source
	begun mono.Time
	rate  int           // of the picture, in the last second
	late  time.Duration // longest that sound has waited, see run
}

// newCall has three sizes of the picture, or one, of these rates.
func newCall(t *testing.T, rate int64, rates ...int) *call {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, ours)
	k := &call{rig: r, c: c, p: &path{c: c, rate: rate, queue: sec}, begun: r.now}
	track, s := a.camera(cameraSSRC)
	if len(rates) == 1 {
		track.Close(r.now)
		track, s[0] = a.video("1", cameraSSRC, cameraRTX)
	}
	var mic *forward.Track
	mic, k.voice = a.audio("0", 0x22220001)
	k.m = &simulcaster{c: a, s: s[:len(rates)], rates: rates}
	k.leg = c.slot(1, rtp.KindVideo, vp8)
	k.leg.Bind(track, r.now)
	c.slot(2, rtp.KindAudio, opus).Bind(mic, r.now)
	return k
}

// run lets d pass, or less when until holds before.
func (k *call) run(d time.Duration, until func() bool) time.Duration {
	from := k.now
	due := func(every time.Duration) bool {
		return int64(k.now.Sub(k.begun)/every) != int64(k.now.Add(5*ms).Sub(k.begun)/every)
	}
	k.late = 0
	for k.now.Sub(from) < d {
		if k.voice != nil && due(20*ms) {
			k.voice.push(make([]byte, 80))
		}
		if due(33 * ms) {
			k.m.frame()
		}
		k.rig.run(5 * ms)
		k.p.carry(k.now)
		k.rate = 0
		for i := max(0, len(k.c.got)-400); i < len(k.c.got); i++ {
			if x := &k.c.got[i]; x.SSRC == 1001 && k.now.Sub(x.at) < sec {
				k.rate += 8 * len(x.raw)
			}
		}
		k.late = max(k.late, k.p.free.Sub(k.now))
		if until != nil && until() {
			return k.now.Sub(from)
		}
	}
	return d
}

// A3 and C2: a receiver gets the layer that its link has room for: soon the best one of a good link, at once less of one that becomes narrow,
// and the best again within ten seconds after.
func TestFollowsLink(t *testing.T) { followsLink(t, newCall(t, 6e6, 150e3, 500e3, 1500e3)) }

// The same of a receiver that tells of arrivals by the numbers of each stream (RFC 8888).
func TestFollowsLinkByStream(t *testing.T) {
	k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
	ext := ours
	ext.TransportCC = 0
	k.c.peer.SetExtensions(ext)
	k.c.peer.SetStreamFeedback(true)
	k.p.streams = map[uint32]*arrivals{}
	followsLink(t, k)
}

// The same of one that takes nothing twice, so that there is only padding to try with.
func TestFollowsLinkWithoutRTX(t *testing.T) {
	for _, rates := range [][]int{{150e3, 500e3, 1500e3}, {1500e3}} {
		k := newCall(t, 6e6, rates...)
		k.leg.SetCodecs([]forward.CodecMap{{Codec: rtp.VP8, PayloadType: 96}})
		if len(rates) > 1 {
			followsLink(t, k)
		} else {
			pictureGivesWay(t, k)
		}
		whole(t, of(k.c.got, 1001))
	}
}

func followsLink(t *testing.T, k *call) {
	best := func() bool { return k.rate > 1400e3 }
	up := k.run(10*sec, best)
	t.Logf("the best layer after %d ms", up/ms)
	if up > 3*sec {
		t.Errorf("the best layer after %d ms", up/ms)
	}
	k.run(3*sec, nil)
	k.p.longest, k.p.lost = 0, 0

	k.p.rate = 300e3
	down := k.run(10*sec, func() bool { return k.rate < 300e3 })
	k.run(5*sec, nil)
	t.Logf("less after %d ms, longest wait %d ms, %d lost; then %d kbit/s, estimate %.0f", down/ms, k.p.longest/ms, k.p.lost, k.rate/1000, k.c.peer.Estimate()/1000)
	if k.rate == 0 || k.rate > 300e3 {
		t.Errorf("%d bit/s of picture on a link of 300 kbit/s", k.rate)
	}
	if k.p.longest > 700*ms {
		t.Errorf("packets have waited %d ms", k.p.longest/ms)
	}
	if k.run(3*sec, nil); k.late > 200*ms {
		t.Errorf("the queue stands at %d ms", k.late/ms)
	}

	k.p.rate = 6e6
	again := k.run(15*sec, best)
	t.Logf("the best layer again after %d ms", again/ms)
	if again > 10*sec {
		t.Errorf("the best layer again after %d ms", again/ms)
	}
	if n := k.router.Counters; n.Probes == 0 || n.Paced == 0 {
		t.Errorf("counters %+v", n)
	}
}

// C1: a link that carries a picture well is sent each of it at once: its last packets do not come later than the others.
func TestPictureLeavesWhole(t *testing.T) {
	for _, rate := range []int{500e3, 2500e3, 8e6} {
		k := newCall(t, 50e6, rate)
		k.run(10*sec, nil)
		before := k.router.Counters.Paced
		k.run(10*sec, nil)
		if n := k.router.Counters.Paced - before; n > 0 {
			t.Errorf("%d packets of 300 pictures at %d kbit/s waited, estimate %.0f kbit/s", n, rate/1000, k.c.peer.Estimate()/1000)
		}
	}
}

// C2: a picture that is far too large for the link and has no smaller size gives way to the sound, and comes back when there is room.
func TestPictureGivesWayToSound(t *testing.T) { pictureGivesWay(t, newCall(t, 6e6, 1500e3)) }

func pictureGivesWay(t *testing.T, k *call) {
	k.run(5*sec, nil)
	if k.rate < 1400e3 {
		t.Fatalf("%d bit/s", k.rate)
	}
	k.p.rate = 300e3
	k.run(6*sec, nil)
	k.run(4*sec, nil)
	t.Logf("sound waits %d ms, picture %d kbit/s, estimate %.0f kbit/s", k.late/ms, k.rate/1000, k.c.peer.Estimate()/1000)
	if k.late > 300*ms || k.rate > 300e3 {
		t.Errorf("sound waits %d ms, with %d bit/s of picture", k.late/ms, k.rate)
	}
	k.p.rate = 6e6
	again := k.run(20*sec, func() bool { return k.rate > 1400e3 })
	t.Logf("the picture again after %d ms, %d probes", again/ms, k.router.Counters.Probes)
	if again > 15*sec {
		t.Errorf("the picture again after %d ms, estimate %.0f", again/ms, k.c.peer.Estimate())
	}
}

// C2: on a link that has become narrow, with a queue of 300 ms, media waits until the queue is gone, and from then on stays below what
// the link carries: nothing is lost for what is tried in between, and it is not taken for somebody else's queue.
func TestBottleneck(t *testing.T) {
	suite.SkipIfShort(t)
	runs, long := 0, 0
	for _, rates := range [][]int{{150e3, 500e3, 1500e3}, {100e3, 350e3, 1200e3}, {130e3, 260e3, 1000e3}} {
		for phase := range int64(10) {
			k := newCall(t, 20e6, rates...)
			k.p.queue = 300 * ms
			k.run(6*sec+time.Duration(phase*45)*ms, nil)
			k.p.rate = 300e3
			k.run(2*sec, nil)
			k.p.longest, k.p.lost = 0, 0
			k.run(13*sec, nil)
			t.Logf("%v, phase %d: %d kbit/s of picture, longest wait %d ms, %d lost, estimate %.0f kbit/s",
				rates, phase, k.rate/1000, int64(k.p.longest/ms), k.p.lost, k.c.peer.Estimate()/1000)
			if k.rate < rates[0]*9/10 || k.rate > 300e3 || k.p.lost > 0 {
				t.Errorf("%d bit/s of picture, %d packets lost", k.rate, k.p.lost)
			}
			if runs++; k.p.longest > 200*ms {
				long++ // a probe took the link for wider than it is
			}
		}
	}
	if 10*long > runs {
		t.Errorf("packets wait over 200 ms in %d of %d runs", long, runs)
	}
}

// A receiver that reports nothing but losses is sent less when they are many, and more again after a while.
func TestFollowsLosses(t *testing.T) {
	k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
	k.c.peer.SetExtensions(unreporting)
	k.p.queue = 100 * ms
	lost := 0 // in 1/256 of a second's packets
	seconds := func(n int) {
		for range n {
			before, drops := k.p.through, k.p.lost
			k.run(sec, nil)
			drops = k.p.lost - drops
			lost = 256 * drops / max(1, k.p.through-before+drops)
			k.c.loses(1, uint8(min(lost, 255)))
		}
	}
	seconds(5)
	if k.rate < 1400e3 {
		t.Fatalf("%d bit/s at first", k.rate)
	}
	k.p.rate = 300e3
	seconds(10)
	t.Logf("%d kbit/s, %d/256 lost, estimate %.0f kbit/s", k.rate/1000, lost, k.c.peer.Estimate()/1000)
	if k.rate > 300e3 || lost > 10 {
		t.Errorf("%d bit/s of picture, %d of 256 packets lost", k.rate, lost)
	}
	k.p.rate = 6e6
	seconds(60)
	t.Logf("%d kbit/s, estimate %.0f kbit/s", k.rate/1000, k.c.peer.Estimate()/1000)
	if k.rate < 1400e3 {
		t.Errorf("%d bit/s after a minute without loss", k.rate)
	}
}

// A receiver that never reports is not held back.
func TestNoReports(t *testing.T) {
	k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
	k.p.feedbackAt = 1 << 62
	if after := k.run(10*sec, func() bool { return k.rate > 1400e3 }); after > 5*sec {
		t.Errorf("the best layer after %d ms", after/ms)
	}
}

// What is asked for while packets wait for room goes before them: it is what the picture stands still for. Only while a queue on the
// path drains does it wait as everything does.
func TestRepairsGoBeforeWhatWaits(t *testing.T) {
	suite.SkipIfShort(t)
	k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
	k.run(6*sec, nil)
	k.p.rate = 300e3
	k.run(10*sec, func() bool { return k.rate < 300e3 }) // when a smaller one begins, what was missing of the larger is given up
	held, gone, answered := k.router.Counters.RetransmitHeld, k.router.Counters.RetransmitMissed, 0
	var waits []int64
	for range 2500 {
		k.run(70*ms, nil) // within the budget for retransmissions
		media := of(k.c.got, 1001)
		last := media[len(media)-1].SequenceNumber
		before, asked := len(k.c.got), k.now
		had := k.router.Counters.RetransmitHeld
		k.c.report(nack(1001, last))
		if k.router.Counters.RetransmitHeld == had {
			continue // there was room
		}
		if k.p.free > k.now.Add(50*ms) {
			continue // a queue stands on the path
		}
		wait := k.run(300*ms, func() bool {
			for _, x := range k.c.got[before:] {
				if x.SSRC == 2001 && be16(x.payload) == last {
					return true
				}
			}
			return false
		})
		if wait < 300*ms {
			answered++
		} else if missed := k.router.Counters.RetransmitMissed; missed != gone {
			gone = missed // no picture has left for a second, and this one is no longer kept
			continue
		}
		waits = append(waits, int64(k.now.Sub(asked)/ms))
	}
	t.Logf("%d of %d that found no room were answered, after ms %v", answered, len(waits), waits)
	if k.router.Counters.RetransmitHeld == held || len(waits) < 20 || 20*answered < 19*len(waits) {
		t.Fatalf("%d of %d answered", answered, len(waits))
	}
	slices.Sort(waits)
	if most := waits[len(waits)*19/20]; most > 100 {
		t.Errorf("nineteen of twenty waited up to %d ms", most)
	}
}

// Before another node goes on, what waits for room leaves all the same, and the next packet has the number behind it.
func TestSendAll(t *testing.T) {
	k := newCall(t, 6e6, 600e3)
	from := k.m.s[0]
	behind := func() uint16 {
		media := of(k.c.got, 1001)
		return uint16(from.seq) - media[len(media)-1].SequenceNumber
	}
	k.run(6*sec, nil)
	all := behind()
	from.picture(delta(""), 100_000)
	if behind() == all {
		t.Fatal("nothing waits")
	}
	k.c.peer.SendAll(k.now)
	k.pump()
	if n := behind(); n != all {
		t.Errorf("%d packets have not left", n-all)
	}
}

// What waits for room when the publisher mutes is not sent any more.
func TestMuteDropsWhatWaits(t *testing.T) {
	k := newCall(t, 6e6, 600e3)
	k.run(6*sec, nil)
	paced := k.router.Counters.Paced
	k.m.s[0].picture(delta(""), 100_000)
	if k.router.Counters.Paced == paced {
		t.Fatal("nothing waits")
	}
	k.c.take()
	k.leg.Track().SetMuted(true, k.now)
	k.rig.run(sec)
	if got := of(k.c.take(), 1001); len(got) != 0 {
		t.Errorf("%d packets of a muted track", len(got))
	}
}

// A camera that comes back after minutes of sound alone is there at once: sound has gone out meanwhile, but so has time.
func TestPictureAfterSound(t *testing.T) {
	suite.SkipIfShort(t)
	k := newCall(t, 20e6, 500e3)
	k.run(6*sec, nil)
	cameras := k.m.s
	k.m.s = nil
	k.run(600*sec, nil)
	k.m.s = cameras
	if after := k.run(20*sec, func() bool { return k.rate > 0 }); after > 50*ms {
		t.Errorf("the first packet of the picture left after %d ms", after/ms)
	}
}

const every = 10 // seconds from slide to slide

// screen is what a shared screen has in its second i: a slide of 200 kB every ten, or when a key frame is asked for, and else very little.
func (s *source) screen(i int, asked bool) {
	head, size := delta(""), 1100
	if i > 0 && (asked || i%every == 0) { // before that nothing is known of the link
		size = 200_000
	}
	if i == 0 || asked {
		head = key("")
	}
	s.picture(head, size)
}

// C2: a shared screen has one size and comes in bursts: a slide of 200 kB, and little more until the next one. On a link that takes
// seconds for it, it takes those seconds; it is not given up for the next one, which would be as large. What is lost of it is sent
// again, however late it has left.
func TestSlides(t *testing.T) {
	suite.SkipIfShort(t)
	for _, nth := range []int{0, 37} {
		for _, rate := range []int64{700e3, 1e6, 3e6} {
			t.Run(fmt.Sprintf("%d kbit/s, one of %d lost", rate/1000, nth), func(t *testing.T) { slides(t, rate, nth) })
		}
	}
}

func slides(t *testing.T, rate int64, nth int) {
	r := newRig(t)
	a, c := r.join(1, theirs), r.join(2, ours)
	p := &path{c: c, rate: rate, queue: sec, delay: 20 * ms, nth: nth, view: newViewer(c)}
	p.view.plied = 1 << 62 // that nothing new comes for a second is no reason to ask for a key frame
	track, s := a.video("1", cameraSSRC, cameraRTX)
	mic, voice := a.audio("0", micSSRC)
	leg := c.slot(1, rtp.KindVideo, vp8)
	leg.Bind(track, r.now)
	leg.SetView(forward.View{Pixels: 1280 * 720, Screen: true}, r.now)
	c.slot(2, rtp.KindAudio, opus).Bind(mic, r.now)
	asked, late, pictures := 0, 0, 0
	for i := range 60 * 200 { // steps of 5 ms
		if i%4 == 0 {
			voice.push(make([]byte, 80))
		}
		if i%200 == 0 {
			keys := a.pli()
			asked += keys
			s.screen(i/200, keys > 0)
			pictures++
		}
		r.run(5 * ms)
		p.carry(r.now)
		if i == every*200 {
			p.longest, p.lost = 0, 0
		}
		// Of the last two one is under way, and that the other was lost shows only then.
		if i%(every*200) == (every-1)*200 && len(p.view.shown) < pictures-2 {
			late++
		}
	}
	n := r.router.Counters
	t.Logf("%d of 5 slides late, %d key frames asked for, %d lost, %d sent again, %d packets given up, estimate %.0f kbit/s, longest wait %d ms",
		late, asked, p.lost, n.Retransmitted, n.PacerDropped, c.peer.Estimate()/1000, int64(p.longest/ms))
	if late > 0 || asked > 0 || p.lost > 0 || p.longest > 400*ms {
		t.Errorf("%d of 5 slides are late, %d key frames asked for, sound waits %d ms", late, asked, p.longest/ms)
	}
}

// C2: a slide that takes a link seconds holds up neither sound nor a camera: that goes on meanwhile, as large as there is room for, and
// the slide is there before the next one.
func TestCameraBesideSlides(t *testing.T) {
	suite.SkipIfShort(t)
	for _, rate := range []int64{700e3, 1e6, 3e6} {
		k := newCall(t, rate, 100e3, 350e3, 1200e3)
		k.p.delay, k.p.view = 20*ms, newViewer(k.c)
		b := k.join(3, theirs)
		track, s := b.video("1", 0x33330001, 0x33330002)
		leg := k.c.slot(3, rtp.KindVideo, vp8)
		leg.Bind(track, k.now)
		leg.SetView(forward.View{Pixels: 1280 * 720, Screen: true}, k.now)
		asked, late, last, still := 0, 0, mono.Time(0), time.Duration(0)
		for i := range 60 {
			keys := b.pli()
			asked += keys
			s.screen(i, keys > 0)
			if i == every {
				k.p.longest, k.p.lost, k.p.view.shown, last = 0, 0, nil, k.now
			}
			k.run(sec, nil)
			if i%every == every-1 && int(leg.Health(k.now).Packets) < len(s.history) {
				late++
			}
		}
		for _, at := range append(k.p.view.shown, k.now) {
			still = max(still, at.Sub(last))
			last = at
		}
		t.Logf("%d kbit/s: %d of 5 slides late, %d key frames asked for, %d of the camera; it shows %d pictures and stands still for %d ms; %d lost, %d packets given up, longest wait %d ms",
			rate/1000, late, asked, k.router.Counters.KeyRequestsOut, len(k.p.view.shown), int64(still/ms), k.p.lost, k.router.Counters.PacerDropped, int64(k.p.longest/ms))
		if late > 0 || asked > 0 || k.p.longest > 400*ms {
			t.Errorf("%d kbit/s: %d of 5 slides are late, %d key frames asked for, sound waits %d ms", rate/1000, late, asked, k.p.longest/ms)
		}
		if still > 500*ms {
			t.Errorf("%d kbit/s: the camera stands still for %d ms", rate/1000, still/ms)
		}
	}
}

// Probes that begin with a picture, which leaves in one go, prove no more than the link carries: a layer that it has no room for is
// never tried.
func TestProbesProveNoMoreThanThereIs(t *testing.T) {
	suite.SkipIfShort(t)
	for _, link := range []int64{1400e3, 1500e3, 1600e3, 1700e3} {
		k := newCall(t, link, 150e3, 1000e3, 2000e3)
		k.p.delay, k.p.back = 50*ms, 50*ms
		k.run(5*sec, nil)
		most := bwe.Bitrate(0)
		k.run(40*sec, func() bool {
			most = max(most, k.c.peer.Estimate())
			return false
		})
		if most > bwe.Bitrate(link)*6/5 {
			t.Errorf("a link of %d bit/s is taken for one of %.0f", link, most)
		}
	}
}
