package forward

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// LegConfig says what a leg is to its receiver: one sending section of the offer.
type LegConfig struct {
	MID     string
	Kind    rtp.Kind
	SSRC    uint32
	RTXSSRC uint32
	FECSSRC uint32
	// Start is the first sequence number, below 2^15 so that a receiver that misses the first packets guesses the rollover
	// counter right (RFC 3711 §3.3.1). Timestamp is the first timestamp.
	Start     uint16
	Timestamp uint32
}

// CodecMap gives the payload types of one codec.
type CodecMap struct {
	Codec            rtp.Codec
	PayloadType, RTX uint8 // RTX 0: not negotiated
	FEC              uint8 // of FlexFEC, the same for all codecs of a section; 0: not negotiated
}

// Leg sends one track at a time to one receiver under a constant SSRC.
type Leg struct {
	// Every packet uses these fields, which are prefetched as one range.
	peer        *Peer
	kind        rtp.Kind
	immediate   [MaxLayers]bool // by layer; see frameHold
	fresh       bool            // no layer has been chosen yet
	ended       bool            // the last packet sent ended a frame
	canSendRED  bool            // the last packet was RED that the receiver can use
	waits       int             // its packets in the peer's pacer
	num         numbering
	track       *Track
	stream      *transport.Stream
	mid         []byte
	codecs      []CodecMap
	midSpace    [4]byte     // mid is stored here if it fits
	firstCodecs [5]CodecMap // a copy, which saves a cache miss
	ssrc        uint32
	lastTS      uint32
	packets     uint32
	octets      uint32
	lastAt      mono.Time
	lossyUntil  mono.Time // until when the loss justifies redundancy

	// Every video packet also uses this one.
	sel layer.Selector

	view      View
	slides    bool      // its packets wait in the pacer's queue for screens
	beginning bool      // they include the key frame that it starts with
	keyed     int64     // number of the last key frame that it started with
	clock     int64     // clock rate of the last packet
	waiting   mono.Time // since when it waits for a key frame; 0: it does not

	screenKey uint32    // timestamp of the last key frame that left the queue for screens
	lateUntil mono.Time // see screenLate

	legRepair
	legReports
}

// legRepair is the state of a leg's retransmission and FlexFEC streams.
type legRepair struct {
	rtx, fec  uint32 // SSRCs
	repair    *transport.Stream
	parity    *parity     // nil except on lossy links with a long round-trip time
	repairSeq int64       // last number of the retransmission stream
	paritySeq int64       // and of the FlexFEC stream
	resent    *[64]resent // nil until the first NACK
}

// legReports is the RTCP state of a leg.
type legReports struct {
	reported    uint32 // Leg.packets at the last receiver report
	silence     silence
	srMid       uint32 // middle 32 bits of the NTP time in the last sender report
	srAt        mono.Time
	rtt         time.Duration
	lost        int32 // cumulative, as the receiver reports it
	fraction    uint8
	jitter      uint32
	resends     uint32 // packets retransmitted on request
	keyRequests uint32 // from the receiver
}

type resent struct {
	number int64
	at     mono.Time
}

func newSelector() (s layer.Selector) {
	s.SetTarget(layer.None)
	return s
}

// NewLeg adds a leg to the receiver p. Its identity never changes; what it shows does.
func (p *Peer) NewLeg(cfg LegConfig) *Leg {
	start := int64(cfg.Start & 0x7fff)
	l := &Leg{
		peer: p, kind: cfg.Kind, ssrc: cfg.SSRC,
		num: numbering{highest: start}, sel: newSelector(), view: View{Pixels: unknownPixels}, lastTS: cfg.Timestamp,
		legRepair: legRepair{rtx: cfg.RTXSSRC, fec: cfg.FECSSRC, repairSeq: start, paritySeq: start},
	}
	l.mid = append(l.midSpace[:0], cfg.MID...)
	p.legs = append(p.legs, l)
	return l
}

// MID returns the identification of the leg's section.
func (l *Leg) MID() string { return string(l.mid) }

// Kind returns what the leg can carry.
func (l *Leg) Kind() rtp.Kind { return l.kind }

// Track returns what the leg shows, or nil.
func (l *Leg) Track() *Track { return l.track }

// SetCodecs says which codecs the receiver takes on this leg. A leg without codecs sends nothing.
func (l *Leg) SetCodecs(m []CodecMap) {
	l.codecs = m
	copy(l.firstCodecs[:], m)
	if l.kind == rtp.KindAudio {
		for _, c := range m {
			l.peer.sess.AddAudioPayloadType(c.PayloadType)
		}
	}
}

// Usable says whether the receiver has accepted the leg.
func (l *Leg) Usable() bool { return len(l.codecs) > 0 }

// Supports says whether the receiver takes c on this leg.
func (l *Leg) Supports(c rtp.Codec) bool {
	_, ok := l.codec(c)
	return ok
}

func (l *Leg) codec(c rtp.Codec) (CodecMap, bool) {
	codecs := l.codecs
	if len(codecs) <= len(l.firstCodecs) {
		codecs = l.firstCodecs[:len(codecs)]
	}
	for _, m := range codecs {
		if m.Codec == c {
			return m, true
		}
	}
	return CodecMap{}, false
}

// Bind makes the leg show t from the next packet (audio) or key frame (video) on; nil frees it.
func (l *Leg) Bind(t *Track, now mono.Time) {
	if l.track == t {
		return
	}
	if l.track != nil {
		l.track.removeLeg(l, now)
	}
	l.peer.out.pace.drop(l, now)
	l.track, l.immediate, l.lateUntil = t, [MaxLayers]bool{}, 0
	l.restart(now)
	l.sel.SetTarget(layer.None)
	if t != nil {
		t.legs = append(t.legs, l)
		l.fresh = true
		for _, y := range t.layers {
			y.hold.budget = 0 // until the leg is classified
		}
		t.review(now)
		l.askKey(now)
	}
}

// restart makes the leg begin anew with the next packet it can begin with.
func (l *Leg) restart(now mono.Time) {
	l.num.reset()
	l.sel.Reset()
	l.waiting = 0
}

// askKey has the leg begin with the last key frame, if it waits for one and that is at hand, or asks the publisher for a new one.
// Before its receiver is connected none is of use: it would be gone by then, and the next one is not to be had at once (see
// keyInterval).
func (l *Leg) askKey(now mono.Time) {
	if l.track == nil || l.kind != rtp.KindVideo || !l.peer.ready() {
		return
	}
	if from := l.opens(now); from != nil && (now < l.peer.greetAt || l.begin(from, now)) {
		return
	}
	if l.num.layer == nil && l.sel.Target().Stream < 0 {
		l.track.RequestKey(now) // nothing is chosen yet: it will be of what there is
		return
	}
	if i, ok := l.sel.NeedsKey(); ok && i < len(l.track.layers) {
		l.track.layers[i].wantKey(now)
	}
}

// forward sends what is pending of from, as far as this leg shows it.
func (l *Leg) forward(from *Layer, now mono.Time) {
	ps, size := from.pending, 0
	if l.kind == rtp.KindVideo {
		ps, size = from.hold.assignPackets(from, l)
	}
	if !l.peer.sess.Ready() || l.stream == nil && !l.open() {
		return
	}
	if l.stream.Spent() { // before they take numbers: a receiver does not find back over too long a gap
		l.peer.router.Counters.SendErrors += uint64(len(ps))
		return
	}
	if l.kind == rtp.KindVideo {
		l.retarget(now)
	}
	atOnce := l.kind == rtp.KindAudio || l.peer.out.pace.takes(l, size, now)
	for i := range ps {
		p := &ps[i]
		if l.shows(from) && l.num.jumps(p.ext) {
			l.restart(now)
		}
		// On a congested path, a late packet from before the last key frame would only delay newer video.
		if !atOnce && p.ext < from.opening.first && p.ext <= l.num.seen && l.shows(from) && !l.peer.out.pace.open(l, now) {
			l.peer.router.Counters.Late++
			continue
		}
		v, stamp := l.choose(from, p, now)
		if atOnce || v == layer.Drop && (l.waits == 0 || !l.beginning && !l.shows(from)) || l.peer.out.pace.open(l, now) {
			l.apply(from, p, v, stamp, now)
			continue
		}
		p.queued = true
		l.peer.hold(queued{leg: l, from: from, id: from.id, p: *p, verdict: v, stamp: stamp, at: now}, now)
	}
}

// apply gives a packet of from its number, or none, and sends it.
func (l *Leg) apply(from *Layer, p *packet, v layer.Verdict, stamp layer.Stamp, now mono.Time) {
	at := l.shows(from)
	switch {
	case v == layer.Begin || v == layer.Send && !at:
		l.start(from, p, stamp, now)
		insertParameterSets(l, from, p, now)
		l.send(p, stamp, now)
	case v == layer.Send:
		if p.info.Key {
			insertParameterSets(l, from, p, now)
		}
		l.send(p, stamp, now)
	case at:
		l.leave(p, now)
	}
}

// shows says whether the leg's current span is of from, as it is bound now.
func (l *Leg) shows(from *Layer) bool { return l.num.shows(from) }

// open makes the leg's SRTP streams; they outlive every binding.
func (l *Leg) open() bool {
	s, err := l.peer.sess.Stream(l.ssrc, uint64(l.num.highest))
	if err != nil {
		return false
	}
	if l.rtx != 0 {
		if l.repair, err = l.peer.sess.Stream(l.rtx, uint64(l.repairSeq)); err != nil {
			return false
		}
	}
	l.stream = s
	return true
}

// choose says what becomes of p. Key frames are read from clear bytes; should a codec hide them, the leg starts without after a
// while rather than never.
func (l *Leg) choose(from *Layer, p *packet, now mono.Time) (layer.Verdict, layer.Stamp) {
	if l.kind == rtp.KindAudio {
		if l.shows(from) {
			return layer.Send, layer.Stamp{}
		}
		return layer.Begin, layer.Stamp{}
	}
	if l.num.layer != nil && l.num.layer.index == from.index && !l.shows(from) {
		l.restart(now) // the layer has another stream
	}
	if p.passThrough {
		return choosePassThrough(l, from, now), layer.Stamp{}
	}
	v, stamp := l.sel.Select(from.index, &p.info)
	if v != layer.Drop {
		return v, stamp
	}
	wants, ok := l.sel.NeedsKey()
	if !ok {
		l.waiting = 0
		return v, stamp
	}
	if wants != from.index {
		return v, stamp
	}
	if now >= l.peer.greetAt || !from.opening.fresh(now) {
		from.wantKey(now)
	}
	if at := l.num.layer; at != nil && l.shows(at) && at.live(now) && l.sel.Current() != layer.None {
		l.waiting = 0 // there is a picture; the better one can wait for its key frame
		return v, stamp
	}
	if l.waiting == 0 {
		l.waiting = now
	}
	if now.Sub(l.waiting) > keyPatience {
		blind := p.info
		blind.Key, blind.Start = true, true
		v, stamp = l.sel.Select(from.index, &blind)
	}
	return v, stamp
}

// start begins a new span with p: the numbers go on where they stopped, the timestamp as far as the clock has gone since.
func (l *Leg) start(from *Layer, p *packet, stamp layer.Stamp, now mono.Time) {
	clock := int64(p.codec.ClockRate())
	ts := l.lastTS
	if l.lastAt != 0 {
		gap := countTicks(now.Sub(l.lastAt), clock)
		if gap < clock/100 {
			gap = clock / 100
		}
		ts += uint32(gap)
	}
	if p.passThrough {
		ts = p.h.Timestamp
	}
	l.clock, l.waiting = clock, 0
	if p.info.Key {
		l.keyed = l.num.highest + 1
	}
	l.num.begin(from, p.ext, ts-p.h.Timestamp, stamp)
}

// send sends p under the leg's next number.
func (l *Leg) send(p *packet, stamp layer.Stamp, now mono.Time) {
	r := l.peer.router
	m, payload, ok := l.suit(p, now)
	if !ok {
		r.Counters.UnknownPayload++
		return
	}
	inOrder := p.ext > l.num.seen
	number, ts, ok := l.num.give(p.ext, stamp)
	if !ok {
		r.Counters.Late++
		return
	}
	ts += p.h.Timestamp
	if inOrder {
		l.lastTS, l.lastAt = ts, now
	}
	if p.passThrough {
		r.payload = appendPassThrough(r.payload[:0], p, m.PayloadType, number)
		payload = r.payload
	}
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(payload))[:0]
	hdr = l.appendHeader(hdr, p, m.PayloadType, l.ssrc, uint16(number), ts, stamp, now)
	patch := stamp.Patch(&p.info, payload)
	patch.Apply(payload)
	err := l.peer.sess.SendRTP(l.stream, uint64(number), hdr, payload)
	patch.Undo(payload)
	if err != nil {
		r.Counters.SendErrors++
		return
	}
	if inOrder {
		l.ended = hdr[1]&0x80 != 0
	}
	l.peer.out.repairs = min(l.peer.out.repairs+1, maxRepairs)
	l.packets++
	l.octets += uint32(len(payload))
	r.Counters.PacketsOut++
	r.Counters.BytesOut += uint64(len(hdr) + len(payload))
	if l.track != nil {
		l.track.forwarded++
	}
	id := l.transmitted(l.ssrc, number, len(hdr)+len(payload), bwe.NoProbe, now)
	if now < l.lossyUntil && l.kind == rtp.KindVideo {
		l.copied(id, number, now)
		patch.Apply(payload)
		protected := inOrder && l.protect(hdr, payload, now)
		patch.Undo(payload)
		if !protected && stamp.Marker(&p.info) && !l.peer.out.narrow(now) {
			l.echo(number, now)
		}
	} else if l.ended && l.kind == rtp.KindVideo && l.view.Screen { // the next frame may reveal its loss only after the history has dropped it
		l.copied(id, number, now)
	}
}

// leave leaves p out. If it has come late its number is given already, and an empty packet goes in its place, so that the receiver
// does not ask for it for ever.
func (l *Leg) leave(p *packet, now mono.Time) {
	number, ts, hole := l.num.leave(p.ext)
	if !hole {
		return
	}
	m, ok := l.codec(p.codec)
	if !ok {
		return
	}
	r := l.peer.router
	empty := packet{h: p.h, codec: p.codec}
	empty.h.Marker, empty.h.Padding = false, true
	hdr := l.peer.sess.ReserveRTP(maxHeader + 1)[:0]
	hdr = l.appendHeader(hdr, &empty, m.PayloadType, l.ssrc, uint16(number), ts+p.h.Timestamp, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(l.stream, uint64(number), hdr, []byte{1}) != nil {
		r.Counters.SendErrors++
		return
	}
	r.Counters.Fillers++
	l.transmitted(l.ssrc, number, len(hdr)+1, bwe.NoProbe, now)
}

// resend answers a request for the leg's number seq, unless it is a copy of one just before. Who asks again after a round trip may do
// so sooner than that by our measure of it, which is another and lags: half of it tells the two apart.
func (l *Leg) resend(seq uint16, now mono.Time) {
	r := l.peer.router
	number := l.num.extend(seq)
	wait := max(l.peer.RoundTrip()/2, resendInterval)
	if l.resent == nil {
		l.resent = new([64]resent)
	}
	last := &l.resent[uint64(number)%uint64(len(l.resent))]
	if last.number == number && now.Sub(last.at) < wait {
		return
	}
	if l.beginning || number < l.keyed && l.peer.out.narrow(now) || l.peer.out.repairs <= 0 {
		r.Counters.RetransmitMissed++
		return // of the pictures before a key frame none is missed; and who asks for more than was sent is no receiver
	}
	if !l.peer.out.mayRetransmit(now) {
		r.Counters.RetransmitHeld++
		l.later(number, now)
		return
	}
	if l.repairNow(number, now) {
		l.echo(number, now)
	}
}

// repairNow sends what was asked for.
func (l *Leg) repairNow(number int64, now mono.Time) bool {
	r := l.peer.router
	size := l.again(number, 0, bwe.NoProbe, now)
	if size == 0 {
		r.Counters.RetransmitMissed++
		if from := l.beyondRepair(number); from != nil {
			from.wantKey(now)
		}
		return false
	}
	if l.resent == nil {
		l.resent = new([64]resent)
	}
	l.resent[uint64(number)%uint64(len(l.resent))] = resent{number: number, at: now}
	r.Counters.Retransmitted++
	l.resends++
	l.peer.out.repairs--
	l.peer.out.budget.bytes += size
	l.peer.out.budget.retransmissions.credit -= int64(size)
	return true
}

// beyondRepair returns the layer that the leg shows, if number was of it and is kept no more, and no key frame has come since: the
// picture stands still then until there is one, and libwebrtc asks for it only after three seconds.
func (l *Leg) beyondRepair(number int64) *Layer {
	sp := l.num.find(number)
	if sp == nil || l.repair == nil || sp.layer == nil || !l.shows(sp.layer) || sp.layer.ring == nil {
		return nil
	}
	from, ext := sp.layer, number-sp.offset
	if ext < from.opening.first || !from.ring.Past(ext) || from.nack.Next() != mono.Never { // or it may be what the publisher is asked for
		return nil
	}
	return from
}

// again sends a packet of the history once more, over the retransmission stream (RFC 4588). Without one it cannot be: the same
// index may not be sealed twice, and the header has changed since. One shorter than least is passed over.
// It returns the size that was sent, or 0.
func (l *Leg) again(number int64, least int, probe bwe.ProbeID, now mono.Time) int {
	r := l.peer.router
	sp := l.num.find(number)
	if sp == nil || sp.layer == nil || l.repair == nil || sp.layer.ring == nil || sp.layer.id != sp.id || l.track == nil || l.repair.Spent() {
		return 0
	}
	if isShed(l) {
		return 0
	}
	if sp.parameterSets {
		if least > 0 || !resendParameterSets(l, sp, now) {
			return 0
		}
		return maxHeader // the sets are short
	}
	buf := sp.layer.ring.Get(number - sp.offset)
	var h rtp.Header
	if buf == nil || len(buf.Bytes()) < least || !h.Parse(buf.Bytes()) {
		return 0
	}
	codec, _ := sp.layer.track.up.codec(h.PayloadType) // the leg may show something else by now
	m, ok := l.codec(codec)
	if !ok || m.RTX == 0 {
		return 0
	}
	p := newPacket(buf, &h, number, codec, &sp.layer.peer.ext)
	b := buf.Bytes()[h.HeaderLen-rtp.OSNLen:]
	if sp.layer.track.passThrough {
		p.info = opaqueInfo(&h)
		r.payload = appendPassThrough(append(r.payload[:0], b[:rtp.OSNLen]...), &p, m.PayloadType, number)
		b = r.payload
	} else {
		p.info = sp.layer.parser.Peek(codec, p.dependency, p.content(), h.Marker)
	}
	l.repairSeq++
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(b))[:0]
	hdr = l.appendHeader(hdr, &p, m.RTX, l.rtx, uint16(l.repairSeq), h.Timestamp+sp.ts, sp.stamp, now)

	// The original sequence number stands in front of the payload. It is put over the last two bytes of the stored header, which
	// are put back afterwards: the payload is sealed from where it lies.
	payload := b[rtp.OSNLen:]
	patch := sp.stamp.Patch(&p.info, payload)
	patch.Apply(payload)
	keep := [rtp.OSNLen]byte{b[0], b[1]}
	b[0], b[1] = byte(number>>8), byte(number)
	err := l.peer.sess.SendRTP(l.repair, uint64(l.repairSeq), hdr, b)
	b[0], b[1] = keep[0], keep[1]
	patch.Undo(payload)
	if err != nil {
		r.Counters.SendErrors++
		return 0
	}
	id := l.transmitted(l.rtx, l.repairSeq, len(hdr)+len(b), probe, now)
	if now < l.lossyUntil && probe == bwe.NoProbe {
		l.copied(id, number, now)
	}
	return len(hdr) + len(b)
}

// Close frees the leg and takes it from its receiver.
func (l *Leg) Close(now mono.Time) {
	l.Bind(nil, now)
	for i, x := range l.peer.legs {
		if x == l {
			l.peer.legs = slices.Delete(l.peer.legs, i, i+1)
			break
		}
	}
	l.num.spans, l.num.n = nil, 0
}
