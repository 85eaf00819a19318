package forward_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/test/lab/accesslink"
)

// network is the real sender, an access link, and a receiver that behaves like Chromium.
type network struct {
	*rig
	random   *rand.Rand
	receiver *client
	link     accesslink.Link
	delay    time.Duration // of the last packet that the link has accepted
	oneWay   time.Duration // the feedback's delay
	download *cubic
	voice    *source
	videos   []*encoder

	inFlight []packet
	feedback []report
	recorder rtcp.TWCCRecorder
	streams  map[uint32]*reception
	steps    int64

	seconds []traffic // since the last reset
	resetAt mono.Time
}

// traffic counts the IP bytes of one second.
type traffic struct {
	sent, delivered float64
	delay           time.Duration // the longest
}

const (
	step       = 5 * ms
	ipOverhead = 16 + 28 // the SRTP tag, UDP and IPv4
)

var cameraLayers = []int{80e3, 350e3, 1000e3}

func newNetwork(t *testing.T, seed uint64, oneWay time.Duration) *network {
	r := newRig(t)
	n := &network{rig: r, random: rand.New(rand.NewPCG(seed, 3)), receiver: r.join(1, ours), oneWay: oneWay, streams: map[uint32]*reception{}, resetAt: r.now}
	n.setLink(accesslink.Profile{Rates: []float64{20_000}})
	var microphone *forward.Track
	microphone, n.voice = r.join(2, theirs).audio("0", micSSRC)
	n.receiver.slot(99, rtp.KindAudio, opus).Bind(microphone, r.now)
	return n
}

func (n *network) setLink(p accesslink.Profile) {
	p.Seed, p.Delay = n.random.Uint64(), float64(n.oneWay/ms)
	n.link.SetProfile(p, n.readClock())
}

func (n *network) readClock() float64 { return float64(n.now) / float64(ms) }

// newBottleneck takes kbit/s, and the depth of the buffer in milliseconds.
func newBottleneck(rate, depth float64) accesslink.Profile {
	return accesslink.Profile{Rates: []float64{rate}, Buffer: rate * depth / 8}
}

// encoder is a simulcast publisher, and the receiver's decoder for it.
type encoder struct {
	publisher *client
	track     *forward.Track
	leg       *forward.Leg
	layers    []*source
	frameSize func(layer int, key bool) int // 0 skips the frame
	wantsKey  [forward.MaxLayers]bool
	keyFrames [forward.MaxLayers]int
	decoder   decoder
	limits    []announcedLimit // every demand so far
}

func (n *network) addVideo(screen bool, frameSize func(layer int, key bool) int) *encoder {
	id := uint32(len(n.videos) + 1)
	e := &encoder{publisher: n.join(10+int(id), theirs), frameSize: frameSize, wantsKey: [...]bool{true, true, true}}
	e.track, e.layers = e.publisher.publishSimulcast(id<<16, screen)
	e.track.User = e
	e.leg = n.receiver.slot(id, rtp.KindVideo, forward.CodecMap{Codec: rtp.VP8, PayloadType: 96, RTX: 97, FEC: 49})
	e.leg.Bind(e.track, n.now)
	if screen {
		e.leg.SetView(forward.View{Pixels: 1280 * 720, Screen: true}, n.now)
	}
	e.decoder = decoder{ssrc: 1000 + id, packets: map[uint16]packet{}, requested: map[uint16]mono.Time{}}
	n.videos = append(n.videos, e)
	return e
}

func (n *network) addCamera() *encoder { return n.addCameraWith(cameraLayers) }

// addCameraWith adds a camera whose layers have the given bitrates.
func (n *network) addCameraWith(rates []int) *encoder {
	return n.addVideo(false, func(layer int, key bool) int {
		size := float64(rates[layer]) / 8 / (float64(sec) / float64(7*step)) * (0.7 + 0.6*n.random.Float64())
		if key {
			size *= 5
		}
		return int(size)
	})
}

// addScreen shares a document whose frames have one size in both layers, so that each layer's bitrate limits its
// frame rate. At rest it repeats a small frame once a second.
func (n *network) addScreen(frame int, moves func() bool) *encoder {
	var due [2]mono.Time
	return n.addVideo(true, func(layer int, key bool) int {
		if layer == 2 || n.now < due[layer] && !key {
			return 0
		}
		size, interval := frame, max([]bwe.Bitrate{400e3, 2500e3}[layer].TimeFor(int64(frame)), []time.Duration{sec / 3, sec / 15}[layer])
		if key {
			size, interval = 120_000, 2*interval
		} else if !moves() {
			size, interval = 200, sec
		}
		due[layer] = n.now.Add(interval)
		return size
	})
}

// encodeFrame puts the layer and the capture time into the frame's first packet.
func (e *encoder) encodeFrame(now mono.Time) {
	for _, pli := range reports[pliPacket](e.publisher) {
		e.wantsKey[slices.IndexFunc(e.layers, func(s *source) bool { return s.ssrc == pli.MediaSSRC })] = true
	}
	for i, s := range e.layers {
		size, head := e.frameSize(i, e.wantsKey[i]), delta
		if size == 0 {
			continue
		}
		if e.wantsKey[i] {
			head, e.wantsKey[i] = key, false
			e.keyFrames[i]++
		}
		clear(s.history)
		s.picture(head(fmt.Sprintf("%d %d ", i, now)), max(size, 40))
	}
}

// decoder shows each frame as soon as it is complete and its reference has been shown.
type decoder struct {
	ssrc        uint32
	packets     map[uint16]packet
	requested   map[uint16]mono.Time
	next, top   uint16
	started     bool
	lastPLI     mono.Time
	shown       []shownFrame
	lastShownAt mono.Time
}

type shownFrame struct {
	at, captured mono.Time
	layer        int
}

func (d *decoder) addPacket(x packet) {
	seq := x.SequenceNumber
	if x.SSRC != d.ssrc {
		if x.Padding && int(x.payload[len(x.payload)-1]) == len(x.payload) {
			return
		}
		seq, x.payload = be16(x.payload), x.payload[2:]
	}
	if !d.started {
		d.started, d.next, d.top = true, seq, seq
	}
	if int16(seq-d.next) >= 0 {
		d.packets[seq] = x
	}
	if int16(seq-d.top) > 0 {
		d.top = seq
	}
}

// decodeFrom shows the frame that starts at first, if it is complete.
func (d *decoder) decodeFrom(first uint16, now mono.Time) bool {
	head, last := d.packets[first], first
	for ; ; last++ {
		x, ok := d.packets[last]
		if !ok || last != first && x.payload[0]&0x10 != 0 {
			return false
		} else if x.Marker {
			break
		}
	}
	frame := shownFrame{at: now}
	if _, err := fmt.Sscan(string(head.payload[2:30]), &frame.layer, &frame.captured); err != nil {
		return false
	}
	for d.shown, d.lastShownAt = append(d.shown, frame), now; d.next != last+1; d.next++ {
		delete(d.packets, d.next)
		delete(d.requested, d.next)
	}
	return true
}

// decode returns the feedback that is due.
func (d *decoder) decode(now mono.Time, rtt time.Duration) (feedback []pionrtcp.Packet) {
	var missing []uint16
	for seq := d.next; d.started && int16(d.top-seq) >= 0; seq++ {
		x, ok := d.packets[seq]
		if ok && (seq == d.next || isKey(x)) && d.decodeFrom(seq, now) {
			seq, missing = d.next-1, nil
		} else if !ok && now.Sub(d.requested[seq]) > rtt+20*ms {
			missing = append(missing, seq)
		}
	}
	for _, seq := range missing {
		d.requested[seq] = now
	}
	if len(missing) > 0 {
		feedback = append(feedback, &pionrtcp.TransportLayerNack{MediaSSRC: d.ssrc, Nacks: pionrtcp.NackPairsFromSequenceNumbers(missing[:min(len(missing), 200)])})
	}
	if len(d.packets) > 0 && now.Sub(max(d.lastShownAt, d.lastPLI)) > 3*sec {
		d.lastPLI, feedback = now, append(feedback, &pionrtcp.PictureLossIndication{MediaSSRC: d.ssrc})
	}
	return feedback
}

// reception has what a receiver report needs of a stream.
type reception struct {
	reported, highest uint16
	received          int
}

// cubic is a TCP download (RFC 9438).
type cubic struct {
	window, plateau float64 // in segments
	epoch           float64 // of the last reduction; 0 in slow start
	segments        []segment
	fixed           bool // the window stays, and keeps a queue standing as BBR's does
	hyStart         bool // a queue ends slow start, as in Linux
}

type segment struct {
	sent, acknowledged float64
	lost               bool
}

func (c *cubic) advance(link *accesslink.Link, now, back float64) {
	for len(c.segments) > 0 && c.segments[0].acknowledged <= now {
		s := c.segments[0]
		switch c.segments = c.segments[1:]; {
		case c.fixed:
		case s.lost && s.sent > c.epoch:
			c.plateau, c.window, c.epoch = c.window, max(0.7*c.window, 2), now
		case s.lost:
		case c.epoch == 0 && c.hyStart && s.acknowledged-s.sent > 2*back+40:
			c.plateau, c.epoch = c.window, now-1000*math.Cbrt(c.window*0.3/0.4)
		case c.epoch == 0:
			c.window++
		default:
			target := 0.4*math.Pow((now-c.epoch)/1000-math.Cbrt(c.plateau*0.3/0.4), 3) + c.plateau
			c.window += min(max(target-c.window, 0.53), c.window/2) / c.window
		}
	}
	for len(c.segments) < int(c.window) {
		at, ok := link.Admit(1500, now)
		c.segments = append(c.segments, segment{now, max(at, now+back) + back, !ok})
	}
}

func (n *network) startDownload(hyStart bool) { n.download = &cubic{window: 10, hyStart: hyStart} }

func (n *network) play(d time.Duration) {
	for end := n.now.Add(d); n.now < end; n.steps++ {
		if n.steps%4 == 0 {
			clear(n.voice.history)
			n.voice.push(make([]byte, 80))
		}
		for i, e := range n.videos {
			if (n.steps+int64(i))%7 == 0 {
				e.encodeFrame(n.now)
			}
		}
		n.run(step)
		n.transmit()
		n.receive()
	}
}

func (n *network) transmit() {
	for int(n.now.Sub(n.resetAt)/sec) >= len(n.seconds) {
		n.seconds = append(n.seconds, traffic{})
	}
	second := &n.seconds[len(n.seconds)-1]
	for _, x := range n.receiver.take() {
		size := len(x.raw) + ipOverhead
		second.sent += float64(size)
		if at, ok := n.link.Admit(size, float64(x.at)/float64(ms)); ok {
			x.at, n.delay = mono.Time(at*float64(ms)), mono.Time(at*float64(ms)).Sub(x.at)
			n.inFlight, second.delivered = append(n.inFlight, x), second.delivered+float64(size)
			second.delay = max(second.delay, n.delay)
		}
	}
	if n.download != nil {
		n.download.advance(&n.link, n.readClock(), float64(n.oneWay/ms))
	}
	n.sent, n.moved, n.receiver.Other, n.receiver.seen, n.receiver.rtcp = nil, 0, nil, 0, nil
}

func (n *network) receive() {
	for ; len(n.inFlight) > 0 && n.inFlight[0].at <= n.now; n.inFlight = n.inFlight[1:] {
		x := n.inFlight[0]
		n.recorder.Received(be16(x.Extension(ours.TransportCC)), x.at)
		if i := int(x.SSRC%1000) - 1; i < len(n.videos) && x.SSRC < 3000 {
			n.videos[i].decoder.addPacket(x)
		}
		if n.streams[x.SSRC] == nil {
			n.streams[x.SSRC] = &reception{reported: x.SequenceNumber - 1}
		}
		n.streams[x.SSRC].highest = x.SequenceNumber
		n.streams[x.SSRC].received++
	}
	var packets []pionrtcp.Packet
	for _, e := range n.videos {
		packets = append(packets, e.decoder.decode(n.now, n.oneWay+n.delay)...)
		if s := n.streams[e.decoder.ssrc]; s != nil && n.steps%200 == 0 && s.received > 0 {
			lost := 256 - 256*s.received/int(s.highest-s.reported)
			packets = append(packets, &pionrtcp.ReceiverReport{Reports: []pionrtcp.ReceptionReport{{SSRC: e.decoder.ssrc, FractionLost: uint8(min(lost, 255))}}})
			s.reported, s.received = s.highest, 0
		}
	}
	if b, err := pionrtcp.Marshal(packets); err != nil {
		n.t.Fatal(err)
	} else if len(b) > 0 {
		n.feedback = append(n.feedback, report{n.now.Add(n.oneWay), b})
	}
	for n.steps%12 == 0 && n.recorder.Pending() {
		n.feedback = append(n.feedback, report{n.now.Add(n.oneWay), n.recorder.Append(nil, 1, 1001, 1100)})
	}
	for ; len(n.feedback) > 0 && n.feedback[0].at <= n.now; n.feedback = n.feedback[1:] {
		n.receiver.reportRaw(n.feedback[0].b)
	}
}

// outcome is what the receiver has had in a period.
type outcome struct {
	frozen          float64       // fraction of the time in gaps over 200 ms, for the worst video
	dropped         float64       // fraction of the bytes
	excess          float64       // the highest ratio of sent to delivered bytes in three seconds
	layer           float64       // mean of the first video's frames
	lag, longestLag time.Duration // of what the first video shows: the mean and the maximum
	keyFrames       int
	delay           time.Duration // on the link, which audio has too: the mean of each second's longest
}

func (o outcome) String() string {
	return fmt.Sprintf("frozen %.0f %%, dropped %.0f %%, excess %.2f, layer %.1f, lag %d ms (%d), %d key frames, delay %d ms",
		100*o.frozen, 100*o.dropped, o.excess, o.layer, o.lag/ms, o.longestLag/ms, o.keyFrames, o.delay/ms)
}

// measure plays for d.
func (n *network) measure(d time.Duration) (o outcome) {
	n.seconds, n.resetAt = nil, n.now
	for _, e := range n.videos {
		e.decoder.shown, e.keyFrames = e.decoder.shown[max(len(e.decoder.shown)-1, 0):], [forward.MaxLayers]int{}
	}
	n.play(d)
	var total traffic
	for i, s := range n.seconds {
		total = traffic{total.sent + s.sent, total.delivered + s.delivered, total.delay + s.delay}
		if i >= 2 {
			a, b := n.seconds[i-1], n.seconds[i-2]
			o.excess = max(o.excess, (s.sent+a.sent+b.sent)/max(s.delivered+a.delivered+b.delivered, 1))
		}
	}
	o.delay = time.Duration(int64(total.delay) / int64(len(n.seconds)))
	o.dropped = 1 - total.delivered/total.sent
	for i, e := range n.videos {
		last, frozen, frames := shownFrame{at: n.resetAt, captured: n.resetAt}, time.Duration(0), e.decoder.shown
		for _, f := range append(frames, shownFrame{at: n.now}) {
			gap := max(f.at.Sub(max(last.at, n.resetAt)), 0)
			if gap > 200*ms {
				frozen += gap
			}
			if i == 0 {
				o.layer += float64(f.layer) / float64(max(len(frames), 1))
				o.lag += time.Duration(float64(f.at.Add(-gap/2).Sub(last.captured)) * float64(gap) / float64(d))
				o.longestLag = max(o.longestLag, f.at.Sub(last.captured))
			}
			last = f
		}
		o.frozen = max(o.frozen, float64(frozen)/float64(d))
		o.keyFrames += e.keyFrames[0] + e.keyFrames[1] + e.keyFrames[2]
	}
	return o
}
