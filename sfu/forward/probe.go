package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// maxProbeBurst is the most probe packets that are sent back to back.
const maxProbeBurst = 32

// maxPadding is the longest possible RTP padding. Its last byte holds its length.
var maxPadding = [255]byte{254: 255}

// sendProbes sends the probe packets that the estimator asks for. Queued media is used as probe
// traffic first. During startup, the media may exceed the estimate, and a probe that waited for an
// empty queue would never be sent.
func (p *Peer) sendProbes(now mono.Time) {
	for range maxProbeBurst {
		if p.out.est.Probe(now) == 0 {
			return
		}
		if queued, ok := p.out.pace.pop(); ok {
			p.sendQueued(&queued, now)
			continue
		}
		l := p.findProbeLeg()
		if l == nil || !l.sendProbePacket(now) {
			return
		}
	}
}

// findProbeLeg returns a video leg that can carry probe packets, or nil. It prefers a leg with RTX.
// A leg without RTX can send padding only between two frames.
func (p *Peer) findProbeLeg() *Leg {
	var betweenFrames *Leg
	for _, l := range p.legs {
		switch {
		case l.track == nil || !l.Usable() || l.rewriter.stream == nil || l.kind != rtp.KindVideo:
		case l.rtxStream != nil && l.rewriter.codecs[0].RTX != 0:
			return l
		case betweenFrames == nil && l.queue.packets == 0 && (l.rewriter.frameEnded || l.selection.Current() == layer.None):
			betweenFrames = l
		}
	}
	return betweenFrames
}

// sendProbePacket sends one probe packet, and reports whether that succeeded. It prefers to
// retransmit a recent packet, which is as large as media and which the subscriber discards as a
// duplicate. If none is available, it sends padding.
func (l *Leg) sendProbePacket(now mono.Time) bool {
	l.peer.out.probeCount++
	l.peer.router.Counters.Probes++
	for i := range int64(4) { // skip small packets, which cost the subscriber much and add little bitrate
		seq := l.rewriter.seq.highest - (int64(l.peer.out.probeCount)+i)%32
		if l.sendRTX(seq, 2*len(maxPadding), true, now) > 0 {
			return true
		}
	}
	return l.sendPaddingProbe(now)
}

// sendPaddingProbe sends a probe packet that contains only padding (RFC 3550 §5.1), on the RTX
// stream if there is one.
func (l *Leg) sendPaddingProbe(now mono.Time) bool {
	codec, stream, ssrc, seq := l.rewriter.codecs[0], l.rtxStream, l.rtxSSRC, int64(0)
	payloadType := codec.RTX
	if l.rewriter.stream.Spent() || payloadType != 0 && l.rtxStream.Spent() {
		return false
	}
	if payloadType != 0 {
		l.rtxSeq++
		seq = l.rtxSeq
	} else {
		if sent, ok := l.rewriter.findCodec(l.track.codec); ok {
			codec = sent
		}
		payloadType, stream, ssrc, seq = codec.PayloadType, l.rewriter.stream, l.rewriter.ssrc, l.rewriter.seq.insert()
	}
	empty := packet{h: rtp.Header{Padding: true}, codec: codec.Codec}
	hdr := l.peer.sess.ReserveRTP(maxHeader + len(maxPadding))[:0]
	hdr = l.appendHeader(hdr, &empty, payloadType, ssrc, uint16(seq), l.rewriter.lastTimestamp, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(stream, uint64(seq), hdr, maxPadding[:]) != nil {
		l.peer.router.Counters.SendErrors++
		return false
	}
	l.recordSent(ssrc, seq, len(hdr)+len(maxPadding), now)
	return true
}
