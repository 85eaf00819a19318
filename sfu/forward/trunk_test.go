package forward_test

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/tap"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// trunkWire is one direction of a trunk. It does not allocate once it has its size.
type trunkWire struct {
	arena []byte
	ends  []int
	down  bool
	batch [1]udp.Datagram
}

func (w *trunkWire) Reserve(n int) []byte {
	w.arena = slices.Grow(w.arena, n)
	return w.arena[len(w.arena):][:n]
}

func (*trunkWire) PassToShard(int, *udp.Datagram) bool { return false }

func (w *trunkWire) Commit(n int, _ udp.Path) {
	if !w.down {
		w.arena = w.arena[:len(w.arena)+n]
		w.ends = append(w.ends, len(w.arena))
	}
}

// deliver reports whether there was anything to deliver.
func (w *trunkWire) deliver(to *rig) bool {
	start := 0
	for _, end := range w.ends {
		w.batch[0].Data, start = w.arena[start:end], end
		to.mux.Receive(w.batch[:], to.now)
	}
	to.router.Flush(to.now)
	to.pump()
	w.arena, w.ends = w.arena[:0], w.ends[:0]
	return start > 0
}

// nodes are a publisher's node and an edge that pulls from it.
type nodes struct {
	origin, edge     *rig
	toEdge, toOrigin trunkWire
	pulls            uint64
}

func newNodes(t testing.TB) *nodes { return connectNodes(newRig(t), newRig(t)) }

func connectNodes(origin, edge *rig) *nodes {
	n := &nodes{origin: origin, edge: edge}
	n.edge.now = n.edge.now.Add(77 * sec) // the nodes' clocks are unrelated
	n.origin.router.Trunks().Enable(0, &n.toEdge, nil)
	n.edge.router.Trunks().Enable(0, &n.toOrigin, nil)
	n.addKey(1)
	return n
}

func (n *nodes) addKey(id byte) {
	secret := [trunk.SecretSize]byte{id, 4: id, 20: id + 1}
	n.origin.router.Trunks().AddKey(trunk.NewKey(secret, false), "", netip.AddrPort{})
	n.edge.router.Trunks().AddKey(trunk.NewKey(secret, true), "origin", serverAddr)
}

// pull offers tr on the origin and returns it as the edge has it.
func (n *nodes) pull(tr *forward.Track, speakers forward.Speakers) *forward.Pull {
	n.pulls++
	n.origin.router.Trunks().Offer(tr, n.pulls, n.origin.now)
	st := tr.State(n.origin.now)
	p := n.edge.router.Trunks().NewPull(n.pulls, forward.TrackConfig{Kind: st.Kind, Codecs: st.Codecs, RIDs: st.RIDs, Speaker: speakers, SpeakerID: 1})
	p.SetSource("origin", 0, n.pulls)
	return p
}

func (n *nodes) run(d time.Duration) {
	for ; d > 0; d -= 5 * ms {
		for n.toEdge.deliver(n.edge) || n.toOrigin.deliver(n.origin) {
		}
		n.origin.run(5 * ms)
		n.edge.run(5 * ms)
	}
}

func (n *nodes) push(s *source, payload []byte, ext ...element) {
	s.push(payload, ext...)
	n.run(10 * ms)
}

func (n *nodes) setDown(down bool) { n.toEdge.down, n.toOrigin.down = down, down }

// watchCamera returns a camera on the origin and a subscriber on the edge that has its key frame.
func watchCamera(t testing.TB) (n *nodes, src *source, viewer *client) {
	n = newNodes(t)
	tr, src := n.origin.join(1, theirs).video("1", cameraSSRC, cameraRTX)
	viewer = n.edge.join(2, unreporting)
	viewer.slot(1, rtp.KindVideo, vp8).Bind(n.pull(tr, nil).Track(), n.edge.now)
	n.run(50 * ms)
	n.push(src, key("begin"))
	if got := texts(viewer.take()); !slices.Equal(got, []string{"begin"}) {
		t.Fatalf("the subscriber received %q", got)
	}
	return n, src, viewer
}

func TestTrunkForwardsOnlyWhileWatched(t *testing.T) {
	n := newNodes(t)
	pub := n.origin.join(1, theirs)
	tr, src := pub.video("1", cameraSSRC, cameraRTX)
	p := n.pull(tr, nil)
	n.push(src, key("unwatched"))
	n.run(sec)
	if sent := n.origin.router.Trunks().Stats().Sent + n.edge.router.Trunks().Stats().Sent; sent != 0 {
		t.Fatalf("%d datagrams crossed for a track without subscribers", sent)
	}

	viewer := n.edge.join(2, unreporting)
	leg := viewer.slot(1, rtp.KindVideo, vp8)
	leg.Bind(p.Track(), n.edge.now)
	n.push(src, delta("before the key frame"))
	n.push(src, delta("before the key frame"))
	n.run(50 * ms)
	if pub.pli() == 0 {
		t.Error("no key frame was requested")
	}
	large := string(make([]byte, 1400))
	n.push(src, key("begin"), element{8, []byte("descriptor")})
	n.push(src, delta(large), element{7, []byte{3}})
	got := viewer.take()
	if d := cmp.Diff([]string{"begin", large}, texts(got)); d != "" {
		t.Fatal(d)
	}
	if string(got[0].Extension(14)) != "descriptor" || got[1].Extension(13)[0] != 3 {
		t.Error("header extensions were not forwarded")
	}

	leg.Bind(nil, n.edge.now)
	n.run(20 * ms)
	if st := n.origin.router.Trunks().Stats(); st.TracksSent != 0 || st.Split != 1 {
		t.Errorf("after the last subscriber: %+v", st)
	}
	p.Close(n.edge.now)
	if n.edge.pool.InUse() != 0 {
		t.Errorf("%d buffers left", n.edge.pool.InUse())
	}
}

func TestTrunkRetransmitsLostPackets(t *testing.T) {
	n, src, viewer := watchCamera(t)
	n.setDown(true)
	n.push(src, delta("lost"))
	n.setDown(false)
	n.push(src, delta("next"))
	n.run(100 * ms)
	if d := cmp.Diff([]string{"next", "lost"}, texts(viewer.take())); d != "" {
		t.Error(d)
	}
	if nacks := reports[*pionrtcp.TransportLayerNack](src.c); len(nacks) != 0 {
		t.Error("the publisher was asked for a packet that its node had")
	}
}

func TestTrunkHealsAfterOutage(t *testing.T) {
	for _, outage := range []time.Duration{2 * sec, 20 * sec} { // shorter and longer than a feed's lifetime
		n, src, viewer := watchCamera(t)
		n.setDown(true)
		for range int64(outage / (10 * ms)) {
			n.push(src, delta("lost"))
		}
		if n.edge.router.Trunks().Unanswered("origin", n.edge.now) < outage/3 {
			t.Error("the outage was not noticed")
		}
		src.c.pli()
		n.setDown(false)
		for i := 0; src.c.pli() == 0; i++ {
			if n.push(src, delta("undecodable")); i > 40 {
				t.Fatalf("no key frame request 400 ms after an outage of %d s", outage/sec)
			}
		}
		n.push(src, key("again"))
		if d := cmp.Diff([]string{"again"}, texts(viewer.take())); d != "" {
			t.Error(d)
		}
	}
}

func TestTrunkChangesKeyWithoutLoss(t *testing.T) {
	n, src, viewer := watchCamera(t)
	n.addKey(2)
	for i := range 300 {
		if n.push(src, delta("frame")); i == 150 {
			n.origin.router.Trunks().RemoveKey(1 << 24)
			n.edge.router.Trunks().RemoveKey(1<<24 | 1)
		}
	}
	if got := len(of(viewer.take(), 1001)); got != 300 {
		t.Errorf("%d of 300 packets", got)
	}
}

func TestTrunkResumesAtOnceWithNewKey(t *testing.T) {
	n, src, viewer := watchCamera(t)
	n.origin.router.Trunks().RemoveKey(1 << 24)
	n.addKey(2)
	n.run(10 * ms)
	n.push(src, delta("frame"))
	if got := texts(viewer.take()); !slices.Equal(got, []string{"frame"}) {
		t.Errorf("received %q", got)
	}
}

func TestTrunkStopsWhenTrackIsRenamed(t *testing.T) {
	n := newNodes(t)
	tr, src := n.origin.join(1, theirs).audio("0", micSSRC)
	viewer := n.edge.join(2, ours)
	viewer.slot(1, rtp.KindAudio, opus).Bind(n.pull(tr, nil).Track(), n.edge.now)
	n.run(20 * ms)
	n.push(src, []byte("  main room"))
	n.origin.router.Trunks().Offer(tr, 99, n.origin.now)
	for range 200 {
		n.push(src, []byte("  breakout"))
	}
	if d := cmp.Diff([]string{"main room"}, texts(viewer.take())); d != "" {
		t.Error(d)
	}
}

func TestTrunkCarriesOnlyWantedLayers(t *testing.T) {
	n := newNodes(t)
	tr, layers := n.origin.join(1, theirs).camera(cameraSSRC)
	remote := n.pull(tr, nil).Track()
	viewer := n.edge.join(2, unreporting)
	leg := viewer.slot(1, rtp.KindVideo, vp8)
	leg.Bind(remote, n.edge.now)
	for _, step := range []struct {
		pixels uint32
		top    int
	}{{160 * 90, 0}, {1920 * 1080, 2}, {160 * 90, 0}} {
		leg.SetView(forward.View{Pixels: step.pixels}, n.edge.now)
		var before []forward.LayerStats
		for i := range 200 {
			if i == 190 {
				before = remote.Layers()
				viewer.take()
			}
			for l, s := range layers {
				n.push(s, key(fmt.Sprint(l)))
			}
		}
		for l, st := range remote.Layers() {
			if crossed := st.Packets > before[l].Packets; crossed != (l <= step.top) {
				t.Errorf("view of %d pixels: layer %d crossed: %v", step.pixels, l, crossed)
			}
		}
		if got := slices.Compact(texts(viewer.take())); !slices.Equal(got, []string{fmt.Sprint(step.top)}) || tr.Demand() != step.top {
			t.Errorf("view of %d pixels: received layers %v, demand %d", step.pixels, got, tr.Demand())
		}
	}
}

type levelCounter struct{ n int }

func (c *levelCounter) Level(uint64, uint8, bool, mono.Time) { c.n++ }
func (c *levelCounter) MissLevel(*forward.Track)             {}
func (c *levelCounter) Remove(uint64)                        {}

func TestTrunkCarriesSpeechOfUnwatchedMicrophone(t *testing.T) {
	n := newNodes(t)
	tr, src := n.origin.join(1, theirs).audio("0", micSSRC)
	var levels levelCounter
	n.pull(tr, &levels)
	n.run(20 * ms)
	for _, step := range []struct {
		level byte
		want  int
	}{{127, 0}, {0x80 | 20, 100}, {127, 150}} { // silence, speech, and its tail of 500 ms
		for range 100 {
			n.push(src, []byte("audio"), element{6, []byte{step.level}})
		}
		if levels.n != step.want {
			t.Errorf("%d levels after level %#x, want %d", levels.n, step.level, step.want)
		}
	}
}

// A sender report at the edge must give the edge's time for the timestamp of that moment.
func TestTrunkConvertsSenderReports(t *testing.T) {
	n, src, viewer := watchCamera(t)
	src.step = 900 // 10 ms
	src.c.report(&pionrtcp.SenderReport{SSRC: cameraSSRC, NTPTime: 77 << 32, RTPTime: src.ts + src.step})
	for range 150 {
		n.push(src, delta("frame"))
	}
	srs, got := reports[*pionrtcp.SenderReport](viewer), viewer.take()
	if len(srs) == 0 {
		t.Fatal("no sender report")
	}
	sr, last := srs[len(srs)-1], got[len(got)-1]
	captured := mono.Time(time.Duration(sr.NTPTime>>32)*sec + time.Duration(int64(time.Duration(sr.NTPTime&0xffffffff)*sec)>>32) + time.Duration(int32(last.Timestamp-sr.RTPTime))*sec/90000)
	if d := last.at.Sub(captured); d < -10*ms || d > 10*ms {
		t.Errorf("the report dates a packet %d ms before its arrival", d/ms)
	}
}

func TestTrunkFeedsMirrorsAndTaps(t *testing.T) {
	n := newNodes(t)
	tr, src := n.origin.join(1, theirs).video("1", cameraSSRC, cameraRTX)
	remote := n.pull(tr, nil).Track()
	shards := &pair{t: t, a: n.edge, b: newRig(t), down: forward.NewLink(64), up: forward.NewLink(64)}
	viewer := shards.b.join(3, unreporting)
	viewer.slot(1, rtp.KindVideo, vp8).Bind(shards.mirror(remote).Track(), shards.b.now)
	shards.carry()
	n.run(20 * ms)
	n.push(src, key("begin"))
	shards.carry()
	if got := texts(viewer.take()); !slices.Equal(got, []string{"begin"}) {
		t.Errorf("the other shard's subscriber received %q", got)
	}
	for range 100 {
		n.push(src, delta("frame"))
	}
	src.c.pli()
	remote.Tap(tap.NewRing(1<<16), n.edge.now)
	if n.run(200 * ms); src.c.pli() == 0 {
		t.Error("no key frame was requested for the tap")
	}
}

func TestTrunkAllocatesNothing(t *testing.T) {
	n, src, _ := watchCamera(t)
	const warm, runs = 300, 300
	payload := append(delta(""), make([]byte, 1000)...)
	var batches [][]udp.Datagram
	for range warm + runs + 1 {
		batches = append(batches, []udp.Datagram{{Data: src.next(payload), Path: udp.Path{Remote: src.c.Addr, Local: serverAddr.Addr()}}})
	}
	n.origin.null, n.edge.null = true, true
	step := func() {
		n.origin.mux.Receive(batches[0], n.origin.now)
		n.origin.router.Flush(n.origin.now)
		n.toEdge.deliver(n.edge)
		n.toOrigin.deliver(n.origin)
		for _, r := range [...]*rig{n.origin, n.edge} {
			r.now = r.now.Add(10 * ms)
			r.router.Tick(r.now)
		}
		batches = batches[1:]
	}
	for range warm {
		step()
	}
	if got := testing.AllocsPerRun(runs, step); got != 0 || n.edge.router.Counters.PacketsOut < warm+runs {
		t.Errorf("%v allocations per packet, %d packets", got, n.edge.router.Counters.PacketsOut)
	}
}

// FuzzTrunkMessage sends arbitrary authenticated messages to both ends of a pull.
func FuzzTrunkMessage(f *testing.F) {
	id := "\x00\x00\x00\x00\x00\x00\x00\x01"
	f.Add([]byte("\x01" + id + id + "\x02\x00" + id + "\x81\xcd\x00\x03\x00\x00\x00\x01\x11\x11\x00\x01\xff\xdd\x00\x03"))
	f.Add([]byte("\x02" + id))
	f.Add([]byte("\x03" + id + id + id + "\x01\x01"))
	f.Add(append([]byte("\x04"+id+"\x00\x00"+id+"\x06\x07\x08"), append(header(96, 1, 1, cameraSSRC, []element{{8, []byte("abc")}}), key("x")...)...))
	f.Add([]byte("\x05" + id + "\x00\x11\x11\x00\x01" + id + "\x00\x00\x00\x01"))
	f.Add([]byte("\x06" + id + "\x00"))
	f.Fuzz(func(t *testing.T, message []byte) {
		n, src, _ := watchCamera(t)
		n.origin.null, n.edge.null = true, true
		secret := [trunk.SecretSize]byte{9}
		for _, to := range []*rig{n.origin, n.edge} {
			var w trunkWire
			to.router.Trunks().AddKey(trunk.NewKey(secret, false), "", netip.AddrPort{})
			route := trunk.Route{Session: trunk.NewPort(0, &w).AddKey(trunk.NewKey(secret, true))}
			route.Send(nil, message)
			w.deliver(to)
		}
		n.push(src, key("after"))
		n.run(50 * ms)
	})
}
