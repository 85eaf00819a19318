package forward

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// LegConfig describes one m-section on which the SFU sends to a subscriber.
type LegConfig struct {
	MID     string
	Kind    rtp.Kind
	SSRC    uint32
	RTXSSRC uint32
	FECSSRC uint32
	// Start and Timestamp are the initial sequence number and RTP timestamp. Only the low 15 bits of
	// Start are used, so that a subscriber that misses the first packets still infers the correct
	// rollover counter (RFC 3711 §3.3.1).
	Start     uint16
	Timestamp uint32
}

// CodecMap gives the payload types of one codec.
type CodecMap struct {
	Codec            rtp.Codec
	PayloadType, RTX uint8 // RTX is 0 if it was not negotiated
	FEC              uint8 // FlexFEC, the same for all codecs of an m-section; 0 if it was not negotiated
}

// A Leg sends one track at a time to one subscriber, under a constant SSRC. A packet passes through
// its three parts in this order:
//
//  1. legSelection decides whether the subscriber gets the packet.
//  2. legQueue tracks the packet if it has to wait in the subscriber's pacer.
//  3. legRewriter gives it the leg's sequence number and timestamp as it is sent.
//
// A part's fields change only through its own methods. The methods of Leg connect the parts.
type Leg struct {
	// The fields are ordered for fan.prefetchAhead: an audio packet uses those up to
	// rewriter.lastSentAt, and a video packet those up to selection.view.
	peer       *Peer
	track      *Track
	kind       rtp.Kind
	immediate  [MaxLayers]bool // for each layer, whether its packets bypass frameHold
	canSendRED bool            // the last packet was RED (RFC 2198) in a form that the subscriber accepts
	lossyUntil mono.Time       // until then, reported loss justifies RED, FEC and duplicate packets

	rewriter  legRewriter
	queue     legQueue
	selection legSelection

	legRepair
	legReports
}

// legReports holds a leg's RTCP statistics.
type legReports struct {
	packetsAtReport uint32 // the number of packets sent when the last receiver report arrived
	silence         silence
	srMid           uint32    // the middle 32 bits of the NTP time in the last sender report
	srAt            mono.Time // when that report was sent
	rtt             time.Duration

	// From the last receiver report (RFC 3550 §6.4.1).
	lost         int32 // cumulative
	fractionLost uint8
	jitter       uint32

	retransmissions uint32 // packets retransmitted on request
	keyRequests     uint32 // key frame requests from the subscriber
}

// NewLeg adds a leg that sends to p. Its MID and SSRCs never change, whichever track it forwards.
func (p *Peer) NewLeg(cfg LegConfig) *Leg {
	start := int64(cfg.Start & 0x7fff)
	l := &Leg{peer: p, kind: cfg.Kind, legRepair: legRepair{rtxSSRC: cfg.RTXSSRC, fecSSRC: cfg.FECSSRC, rtxSeq: start, fecSeq: start}}
	l.rewriter.init(cfg, start)
	l.selection.init()
	p.legs = append(p.legs, l)
	return l
}

// MID returns the MID of the leg's m-section.
func (l *Leg) MID() string { return string(l.rewriter.mid) }

// Kind returns whether the leg carries audio or video.
func (l *Leg) Kind() rtp.Kind { return l.kind }

// Track returns the track that the leg forwards, or nil.
func (l *Leg) Track() *Track { return l.track }

// SetCodecs sets the codecs that the subscriber has accepted for the leg. A leg without codecs
// sends nothing.
func (l *Leg) SetCodecs(m []CodecMap) {
	l.rewriter.setCodecs(m)
	if l.kind == rtp.KindAudio {
		for _, c := range m {
			l.peer.sess.AddAudioPayloadType(c.PayloadType)
		}
	}
}

// Usable reports whether the subscriber has accepted at least one codec for the leg.
func (l *Leg) Usable() bool { return len(l.rewriter.codecs) > 0 }

// Supports reports whether the subscriber has accepted c for the leg.
func (l *Leg) Supports(c rtp.Codec) bool {
	_, ok := l.rewriter.findCodec(c)
	return ok
}

// Bind makes the leg forward t, starting with the next audio packet or video key frame. If t is
// nil, the leg forwards nothing.
func (l *Leg) Bind(t *Track, now mono.Time) {
	if l.track == t {
		return
	}
	if l.track != nil {
		l.track.removeLeg(l, now)
	}
	l.peer.out.pace.dropLeg(l, now)
	l.track, l.immediate = t, [MaxLayers]bool{}
	l.queue.clearLateness()
	l.restart(now)
	l.selection.SetTarget(layer.None)
	if t != nil {
		t.legs = append(t.legs, l)
		l.selection.requestAllocation()
		for _, source := range t.layers {
			source.hold.budget = 0 // hold no frames until frameHold has checked the new subscriber's link
		}
		t.updateDemand(now)
		l.requestKeyFrame(now)
	}
}

// restart ends the current stream. The leg resumes with the next audio packet or video key frame.
func (l *Leg) restart(now mono.Time) {
	l.rewriter.seq.reset()
	l.selection.restart()
}

// forwardPending handles the packets that a layer has received since the last flush. Each is sent,
// queued in the pacer, or dropped.
func (l *Leg) forwardPending(from *Layer, now mono.Time) {
	packets, size := from.pending, 0
	if l.kind == rtp.KindVideo {
		packets, size = from.hold.assignPackets(from, l)
	}
	if !l.peer.sess.Ready() || l.rewriter.stream == nil && !l.openStreams() {
		return
	}
	// If the SRTP lease has run out, drop the packets before they get sequence numbers. Otherwise the
	// gap could grow until the subscriber can no longer infer the rollover counter.
	if l.rewriter.stream.Spent() {
		l.peer.router.Counters.SendErrors += uint64(len(packets))
		return
	}
	if l.kind == rtp.KindVideo {
		l.refreshAllocation(now)
	}
	pace := &l.peer.out.pace
	sendNow := l.kind == rtp.KindAudio || pace.canSendBurst(l, size, now)
	for i := range packets {
		p := &packets[i]
		if l.rewriter.isForwarding(from) && l.rewriter.seq.isTooFarAhead(p.ext) {
			l.restart(now)
		}
		// On a congested link, a late packet from before the last key frame would only delay newer video.
		if !sendNow && p.ext < from.keyFrameCache.first && p.ext <= l.rewriter.seq.seen && l.rewriter.isForwarding(from) && !pace.canSendNow(l, now) {
			l.peer.router.Counters.Late++
			continue
		}
		verdict, stamp := l.selectPacket(from, p, now)
		// A dropped packet is queued too if earlier packets of its layer may be waiting, because
		// sequence numbers are assigned in order.
		dropNow := verdict == layer.Drop && (l.queue.packets == 0 || !l.queue.hasKeyFrame && !l.rewriter.isForwarding(from))
		if sendNow || dropNow || pace.canSendNow(l, now) {
			l.applyVerdict(from, p, verdict, stamp, now)
			continue
		}
		p.queued = true
		l.peer.enqueuePacket(queuedPacket{leg: l, from: from, id: from.id, p: *p, verdict: verdict, stamp: stamp, at: now}, now)
	}
}

// applyVerdict sends or skips a packet, as layer selection has decided. For a queued packet, it
// runs when the packet leaves the pacer.
func (l *Leg) applyVerdict(from *Layer, p *packet, verdict layer.Verdict, stamp layer.Stamp, now mono.Time) {
	isCurrent := l.rewriter.isForwarding(from)
	switch {
	case verdict == layer.Begin || verdict == layer.Send && !isCurrent:
		l.selection.stopWaiting()
		l.rewriter.startLayer(from, p, stamp, now)
		insertParameterSets(l, from, p, now)
		l.sendPacket(p, stamp, now)
	case verdict == layer.Send:
		if p.info.Key {
			insertParameterSets(l, from, p, now)
		}
		l.sendPacket(p, stamp, now)
	case isCurrent:
		l.skipPacket(p, now)
	}
}

// Close unbinds the leg and removes it from its subscriber.
func (l *Leg) Close(now mono.Time) {
	l.Bind(nil, now)
	for i, x := range l.peer.legs {
		if x == l {
			l.peer.legs = slices.Delete(l.peer.legs, i, i+1)
			break
		}
	}
	l.rewriter.releaseSpans()
}
