package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// legRewriter is the part of a Leg that makes the packets of changing tracks and layers look like
// one RTP stream, with one SSRC and continuous sequence numbers and timestamps.
type legRewriter struct {
	seq    numbering         // maps the publisher's sequence numbers and timestamps to the leg's
	stream *transport.Stream // the SRTP stream; nil until the first packet
	mid    []byte
	codecs []CodecMap

	// Inline storage saves a cache miss for each packet.
	inlineMID    [4]byte     // backs mid, if that fits
	inlineCodecs [5]CodecMap // a copy of codecs, if they fit

	ssrc            uint32
	packets, octets uint32 // totals for sender reports

	// These describe the newest packet. A packet that is sent out of order does not change them.
	lastTimestamp uint32
	frameEnded    bool // it had the marker bit
	lastSentAt    mono.Time

	clockRate   int64 // of the current codec, in Hz
	keyFrameSeq int64 // the sequence number at which the leg last started a layer with a key frame
}

// init sets the stream's identity. Its first packet gets the sequence number after start.
func (w *legRewriter) init(cfg LegConfig, start int64) {
	w.ssrc, w.seq.highest, w.lastTimestamp = cfg.SSRC, start, cfg.Timestamp
	w.mid = append(w.inlineMID[:0], cfg.MID...)
}

func (w *legRewriter) setStream(s *transport.Stream) { w.stream = s }

func (w *legRewriter) setCodecs(codecs []CodecMap) {
	w.codecs = codecs
	copy(w.inlineCodecs[:], codecs)
}

// findCodec returns the subscriber's payload types for c, and whether it has accepted c.
func (w *legRewriter) findCodec(c rtp.Codec) (CodecMap, bool) {
	codecs := w.codecs
	if len(codecs) <= len(w.inlineCodecs) {
		codecs = w.inlineCodecs[:len(codecs)]
	}
	for _, m := range codecs {
		if m.Codec == c {
			return m, true
		}
	}
	return CodecMap{}, false
}

// isForwarding reports whether the leg is forwarding the RTP stream that from currently receives.
func (w *legRewriter) isForwarding(from *Layer) bool { return w.seq.isForwarding(from) }

// hasLiveLayer reports whether the leg is forwarding a layer that the publisher is still sending.
func (w *legRewriter) hasLiveLayer(now mono.Time) bool {
	current := w.seq.layer
	return current != nil && w.isForwarding(current) && current.live(now)
}

// startLayer switches to another layer, whose first packet is p. The sequence numbers continue
// without a gap. The timestamp advances by the time since the last packet, and by at least 10 ms.
func (w *legRewriter) startLayer(from *Layer, p *packet, stamp layer.Stamp, now mono.Time) {
	w.clockRate = int64(p.codec.ClockRate())
	timestamp := w.lastTimestamp
	if w.lastSentAt != 0 {
		timestamp += uint32(max(countTicks(now.Sub(w.lastSentAt), w.clockRate), w.clockRate/100))
	}
	if p.passThrough { // RFC 8723 does not let the SFU change the timestamp
		timestamp = p.h.Timestamp
	}
	if p.info.Key {
		w.keyFrameSeq = w.seq.highest + 1
	}
	w.seq.startLayer(from, p.ext, timestamp-p.h.Timestamp, stamp)
}

// recordTimestamp records the rewritten timestamp of the newest packet.
func (w *legRewriter) recordTimestamp(timestamp uint32, now mono.Time) {
	w.lastTimestamp, w.lastSentAt = timestamp, now
}

// recordMarker records the marker bit of the newest packet.
func (w *legRewriter) recordMarker(marker bool) { w.frameEnded = marker }

// countPacket adds a sent packet to the totals for sender reports.
func (w *legRewriter) countPacket(payloadSize int) {
	w.packets++
	w.octets += uint32(payloadSize)
}

// restore continues the stream of a checkpoint. It skips the given count of sequence numbers, which
// the previous node may have used since.
func (w *legRewriter) restore(s *LegState, skip int64, now mono.Time) {
	w.packets, w.octets = s.Packets, s.Octets
	w.seq.highest, w.lastTimestamp, w.lastSentAt = s.Highest+skip, s.LastTS, since(s.Age, now)
}

// resumeLayer continues the layer that the leg was forwarding at the checkpoint. Call restore first.
func (w *legRewriter) resumeLayer(s *LegState, from *Layer, stamp layer.Stamp, skip int64) {
	w.clockRate = int64(from.track.codec.ClockRate())
	first := s.First
	if skip != 0 {
		first = w.seq.highest + 1 // a late packet must not get a sequence number that may have been used
	}
	w.seq.restore(from, s.Seen, first, s.Offset+skip, s.TSOffset, stamp)
}

// releaseSpans drops the references to all layers that the leg has forwarded.
func (w *legRewriter) releaseSpans() { w.seq.spans, w.seq.n = nil, 0 }

// openStreams creates the leg's SRTP streams, and reports whether that succeeded. The streams stay
// the same when the leg is bound to another track.
func (l *Leg) openStreams() bool {
	s, err := l.peer.sess.Stream(l.rewriter.ssrc, uint64(l.rewriter.seq.highest))
	if err != nil {
		return false
	}
	if l.rtxSSRC != 0 {
		if l.rtxStream, err = l.peer.sess.Stream(l.rtxSSRC, uint64(l.rtxSeq)); err != nil {
			return false
		}
	}
	l.rewriter.setStream(s)
	return true
}

// sendPacket rewrites p for the subscriber, encrypts it and sends it.
func (l *Leg) sendPacket(p *packet, stamp layer.Stamp, now mono.Time) {
	r := l.peer.router
	codec, payload, ok := l.choosePayload(p, now)
	if !ok {
		r.Counters.UnknownPayload++
		return
	}
	inOrder := p.ext > l.rewriter.seq.seen
	seq, offset, ok := l.rewriter.seq.assign(p.ext, stamp)
	if !ok {
		r.Counters.Late++
		return
	}
	ts := p.h.Timestamp + offset
	if inOrder {
		l.rewriter.recordTimestamp(ts, now)
	}
	if p.passThrough {
		r.payload = appendPassThrough(r.payload[:0], p, codec.PayloadType, seq)
		payload = r.payload
	}
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(payload))[:0]
	hdr = l.appendHeader(hdr, p, codec.PayloadType, l.rewriter.ssrc, uint16(seq), ts, stamp, now)
	patch := stamp.Patch(&p.info, payload)
	patch.Apply(payload)
	err := l.peer.sess.SendRTP(l.rewriter.stream, uint64(seq), hdr, payload)
	patch.Undo(payload)
	if err != nil {
		r.Counters.SendErrors++
		return
	}
	if inOrder {
		l.rewriter.recordMarker(hdr[1]&0x80 != 0)
	}
	l.peer.out.rtxCredit = min(l.peer.out.rtxCredit+1, maxRTXCredit)
	l.rewriter.countPacket(len(payload))
	r.Counters.PacketsOut++
	r.Counters.BytesOut += uint64(len(hdr) + len(payload))
	if l.track != nil {
		l.track.forwarded++
	}
	id := l.recordSent(l.rewriter.ssrc, seq, len(hdr)+len(payload), now)
	if now < l.lossyUntil && l.kind == rtp.KindVideo {
		// On a lossy link, retransmit the packet if feedback reports it lost, and protect it with FEC.
		// Without FEC, send the last packet of a frame twice if the link has spare capacity.
		l.watchForLoss(id, seq, now)
		patch.Apply(payload)
		protected := inOrder && l.protectWithFEC(hdr, payload, now)
		patch.Undo(payload)
		if !protected && stamp.Marker(&p.info) && !l.peer.out.isLinkBusy(now) {
			l.scheduleDuplicate(seq, now)
		}
	} else if l.rewriter.frameEnded && l.kind == rtp.KindVideo && l.selection.view.Screen {
		// Retransmit the last packet of a screen frame if feedback reports it lost. The subscriber would
		// send a NACK only after the next frame, when the packet may have left the history.
		l.watchForLoss(id, seq, now)
	}
}

// skipPacket drops p without leaving a gap in the leg's sequence numbers. If p arrived out of
// order, a sequence number was already reserved for it. A padding packet is then sent with that
// number, so that the subscriber stops sending NACKs for it.
func (l *Leg) skipPacket(p *packet, now mono.Time) {
	seq, ts, reserved := l.rewriter.seq.skip(p.ext)
	if !reserved {
		return
	}
	codec, ok := l.rewriter.findCodec(p.codec)
	if !ok {
		return
	}
	r := l.peer.router
	empty := packet{h: p.h, codec: p.codec}
	empty.h.Marker, empty.h.Padding = false, true
	hdr := l.peer.sess.ReserveRTP(maxHeader + 1)[:0]
	hdr = l.appendHeader(hdr, &empty, codec.PayloadType, l.rewriter.ssrc, uint16(seq), ts+p.h.Timestamp, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(l.rewriter.stream, uint64(seq), hdr, []byte{1}) != nil {
		r.Counters.SendErrors++
		return
	}
	r.Counters.Fillers++
	l.recordSent(l.rewriter.ssrc, seq, len(hdr)+1, now)
}
