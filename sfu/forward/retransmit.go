package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// maxRTXCredit caps sender.rtxCredit. It is a few times the number of packets that a lossy link
// loses in a second.
const maxRTXCredit = 512

// legRepair is the state of a leg's RTX and FlexFEC streams.
type legRepair struct {
	rtxSSRC, fecSSRC uint32
	rtxSeq, fecSeq   int64 // the last extended sequence number used on each stream
	rtxStream        *transport.Stream
	parity           *parity        // the FlexFEC encoder; nil except on lossy links with a long round-trip time
	recentRTX        *[64]rtxRecord // indexed by sequence number modulo 64; nil until the first NACK
}

// rtxRecord says when a packet was last retransmitted.
type rtxRecord struct {
	seq int64
	at  mono.Time
}

// handleNACK handles a request to retransmit the packet with the sequence number wireSeq.
//
// A request within half a round-trip time of the last retransmission of that packet is ignored as a
// duplicate. A whole round-trip time would be too strict: the subscriber repeats a NACK after its
// own RTT estimate, which may be lower than ours.
func (l *Leg) handleNACK(wireSeq uint16, now mono.Time) {
	r := l.peer.router
	seq := l.rewriter.seq.extend(wireSeq)
	wait := max(l.peer.RoundTrip()/2, resendInterval)
	if l.recentRTX == nil {
		l.recentRTX = new([64]rtxRecord)
	}
	last := &l.recentRTX[uint64(seq)%uint64(len(l.recentRTX))]
	if last.seq == seq && now.Sub(last.at) < wait {
		return
	}
	// Packets from before a key frame are not worth resending while that frame is queued or the link
	// is busy. The credit stops a subscriber that requests more packets than it was sent.
	if l.queue.hasKeyFrame || seq < l.rewriter.keyFrameSeq && l.peer.out.isLinkBusy(now) || l.peer.out.rtxCredit <= 0 {
		r.Counters.RetransmitMissed++
		return
	}
	if !l.peer.out.mayRetransmit(now) {
		r.Counters.RetransmitHeld++
		l.deferRetransmission(seq, now)
		return
	}
	if l.retransmit(seq, now) {
		l.scheduleDuplicate(seq, now) // only on a lossy link
	}
}

// retransmit retransmits a packet and charges it to the retransmission budget. It reports whether
// the packet was sent.
func (l *Leg) retransmit(seq int64, now mono.Time) bool {
	r := l.peer.router
	size := l.sendRTX(seq, 0, false, now)
	if size == 0 {
		r.Counters.RetransmitMissed++
		if from := l.findUnrepairableLayer(seq); from != nil {
			from.requestKeyFrame(now)
		}
		return false
	}
	if l.recentRTX == nil {
		l.recentRTX = new([64]rtxRecord)
	}
	l.recentRTX[uint64(seq)%uint64(len(l.recentRTX))] = rtxRecord{seq: seq, at: now}
	r.Counters.Retransmitted++
	l.retransmissions++
	l.peer.out.rtxCredit--
	l.peer.out.budget.bytes += size
	l.peer.out.budget.retransmissions.credit -= int64(size)
	return true
}

// findUnrepairableLayer returns the leg's current layer if the packet with sequence number seq came
// from it, has left its history, and belongs to its latest key frame or a later frame. Otherwise it
// returns nil.
//
// The subscriber's video then stays frozen until the next key frame. The caller requests one at
// once, because libwebrtc would do so only after three seconds.
func (l *Leg) findUnrepairableLayer(seq int64) *Layer {
	span := l.rewriter.seq.findSpan(seq)
	if span == nil || l.rtxStream == nil || span.layer == nil || !l.rewriter.isForwarding(span.layer) || span.layer.ring == nil {
		return nil
	}
	from, ext := span.layer, seq-span.offset
	// While a NACK to the publisher is pending, the packet may still arrive.
	if ext < from.keyFrameCache.first || !from.ring.Past(ext) || from.nack.Next() != mono.Never {
		return nil
	}
	return from
}

// sendRTX sends a packet from the publisher's history on the RTX stream (RFC 4588). It returns the
// number of bytes sent, or 0 if the packet is unavailable or shorter than minSize.
//
// Without RTX, nothing is retransmitted. The header extensions have changed since the first
// transmission, and SRTP must not encrypt two different packets with one packet index.
func (l *Leg) sendRTX(seq int64, minSize int, isProbe bool, now mono.Time) int {
	r := l.peer.router
	span := l.rewriter.seq.findSpan(seq)
	if span == nil || span.layer == nil || l.rtxStream == nil || span.layer.ring == nil || span.layer.id != span.id || l.track == nil || l.rtxStream.Spent() {
		return 0
	}
	if isShed(l) {
		return 0
	}
	if span.parameterSets {
		if minSize > 0 || !resendParameterSets(l, span, now) {
			return 0
		}
		return maxHeader // an estimate; parameter sets are short
	}
	buf := span.layer.ring.Get(seq - span.offset)
	var h rtp.Header
	if buf == nil || len(buf.Bytes()) < minSize || !h.Parse(buf.Bytes()) {
		return 0
	}
	codec, _ := span.layer.track.up.codec(h.PayloadType) // the leg may forward another track by now
	m, ok := l.rewriter.findCodec(codec)
	if !ok || m.RTX == 0 {
		return 0
	}
	p := newPacket(buf, &h, seq, codec, &span.layer.peer.ext)
	b := buf.Bytes()[h.HeaderLen-rtp.OSNLen:]
	if span.layer.track.passThrough {
		p.info = opaqueInfo(&h)
		r.payload = appendPassThrough(append(r.payload[:0], b[:rtp.OSNLen]...), &p, m.PayloadType, seq)
		b = r.payload
	} else {
		p.info = span.layer.parser.Peek(codec, p.dependency, p.content(), h.Marker)
	}
	l.rtxSeq++
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(b))[:0]
	hdr = l.appendHeader(hdr, &p, m.RTX, l.rtxSSRC, uint16(l.rtxSeq), h.Timestamp+span.ts, span.stamp, now)

	// An RTX payload starts with the original sequence number (RFC 4588 §4). To avoid a copy, it
	// temporarily overwrites the last two bytes of the stored packet's header.
	payload := b[rtp.OSNLen:]
	patch := span.stamp.Patch(&p.info, payload)
	patch.Apply(payload)
	saved := [rtp.OSNLen]byte{b[0], b[1]}
	b[0], b[1] = byte(seq>>8), byte(seq)
	err := l.peer.sess.SendRTP(l.rtxStream, uint64(l.rtxSeq), hdr, b)
	b[0], b[1] = saved[0], saved[1]
	patch.Undo(payload)
	if err != nil {
		r.Counters.SendErrors++
		return 0
	}
	id := l.recordSent(l.rtxSSRC, l.rtxSeq, len(hdr)+len(b), now)
	if now < l.lossyUntil && !isProbe {
		l.watchForLoss(id, seq, now)
	}
	return len(hdr) + len(b)
}
