package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/flexfec"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// What is sent again comes a round trip late. Where that is long enough to be seen and much is lost, a receiver that takes FlexFEC is
// sent parity behind its pictures, from which it restores most of what is lost by itself. Parity has only what the pictures leave of
// the link: no layer is given up for it.
const (
	parityTrip  = 100 * time.Millisecond // the least round trip for which it is worth its bytes
	parityWait  = 60 * time.Millisecond  // a group ends after so long, or with a picture after half of it: larger ones take less parity
	parityUsual = 0.6                    // of the media is what it takes at 1 Mbit/s, and what room is looked for
)

// parity is the FlexFEC stream of a leg while it is in use.
type parity struct {
	stream *transport.Stream
	since  mono.Time // when the first packet of the group left
	group  flexfec.Group
	header [maxHeader]byte // of the packet that begins the next group
}

// allowParity decides whether FEC is sent, and returns the target with which it would have enough room, or 0 if
// it is not wanted. used is the bitrate of the media.
func (p *Peer) allowParity(used bwe.Bitrate, now mono.Time) (need bwe.Bitrate) {
	wanted := false
	for _, l := range p.legs {
		if l.needsParity(now) {
			wanted = true
		} else {
			l.parity = nil
		}
	}
	p.out.sendsParity = false
	if !wanted || p.RoundTrip() < parityTrip || p.out.overflowedRecently(now) {
		return 0
	}
	b := &p.out.budget
	p.out.sendsParity = !b.limited || b.redundancy.rate > used/8 // less would restore little
	return (((1+parityUsual)*used + b.rate) / redundancyFill).Floor()
}

// needsParity says whether the leg's receiver takes parity and loses enough for it.
func (l *Leg) needsParity(now mono.Time) bool {
	return now < l.lossyUntil && l.fecSSRC != 0 && l.Usable() && l.rewriter.codecs[0].FEC != 0
}

// protectWithFEC adds a packet that has just left to the leg's parity, and says whether it did. header is not valid afterwards.
func (l *Leg) protectWithFEC(header, payload []byte, now mono.Time) bool {
	if !l.peer.out.sendsParity || !l.needsParity(now) || len(header)+len(payload) > flexfec.MaxPacket {
		return false
	}
	if l.parity == nil {
		s, err := l.peer.sess.Stream(l.fecSSRC, uint64(l.fecSeq))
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
		l.peer.router.timers.sooner(l.peer, now.Add(parityWait))
	}
	if y.group.Full() || l.rewriter.frameEnded && now.Sub(y.since) >= parityWait/2 {
		l.sendParity(now)
	}
	return true
}

// sendParity ends the leg's group, and sends as much of its parity as there is room for.
func (l *Leg) sendParity(now mono.Time) {
	p := l.peer
	for payload := range l.parity.group.Drain {
		if !p.ready() || l.parity.stream.Spent() || !l.needsParity(now) || p.out.est.ShouldPauseVideo() || !p.out.budget.allows(&p.out.budget.redundancy, now) {
			p.router.Counters.ParityDropped++
			continue
		}
		l.fecSeq++
		hdr := p.sess.ReserveRTP(maxHeader + len(payload))[:0]
		hdr = l.appendHeader(hdr, &packet{}, l.rewriter.codecs[0].FEC, l.fecSSRC, uint16(l.fecSeq), l.rewriter.lastTimestamp, layer.Stamp{}, now)
		if p.sess.SendRTP(l.parity.stream, uint64(l.fecSeq), hdr, payload) != nil {
			p.router.Counters.SendErrors++
			continue
		}
		p.router.Counters.Parity++
		p.out.budget.redundancy.credit -= int64(len(hdr) + len(payload))
		l.recordSent(l.fecSSRC, l.fecSeq, len(hdr)+len(payload), now)
	}
}

// sendDueParity ends the groups that have waited long enough for more, and returns when the next one has.
func (p *Peer) sendDueParity(now mono.Time) mono.Time {
	next := mono.Never
	for _, l := range p.legs {
		switch y := l.parity; {
		case y == nil || y.group.Empty():
		case now >= y.since.Add(parityWait):
			l.sendParity(now)
		default:
			next = min(next, y.since.Add(parityWait))
		}
	}
	return next
}
