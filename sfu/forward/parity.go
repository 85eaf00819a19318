package forward

import (
	"math"

	"github.com/sotto-edge/sotto/internal/rtp"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/flexfec"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// What is sent again comes a round trip late. Where that is long enough to be seen and much is lost, a receiver that takes FlexFEC is
// sent parity behind its pictures, from which it restores most of what is lost by itself. Parity has only what the pictures leave of
// the link: no layer is given up for it.
const (
	parityTrip  = 100 * millisecond // the least round trip for which it is worth its bytes
	parityWait  = 60 * millisecond  // a group ends after so long, or with a picture after half of it: larger ones take less parity
	parityBurst = 200 * millisecond // of its share of the link may be saved up
	parityUsual = 0.6               // of the media is what it takes at 1 Mbit/s, and what room is looked for
	parityFill  = 0.75              // of the estimate may media and parity take together: with more it would rise until a queue stands
)

// parity is the FlexFEC stream of a leg while it is in use.
type parity struct {
	stream *transport.Stream
	since  int64 // when the first packet of the group left
	group  flexfec.Group
	header [maxHeader]byte // of the packet that begins the next group
}

// allowance is what parity may take of the link to a peer.
type allowance struct {
	rate   int64 // bytes a second; 0: none is made
	credit int64 // bytes
	at     int64 // when that was reckoned
}

// take says whether size bytes may leave, and counts them if so.
func (a *allowance) take(size int, now int64) bool {
	most := max(a.rate*parityBurst/second, 2*flexfec.MaxPacket)
	a.credit, a.at = min(a.credit+a.rate*min(now-a.at, second)/second, most), now
	if a.rate == 0 || a.credit < int64(size) {
		return false
	}
	a.credit -= int64(size)
	return true
}

// allowParity gives parity what is left of budget when media has used its part, and returns the budget with which it would have
// enough, 0 if it has no use for any. All are in bit/s.
func (p *Peer) allowParity(budget, used uint64, now int64) (need uint64) {
	wanted := false
	for _, l := range p.legs {
		if l.needsParity(now) {
			wanted = true
		} else {
			l.parity = nil
		}
	}
	p.out.parity.rate = 0
	if !wanted || p.RoundTrip() < parityTrip || p.out.overflowed(now) {
		return 0
	}
	if spare := min(parityFill*float64(budget)-float64(used), float64(used)); spare > float64(used)/8 { // less would restore little
		p.out.parity.rate = int64(spare / 8)
	}
	return uint64((1 + parityUsual) * float64(used) / parityFill)
}

// needsParity says whether the leg's receiver takes parity and loses enough for it.
func (l *Leg) needsParity(now int64) bool {
	return now < l.lossyUntil && l.fec != 0 && l.Usable() && l.codecs[0].FEC != 0
}

// protect adds a packet that has just left to the leg's parity, and says whether it did. header is not valid afterwards.
func (l *Leg) protect(header, payload []byte, now int64) bool {
	if l.peer.out.parity.rate == 0 || !l.needsParity(now) || len(header)+len(payload) > flexfec.MaxPacket {
		return false
	}
	if l.parity == nil {
		s, err := l.peer.sess.Stream(l.fec, uint64(l.paritySeq))
		if err != nil {
			return false
		}
		l.parity = &parity{stream: s}
	}
	y := l.parity
	first := y.group.Empty()
	if !y.group.Add(header, payload) {
		header = append(y.header[:0], header...) // it lies among what is about to leave, where the parity goes
		l.sendParity(now)
		first = y.group.Add(header, payload)
	}
	if first {
		y.since = now
		l.peer.router.timers.sooner(l.peer, now+parityWait)
	}
	if y.group.Full() || l.ended && now-y.since >= parityWait/2 {
		l.sendParity(now)
	}
	return true
}

// sendParity ends the leg's group, and sends as much of its parity as there is room for.
func (l *Leg) sendParity(now int64) {
	p := l.peer
	for payload := range l.parity.group.Drain {
		if !p.ready() || l.parity.stream.Spent() || !l.needsParity(now) || p.out.est.Congested() || !p.out.parity.take(rtp.FixedHeaderLen+len(payload), now) {
			p.router.Counters.ParityDropped++
			continue
		}
		l.paritySeq++
		hdr := p.sess.ReserveRTP(maxHeader + len(payload))[:0]
		hdr = l.appendHeader(hdr, &packet{}, l.codecs[0].FEC, l.fec, uint16(l.paritySeq), l.lastTS, layer.Stamp{}, now)
		if p.sess.SendRTP(l.parity.stream, uint64(l.paritySeq), hdr, payload) != nil {
			p.router.Counters.SendErrors++
			continue
		}
		p.router.Counters.Parity++
		l.transmitted(l.fec, l.paritySeq, len(hdr)+len(payload), bwe.NoProbe, now)
	}
}

// sendDueParity ends the groups that have waited long enough for more, and returns when the next one has.
func (p *Peer) sendDueParity(now int64) int64 {
	next := int64(math.MaxInt64)
	for _, l := range p.legs {
		switch y := l.parity; {
		case y == nil || y.group.Empty():
		case now >= y.since+parityWait:
			l.sendParity(now)
		default:
			next = min(next, y.since+parityWait)
		}
	}
	return next
}
