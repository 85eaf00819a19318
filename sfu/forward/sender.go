package forward

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const (
	adaptInterval = 100 * time.Millisecond // layers are shared out anew so often at most,
	adaptAtOnce   = 20 * time.Millisecond  // or so often while a queue stands
	probePackets  = 32                     // of a probe in one go
	maxRepairs    = 512                    // most packets that are sent again without anything new: a few times what a second of loss takes

	// A link is judged by what it was seen to carry, so at first something must be sent: this long the lowest layer of everything
	// goes out, whatever the estimate says. A peer that has not reported by the end of it never will.
	settling = 2 * time.Second

	// startRate is what a link is taken for before anything is known of it: room for a picture that one can make out, and sound.
	// openingRate is what may leave all the same while it settles: without something sent nothing becomes known.
	startRate   = 600 * bwe.Kbps
	openingRate = 2 * bwe.Mbps
)

// sender is what is known of the link to one peer, and what is done about it. A peer that says nothing of its link is sent at once
// all that it can show.
type sender struct {
	// Every packet uses the fields up to pace.
	est        *bwe.Estimator // nil before anything is sent
	since      mono.Time      // when the first packet left under it
	adaptAt    mono.Time      // when layers may be allocated again
	repairs    int            // packets that may be retransmitted before more is sent
	holdBudget int            // bytes; see frameHold
	pace       pacer

	heard mono.Time // when the first report came; 0: there was none
	told  mono.Time // when the last one came
	full  mono.Time // when a queue of ours stood on the path last; 0: never

	heldReports int // since video began to wait for a queue to drain

	budget      repairBudget
	sendsParity bool
	brake       redundancyBrake
	probes      uint8   // packets of the history that the last probes have used
	losses      tally   // of pictures, by receiver reports
	held        []echo  // repairs that wait for room, the oldest first
	echoes      []echo  // what goes a second time, the next one first
	copies      *copies // what left last on a link that loses much, else nil
}

// tally adds up what receiver reports say of several streams: of one alone they are of few packets, and few are lost by chance.
type tally struct {
	packets, lost int // lost in 1/256
}

// tallied is how many packets say something of a link.
const tallied = 100

// share returns the share that was lost in 1/256 and begins anew, once enough is known.
func (t *tally) share() (lost uint8, ok bool) {
	if t.packets < tallied {
		return 0, false
	}
	lost = uint8(t.lost / t.packets)
	*t = tally{}
	return lost, true
}

// View is how a receiver shows a leg.
type View struct {
	Pixels          uint32 // 0: not at all, and nothing is sent
	Pinned, Speaker bool
	Screen          bool
}

// unknownPixels is taken until the receiver has said how it shows a leg.
const unknownPixels = 1280 * 720

// SetView says how the receiver shows the leg. What is sent follows at once.
func (l *Leg) SetView(v View, now mono.Time) {
	l.view = v
	if l.track == nil {
		return
	}
	l.track.review(now)
	l.peer.adapt(now)
	l.askKey(now)
}

// estimator returns the estimator of the peer's link.
func (p *Peer) estimator() *bwe.Estimator {
	if p.out.est == nil {
		p.out.est = bwe.New(bwe.Config{Start: startRate})
	}
	return p.out.est
}

// Estimate returns what the peer's link is taken to carry, and 0 if nothing is known of it.
func (p *Peer) Estimate() bwe.Bitrate {
	if p.out.est == nil {
		return 0
	}
	return p.out.est.Target()
}

// transmitted notes a packet that left as number of the stream ssrc, under the peer's current transport-wide number. It returns the
// estimator's id of it, 0 without one.
func (l *Leg) transmitted(ssrc uint32, number int64, size int, probe bwe.ProbeID, now mono.Time) (id int64) {
	p := l.peer
	if p.out.est == nil || l.isUnreported() {
		return 0
	}
	if p.out.since == 0 {
		p.out.since = now
	}
	if p.stream {
		id = p.out.est.SentStream(ssrc, uint16(number), size, probe, now)
	} else {
		id = p.out.est.Sent(p.transportSeq, size, probe, now)
	}
	p.out.pace.spend(size)
	return id
}

// hold lets a packet wait until the link has room. What waits of a layer is given up when another one begins, and when there is no
// end of it the picture is given up until the next key frame.
func (p *Peer) hold(x queued, now mono.Time) {
	if x.verdict == layer.Begin {
		p.router.Counters.PacerDropped += uint64(p.out.pace.drop(x.leg, now))
		p.out.forgetHeld(x.leg)
	}
	if p.out.pace.put(x, now) {
		p.router.Counters.Paced++
		p.router.timers.sooner(p, p.out.pace.next())
		return
	}
	p.router.Counters.PacerDropped += uint64(p.out.pace.drop(x.leg, now)) + 1
	x.leg.restart(now)
	x.leg.askKey(now)
}

// overflowed says that what was lost of late found no room in a full queue: to send more is no answer to that.
func (o *sender) overflowed(now mono.Time) bool { return o.full != 0 && now.Sub(o.full) < settling }

// narrow says that what is sent now is at the cost of something else.
func (o *sender) narrow(now mono.Time) bool {
	return o.est != nil && (o.pace.waits() || o.pace.opened != 0 && now.Sub(o.pace.opened) < time.Second || !o.pace.spares(now))
}

// onFeedback takes a report on the arrival of what was sent.
func (p *Peer) onFeedback(f rtcp.TWCC, now mono.Time) {
	if p.out.est == nil || p.stream {
		return
	}
	prefetch.Object(p.out.est)
	p.out.est.TransportFeedback(f, now)
	p.out.updateHoldBudget(now)
	p.router.news = true
}

// onStreamFeedback is onFeedback for a peer that tells of arrivals by stream.
func (p *Peer) onStreamFeedback(f rtcp.CCFB, now mono.Time) {
	if p.out.est == nil || !p.stream {
		return
	}
	p.out.est.StreamFeedback(f, now)
	p.out.updateHoldBudget(now)
	p.router.news = true
}

// reported acts on news of the link.
func (p *Peer) reported(now mono.Time) {
	if p.out.told = now; p.out.heard == 0 {
		p.out.heard = now
	}
	if p.out.heldReports++; !p.out.est.Draining() {
		p.out.heldReports = 0
	}
	p.repairLost(now)
	if at := p.out.adaptAt; now >= at || p.out.est.Congested() && now >= at.Add(adaptAtOnce-adaptInterval) {
		p.adapt(now)
		for _, l := range p.legs {
			if l.sel.Target() != layer.None {
				l.askKey(now) // not with its next packet, which may be a whole picture later
			}
		}
	}
	p.router.timers.sooner(p, p.pump(now))
}

// pump lets leave what may, and returns when to look again.
func (p *Peer) pump(now mono.Time) mono.Time {
	o := &p.out
	if o.est == nil {
		return mono.Never
	}
	if o.heard == 0 {
		return mono.Never
	}
	next := o.est.Tick(now)
	if o.est.Draining() {
		o.full = now
	}
	// A peer that has not said anything for so long does not tell any more when the path is free.
	o.pace.set(o.est.PacingRate(), o.est.Congested() && now.Sub(o.told) < settling, now)
	heldTo := p.sendHeld(now)
	p.sendPaced(now)
	if !o.pace.waits() || o.est.Starting() && !o.pace.shut {
		p.probe(now)
	}
	if next = max(next, now.Add(time.Millisecond)); next > now.Add(transport.Grain) && next != mono.Never {
		next = transport.Coarse(next)
	}
	return min(next, heldTo, o.pace.next())
}

// sendPaced sends what waited in the pacer, as far as there is room for it.
func (p *Peer) sendPaced(now mono.Time) {
	for {
		x, ok := p.out.pace.take(now)
		if !ok {
			return
		}
		if x.leg.slides && x.verdict != layer.Drop {
			x.leg.noteScreenPacket(&x, now)
		}
		p.release(&x, now)
	}
}

// release sends what has waited.
func (p *Peer) release(x *queued, now mono.Time) {
	if x.id == x.from.id && p.sess.Ready() {
		x.leg.apply(x.from, &x.p, x.verdict, x.stamp, now)
		if x.leg.view.Screen && x.from.ring != nil {
			x.from.ring.Put(x.p.ext, x.p.buf, now) // if it is lost it is asked for from now on, seconds after it came
		}
	}
	x.p.buf.Release()
}

// SendAll sends everything that waits for room on the peer's link, whatever the link carries: the node that goes on in a moment has
// none of it, and the publisher does not send again what has arrived here.
func (p *Peer) SendAll(now mono.Time) {
	p.router.releaseHeld(now)
	p.out.pace.set(0, false, now)
	p.sendHeld(now)
	p.sendPaced(now)
}

// probe sends what the estimator wants tried, behind the media. At the start more may be shown than the link is known to carry: what
// waits for that is as good to try it with, and were it waited for, nothing more would become known.
func (p *Peer) probe(now mono.Time) {
	for range probePackets {
		pr, ok := p.out.est.Probe(now)
		if !ok {
			return
		}
		if x, ok := p.out.pace.pop(); ok {
			p.release(&x, now)
			continue
		}
		l := p.proberLeg()
		if l == nil || !l.probe(pr.ID, now) {
			return
		}
	}
}

// proberLeg is the leg that carries probes: on its retransmission stream, or where the receiver takes none between two pictures.
func (p *Peer) proberLeg() *Leg {
	var between *Leg
	for _, l := range p.legs {
		switch {
		case l.track == nil || !l.Usable() || l.stream == nil || l.kind != rtp.KindVideo:
		case l.repair != nil && l.codecs[0].RTX != 0:
			return l
		case between == nil && l.waits == 0 && (l.ended || l.sel.Current() == layer.None):
			between = l
		}
	}
	return between
}

// probe sends one packet of a probe: one of the history again, which the receiver drops as a duplicate, so that a probe is of the
// size of media; or padding, when nothing was sent of late.
func (l *Leg) probe(id bwe.ProbeID, now mono.Time) bool {
	l.peer.out.probes++
	l.peer.router.Counters.Probes++
	for i := range int64(4) { // many small ones would cost the receiver more than they show
		number := l.num.highest - (int64(l.peer.out.probes)+i)%32
		if l.again(number, 2*len(padding), id, now) > 0 {
			return true
		}
	}
	return l.pad(id, now)
}

// pad sends a packet of nothing but padding (RFC 3550 §5.1).
func (l *Leg) pad(id bwe.ProbeID, now mono.Time) bool {
	m, stream, ssrc, number := l.codecs[0], l.repair, l.rtx, int64(0)
	payloadType := m.RTX
	if l.stream.Spent() || payloadType != 0 && l.repair.Spent() {
		return false
	}
	if payloadType != 0 {
		l.repairSeq++
		number = l.repairSeq
	} else {
		if sent, ok := l.codec(l.track.codec); ok {
			m = sent
		}
		payloadType, stream, ssrc, number = m.PayloadType, l.stream, l.ssrc, l.num.insert()
	}
	empty := packet{h: rtp.Header{Padding: true}, codec: m.Codec}
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(padding))[:0]
	hdr = l.appendHeader(hdr, &empty, payloadType, ssrc, uint16(number), l.lastTS, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(stream, uint64(number), hdr, padding[:]) != nil {
		l.peer.router.Counters.SendErrors++
		return false
	}
	l.transmitted(ssrc, number, len(hdr)+len(padding), id, now)
	return true
}

// padding is the most that a packet can hold: its last byte counts it.
var padding = [255]byte{254: 255}

// retarget sees that what the leg is to have exists.
func (l *Leg) retarget(now mono.Time) {
	t := l.sel.Target()
	if now >= l.peer.out.adaptAt || l.fresh || t.Stream >= 0 && !l.track.layers[t.Stream].live(now) {
		l.peer.adapt(now)
	}
}

// adapt shares the link out between the legs.
func (p *Peer) adapt(now mono.Time) {
	p.out.adaptAt = now.Add(adaptInterval)
	r := p.router
	budget, settled := p.budget(now)
	screenIsShort := false
	r.streams, r.offers, r.targets, r.offered = r.streams[:0], r.offers[:0], r.targets[:0], r.offered[:0]
	for _, l := range p.legs {
		if l.track == nil || l.track.muted || !l.Usable() {
			continue
		}
		from := len(r.offers)
		s := bwe.Stream{Current: -1, Audio: l.kind == rtp.KindAudio}
		if s.Audio {
			r.offers = append(r.offers, bwe.Candidate{Rate: l.track.layers[0].meter.upTo(0, 0)})
			r.targets = append(r.targets, layer.Target{})
		} else {
			s.Pixels, s.Screen, s.Pinned, s.Speaker = l.view.Pixels, l.view.Screen, l.view.Pinned, l.view.Speaker
			l.candidates(now)
			if l.view.Screen {
				screenIsShort = l.adjustScreenOffers(r.offers[from:], r.targets[from:], budget) && l.view.Pixels > 0 || screenIsShort
			}
			sent := l.sel.Target() // perhaps with fewer temporal layers than were chosen, see below
			for i, t := range r.targets[from:] {
				if s.Current < 0 && t.Stream == sent.Stream && t.Spatial == sent.Spatial && t.Temporal >= sent.Temporal {
					s.Current = i
				}
			}
		}
		if len(r.offers) == from {
			continue
		}
		r.streams = append(r.streams, s)
		r.offered = append(r.offered, offered{leg: l, from: from, to: len(r.offers)})
	}
	for i, o := range r.offered {
		r.streams[i].Candidates = r.offers[o.from:o.to] // not sooner: the list moves as it grows
	}
	for len(r.choice) < len(r.streams) {
		r.choice = append(r.choice, 0)
	}
	if screenIsShort {
		restrictCameras(r.streams)
	}
	if r.reduction > 0 || p.reduction > 0 {
		findLimit(p).restrictStreams(r.streams)
	}
	p.out.est.SetFloor(sumLowestRates(r.streams))
	a := bwe.Allocate(p.out.budget.reserveRetransmissions(budget, now), r.streams, r.choice[:len(r.streams)])
	draining := p.out.est.Draining()
	// While the link settles some more is shown than it is known to carry; later on one picture, if it is not much too large, rather
	// than none.
	shown := 0
	for i, o := range r.offered {
		if r.choice[i] >= 0 && o.leg.kind == rtp.KindVideo {
			shown++
		}
	}
	for i, o := range r.offered {
		if o.leg.kind == rtp.KindAudio {
			continue
		}
		o.leg.fresh = false
		if o.leg.skipsFrames(budget) {
			o.leg.sel.SetTarget(layer.None)
			if !isShed(o.leg) {
				continue
			}
		}
		c := r.choice[i]
		if lowest := r.offers[o.from].Rate; c < 0 && r.streams[i].Pixels > 0 &&
			(!settled && a.Used < openingRate || shown == 0 && 4*(a.Used+lowest) < 5*budget) {
			c = 0
			a.Used += min(lowest, openingRate/4) // it may not be known yet
			shown++
		}
		if c < 0 && r.streams[i].Pixels > 0 && o.leg.slides && o.leg.waits > 0 {
			continue // the slide takes only what others leave, and to give it up now would cost everybody another one
		}
		if c < 0 && r.streams[i].Pixels > 0 && draining && p.out.heldReports <= 1 {
			continue // video waits anyway, and the next feedback may restore the estimate
		}
		if c < 0 {
			o.leg.sel.SetTarget(layer.None)
			if isShed(o.leg) && o.leg.waits > 0 {
				r.Counters.PacerDropped += uint64(p.out.pace.drop(o.leg, now))
				o.leg.restart(now)
			}
			continue
		}
		t := r.targets[o.from+c]
		if draining {
			t.Temporal = 0 // it waits, and all that waits is in the way of the first that can be shown again
		}
		o.leg.sel.SetTarget(t)
	}
	if p.out.budget.divide(budget, a.Used, settled); a.Need > 0 {
		a.Need += p.out.budget.rate.Floor()
	} else if screenIsShort {
		a.Need = 2 * budget
	}
	p.out.est.Want(cmp.Or(a.Need, p.allowParity(a.Used, now)), now)
	clear(r.offered)
}

// sumLowestRates returns the bitrate of the audio and the lowest layer of each visible camera. A screen can take longer.
func sumLowestRates(streams []bwe.Stream) (sum bwe.Bitrate) {
	for i := range streams {
		if s := &streams[i]; s.Audio || s.Pixels > 0 && !s.Screen {
			sum += s.Candidates[0].Rate
		}
	}
	return sum
}

// budget is what the peer may be sent, and whether that rests on more than a guess.
func (p *Peer) budget(now mono.Time) (target bwe.Bitrate, settled bool) {
	est := p.estimator()
	switch o := &p.out; {
	case o.heard == 0 && (p.ext.TransportCC == 0 && !p.stream || o.since != 0 && now.Sub(o.since) > settling):
		return bwe.Unlimited, true
	case o.heard == 0 || now.Sub(o.heard) < settling:
		return est.Target(), false
	}
	return est.Target(), true
}

// offered is a leg's part of the lists that layers are shared out by.
type offered struct {
	leg      *Leg
	from, to int
}

// candidates lists what can be sent on the leg, in the order of rates: the temporal layers of the lowest picture, and each larger
// picture whole.
func (l *Leg) candidates(now mono.Time) {
	r := l.peer.router
	t := l.track
	first, floor := true, bwe.Bitrate(0)
	for i, y := range t.layers {
		if !y.live(now) {
			continue
		}
		have := y.parser.Layers()
		spatial, temporal := int(max(have.Spatial, 1)), int(max(have.Temporal, 1))
		for s := range spatial {
			size := t.pixelsOf(i) >> (2 * (spatial - 1 - s))
			from := temporal - 1
			if first {
				from, first = 0, false
			}
			for k := from; k < temporal; k++ {
				rate := y.meter.upTo(uint8(s), uint8(k))
				if l.view.Screen {
					rate = y.meter.slides(uint8(s), uint8(k))
				}
				if !y.meter.known {
					rate = bwe.Bitrate(2 * size >> (temporal - 1 - k))
				}
				if rate <= floor { // it costs nothing more than the one below, or is not sent
					rate = floor + 1
				}
				floor = rate
				r.offers = append(r.offers, bwe.Candidate{Rate: rate, Pixels: size, Frames: uint8(30 >> (temporal - 1 - k))})
				r.targets = append(r.targets, layer.Target{Stream: int8(i), Spatial: uint8(s), Temporal: uint8(k)})
			}
		}
	}
}
