package clienttest

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/layer/layertest"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// pictureEvery is the time between the pictures of an encoder.
const pictureEvery = 20 * time.Millisecond

// encoder publishes pictures of several layers, of which nothing can be read behind what end-to-end encryption leaves clear.
type encoder struct {
	track *client.LocalTrack

	mu     sync.Mutex
	frames []*layertest.Frame // of all streams
	pubs   []*layertest.Publisher
	keys   []bool // asked for, by stream
	asked  int
}

// encode starts an encoder on a track. Its streams are of the kinds of pubs.
func encode(t *testing.T, track *client.LocalTrack, pubs []layertest.Publisher) *encoder {
	t.Helper()
	e := &encoder{track: track, keys: make([]bool, len(pubs))}
	for i, p := range pubs {
		p.Stream, p.Noise = i, 60
		e.pubs = append(e.pubs, layertest.New(p, 7, &e.frames))
	}
	ctx, stop := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() { e.run(ctx, t) })
	work.Go(func() { e.listen(ctx) })
	t.Cleanup(func() {
		stop()
		work.Wait()
	})
	return e
}

func (e *encoder) run(ctx context.Context, t *testing.T) {
	tick := time.NewTicker(pictureEvery)
	defer tick.Stop()
	for n := uint32(0); ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if e.track.Layers() == 0 {
			n--
			continue
		}
		for i, p := range e.pubs {
			e.mu.Lock()
			packets := p.Next(e.keys[i])
			e.keys[i] = false
			e.mu.Unlock()
			for _, pk := range packets {
				out := &rtp.Packet{Payload: pk.Payload, Header: rtp.Header{
					Version: 2, Marker: pk.Marker, SequenceNumber: uint16(pk.Ext), Timestamp: uint32(i+1)<<30 + n*uint32(pictureEvery/time.Microsecond*9/100),
				}}
				if pk.DD != nil {
					if err := out.SetExtension(e.track.ExtensionID(irtp.URIDependencyDescriptor), pk.DD); err != nil {
						t.Error(err)
						return
					}
				}
				if err := e.track.WriteLayer(i, out); err != nil && ctx.Err() == nil && !errors.Is(err, net.ErrClosed) {
					t.Logf("write: %v", err)
				}
			}
		}
	}
}

// listen notes which streams are to have a key frame.
func (e *encoder) listen(ctx context.Context) {
	for {
		var p rtcp.Packet
		select {
		case <-ctx.Done():
			return
		case p = <-e.track.Feedback():
		}
		pli, ok := p.(*rtcp.PictureLossIndication)
		if !ok {
			continue
		}
		if i := slices.Index(e.track.SSRCs(), pli.MediaSSRC); i >= 0 {
			e.mu.Lock()
			e.keys[i] = true
			e.asked++
			e.mu.Unlock()
		}
	}
}

// decoder is the strict receiver behind a Stream.
type decoder struct {
	codec irtp.Codec
	from  *encoder
	dd    uint8 // id of the descriptor

	mu      sync.Mutex
	recv    *layertest.Receiver
	got     []client.Packet
	helped  int // key frames it had to ask for
	newest  int // picture that could be decoded
	longest int // pictures that went by without one that could be
}

// decode reads a stream until the test ends.
func decode(t *testing.T, e *encoder, c irtp.Codec, s *client.Stream) *decoder {
	t.Helper()
	d := &decoder{codec: c, from: e, dd: e.track.ExtensionID(irtp.URIDependencyDescriptor), recv: layertest.NewReceiver(t, &e.frames)}
	d.recv.Late = true
	ctx, stop := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case p, ok := <-s.Packets():
				if !ok {
					return
				}
				d.take(t, s, p)
			}
		}
	})
	t.Cleanup(func() {
		stop()
		work.Wait()
	})
	return d
}

const (
	// freeze is how many pictures may go by without one that can be decoded: 300 ms of them.
	freeze = int(300 * time.Millisecond / pictureEvery)
	// stall is after how many a decoder asks for a key frame: much longer than any repair takes.
	stall = 50
)

func (d *decoder) take(t *testing.T, s *client.Stream, p client.Packet) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.got = append(d.got, p)
	if len(p.Payload) == 0 {
		return // in the place of one that was left out
	}
	d.from.mu.Lock() // it holds the list of frames
	defer d.from.mu.Unlock()
	before := len(d.recv.Order)
	d.recv.Take(layertest.Got{TS: int(p.Timestamp), Marker: p.Marker, Payload: p.Payload, DD: p.GetExtension(d.dd), Codec: d.codec})
	gap := 0
	for _, uid := range d.recv.Order[before:] {
		// One that was missing may come much later, when a probe happens to carry it: it is behind those that were shown since.
		picture := d.from.frames[uid].Picture
		if d.newest > 0 {
			gap = max(gap, picture-d.newest)
		}
		d.newest = max(d.newest, picture)
	}
	if d.longest = max(d.longest, gap); gap > stall {
		d.helped++
		if err := s.RequestKeyFrame(); err != nil {
			t.Log(err)
		}
	}
}

// layer returns which stream, and which spatial layer of it, the last pictures decoded were of: the highest of the last few frames.
func (d *decoder) layer() (stream, spatial int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.from.mu.Lock()
	defer d.from.mu.Unlock()
	for _, uid := range d.recv.Order[max(0, len(d.recv.Order)-6):] {
		f := d.from.frames[uid]
		stream, spatial = f.Stream, max(spatial, int(f.SID))
	}
	return stream, spatial
}

func (d *decoder) decoded() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.recv.Order)
}

// lossyBy loses so many of a hundred media packets, at random, retransmissions like others.
func lossyBy(percent int, seed uint64) func(b []byte) bool {
	var mu sync.Mutex
	r := rand.New(rand.NewPCG(seed, seed))
	return func(b []byte) bool {
		mu.Lock()
		defer mu.Unlock()
		return header(b) != nil && r.IntN(100) < percent
	}
}

// Layers are switched although nothing can be read of the payload behind what end-to-end encryption leaves clear: the descriptors of
// VP8 (and whether it is a key frame) and VP9, and of other codecs nothing but the dependency descriptor. Packets are lost on both
// ways. Two receivers want something else all the time, and decode what they get by the book. Rows A3 and C1.
func TestOpaqueLayers(t *testing.T) {
	suite.SkipIfShort(t)
	t.Parallel()
	vp8 := layertest.Publisher{Codec: irtp.VP8, Temporal: 3}
	h264 := layertest.Publisher{Codec: irtp.H264, Temporal: 3, Descriptor: true, Opaque: true}
	av1 := layertest.Publisher{Codec: irtp.AV1, Spatial: 3, Temporal: 3, KSVC: true, Descriptor: true, Opaque: true}
	full := av1
	full.KSVC = false
	for name, pubs := range map[string][]layertest.Publisher{
		"vp8 in three streams":  {vp8, vp8, vp8},
		"h264 in three streams": {h264, h264, h264},
		"vp9 L3T3_KEY":          {{Codec: irtp.VP9, Spatial: 3, Temporal: 3, KSVC: true, Flexible: true}},
		"vp9 L3T3":              {{Codec: irtp.VP9, Spatial: 3, Temporal: 3}},
		"av1 L3T3_KEY":          {av1},
		"av1 L3T3":              {full},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "av1 L3T3_KEY" && !suite.Selected(suite.Timing) {
				suite.Require(t, suite.Media)
			}
			t.Parallel()
			m := newMeeting(t)
			beat := feel(t)
			c := pubs[0].Codec
			// Lines become lossy when both have begun: how a stream begins is not what is tried here.
			var begun atomic.Int32
			lossy := func(seed uint64) func([]byte) bool {
				loses := lossyBy(1, seed)
				return func(b []byte) bool { return begun.Load() == 2 && loses(b) }
			}
			ann := m.join("Ann", with(publish(client.Publication{Source: wire.Camera, Codec: c.String(), Simulcast: len(pubs) > 1}), socket(t, nil, lossy(1))))
			track := ann.Local(wire.Camera)
			e := encode(t, track, pubs)
			sizes := [][2]int{{320, 180}, {640, 360}, {1280, 720}}
			var work sync.WaitGroup
			var decoders []*decoder
			for i, order := range [][]int{{2, 0, 1, 0, 2, 1}, {0, 2, 0, 2, 1, 0}} {
				bob := m.join("Bob", with(auto, socket(t, lossy(uint64(10+i)), nil)))
				d := decode(t, e, c, bob.stream(wire.Camera))
				decoders = append(decoders, d)
				work.Go(func() {
					must.WaitFor(t, "the first pictures", func() bool { return d.decoded() > 10 })
					begun.Add(1)
					for _, want := range order {
						callWithTimeout(t, "view", func(ctx context.Context) error {
							return bob.SetViews(ctx, client.View{Track: track.ID(), Width: sizes[want][0], Height: sizes[want][1]})
						})
						must.WaitFor(t, "the layer that is due", func() bool {
							stream, spatial := d.layer()
							return max(stream, spatial) == want && d.decoded() > 10
						})
						more := d.decoded() + 30
						must.WaitFor(t, "more of it", func() bool { return d.decoded() > more })
					}
				})
			}
			work.Wait()
			// Without further loss, the retransmissions that are under way complete.
			begun.Store(0)
			for _, d := range decoders {
				more := d.decoded() + 30
				must.WaitFor(t, "frames without loss", func() bool { return d.decoded() > more })
				d.judge(t, beat.late())
			}
			e.mu.Lock()
			defer e.mu.Unlock()
			t.Logf("%d key frames asked for", e.asked)
		})
	}
}

// countUpSwitches returns how often a picture was decoded at a higher spatial layer than the one before.
// The caller holds both locks.
func (d *decoder) countUpSwitches() (n int) {
	highest := map[int]int{}
	for _, uid := range d.recv.Order {
		f := d.from.frames[uid]
		highest[f.Picture] = max(highest[f.Picture], int(f.SID))
	}
	pictures := slices.Sorted(maps.Keys(highest))
	for i := 1; i < len(pictures); i++ {
		if highest[pictures[i]] > highest[pictures[i-1]] {
			n++
		}
	}
	return n
}

// judge sees that what has come goes on forward, and could be decoded, on a machine that was late by so much at worst.
func (d *decoder) judge(t *testing.T, late time.Duration) {
	t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.from.mu.Lock()
	defer d.from.mu.Unlock()
	packets := slices.Clone(d.got)
	slices.SortStableFunc(packets, func(a, b client.Packet) int { return int(int16(a.SequenceNumber - b.SequenceNumber)) })
	lost, twice := 0, 0
	for i := 1; i < len(packets); i++ {
		p, before := packets[i], packets[i-1]
		gap := int(p.SequenceNumber-before.SequenceNumber) - 1
		lost += gap
		switch ahead := int32(p.Timestamp - before.Timestamp); {
		case gap < 0:
			t.Errorf("number %d came twice", p.SequenceNumber)
		case ahead < 0:
			t.Errorf("packet %d: the timestamp goes back by %d", p.SequenceNumber, -ahead)
		case ahead == 0 && before.Marker && gap == 0 && len(p.Payload) > 0:
			twice++
		}
	}
	// A leg that switches up to another spatial layer in the middle of a picture has already marked its end. A
	// busy machine lowers the bandwidth estimate at times, and so causes more switches than the views ask for.
	if switches := d.countUpSwitches(); twice > max(2, switches) {
		t.Errorf("%d pictures go on after their marker, with %d switches to a higher layer", twice, switches)
	}
	waiting, first := d.recv.Waiting()
	t.Logf("%d packets, %d lost for good; %d frames decoded, %d in vain, %d waiting, longest gap %d pictures, asked %d times; the machine was late by %s",
		len(packets), lost, len(d.recv.Order), d.recv.GivenUp, waiting, d.longest, d.helped, late.Round(time.Millisecond))
	if suite.Selected(suite.Timing) && d.longest > freeze+int(2*late/pictureEvery) || d.helped > 0 {
		t.Errorf("nothing to decode for %d pictures, a key frame had to be asked for %d times", d.longest, d.helped)
	}
	if n := waiting + d.recv.GivenUp; n > len(d.recv.Order)/50 {
		t.Errorf("%d of %d frames could not be decoded; one that waits is %s", n, len(d.recv.Order)+n, first)
	}
}
