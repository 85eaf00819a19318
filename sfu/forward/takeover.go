package forward

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// restoredPercent is the share of the last bandwidth estimate with which a restored peer starts.
const restoredPercent = 70

// After a failure the last takeoverRepair packets of each video stream are requested again. They cover a
// short outage; most older ones have reached the receivers through the previous owner. Publishers send
// retransmissions first, so only takeoverPromptRepair of them are requested before the key frame has arrived.
const (
	takeoverRepair       = 32
	takeoverPromptRepair = 8
)

// Every takeover after a failure advances each stream by a lease. On an idle stream (a free slot,
// RTX, FEC) the receiver does not see these steps, and once they add up to 2^15 it infers a wrong
// rollover counter and can never decrypt the stream again (RFC 3711 §3.3.1). From the padAfter-th
// takeover on, idle streams therefore get a padding packet with each of the next padRounds reports.
const (
	padAfter  = 3
	padRounds = 3
	padIdle   = 500 * time.Millisecond
)

// skips tracks the leases that a peer's streams have skipped.
type skips struct {
	count  uint8
	rounds uint8 // of padding that are still to be sent
}

// restoreSkips continues the count of the previous owner.
func restoreSkips(count uint8, skipped bool) skips {
	s := skips{count: count}
	if skipped && count < math.MaxUint8 {
		s.count++
	}
	if s.count >= padAfter {
		s.rounds = padRounds
	}
	return s
}

// padIdleStreams sends one round of padding, if one is due.
func padIdleStreams(p *Peer, now mono.Time) {
	if p.skips.rounds == 0 || !p.ready() {
		return
	}
	p.skips.rounds--
	for _, l := range p.legs {
		if !l.Usable() || l.rewriter.stream == nil && !l.openStreams() {
			continue
		}
		m := l.rewriter.codecs[0]
		if l.track != nil {
			if sent, ok := l.rewriter.findCodec(l.track.codec); ok {
				m = sent
			}
		}
		if (l.rewriter.lastSentAt == 0 || now.Sub(l.rewriter.lastSentAt) > padIdle) && l.queue.packets == 0 && !l.rewriter.stream.Spent() {
			sendPadding(l, l.rewriter.stream, m.PayloadType, l.rewriter.seq.insert(), now)
		}
		if l.rtxStream != nil && m.RTX != 0 && !l.rtxStream.Spent() {
			l.rtxSeq++
			sendPadding(l, l.rtxStream, m.RTX, l.rtxSeq, now)
		}
		if l.fecSSRC == 0 || m.FEC == 0 {
			continue
		}
		if fec, err := p.sess.Stream(l.fecSSRC, uint64(l.fecSeq)); err == nil && !fec.Spent() {
			l.fecSeq++
			sendPadding(l, fec, m.FEC, l.fecSeq, now)
		}
	}
}

// sendPadding sends a packet without payload on one of the leg's streams (RFC 3550 §5.1).
func sendPadding(l *Leg, s *transport.Stream, payloadType uint8, index int64, now mono.Time) {
	empty := packet{h: rtp.Header{Padding: true}}
	hdr := l.peer.sess.ReserveRTP(maxHeader + 1)[:0]
	hdr = l.appendHeader(hdr, &empty, payloadType, s.SSRC(), uint16(index), l.rewriter.lastTimestamp, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(s, uint64(index), hdr, []byte{1}) != nil {
		l.peer.router.Counters.SendErrors++
		return
	}
	l.recordSent(s.SSRC(), index, len(hdr)+1, now)
}

// RestoreView sets the view of a restored leg. Unlike SetView it leaves the choice of layers alone,
// which needs all legs of the peer.
func RestoreView(l *Leg, v View) { l.selection.setView(v) }

// ResumeLegs is called for each restored peer once all sessions of its conference are active. If
// sequence numbers were skipped, it requests a key frame of every layer that p receives, repeatedly
// until it arrives: a receiver cannot repair so long a gap.
func ResumeLegs(p *Peer, skipped bool, now mono.Time) {
	for _, l := range p.legs {
		if l.kind != rtp.KindVideo || l.track == nil {
			continue
		}
		if l.track.lowerAt == 0 {
			l.track.updateDemand(now)
		}
		if from := l.rewriter.seq.layer; from != nil && skipped {
			from.requestKeyFrame(now)
			repeatKeyRequestEarly(from, now)
		} else {
			l.requestKeyFrame(now)
		}
	}
}

// repeatKeyRequestEarly shortens the wait before a takeover's key frame request is first repeated.
// It leaves together with the nomination, and a client that has not yet switched pairs can drop it.
func repeatKeyRequestEarly(l *Layer, now mono.Time) {
	if l.keyWanted && l.keyAt == now {
		l.keyDue = min(l.keyDue, now.Add(keySpacing).Add(2*l.peer.RoundTrip()))
		l.peer.router.timers.sooner(l.peer, l.keyDue)
	}
}
