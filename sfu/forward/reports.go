package forward

import (
	"encoding/binary"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// maxRTCP bounds a compound that we make, so that it passes every path.
const maxRTCP = 1100

// maxReport is what a report without blocks takes at most, with the name that goes with it and the answers behind the last one.
const maxReport = 140

// maxResend bounds what one compound may cost, however many requests are in it.
const maxResend = 64

// maxFates bounds the same for reports on arrivals: how many packets they may speak of. Each one counts as some more.
const (
	maxFates   = 8192
	fatesAlone = 64
)

// RTCP takes one authenticated compound.
func (r *Router) RTCP(s *transport.Session, compound []byte, now mono.Time) {
	p, ok := s.User.(*Peer)
	if !ok && len(compound) >= 8 {
		p = findSender(s.User, binary.BigEndian.Uint32(compound[4:]))
	}
	if p == nil {
		return
	}
	r.budget, r.fates, r.hasFeedback = maxResend, maxFates, false
	it := rtcp.NewIterator(compound)
	for it.Next() {
		switch it.Type() {
		case rtcp.TypeSenderReport:
			r.Counters.ReportsIn++
			p.onSenderReport(it.Packet, now)
		case rtcp.TypeReceiverReport:
			r.Counters.ReportsIn++
			p.onReceiverReport(it.Packet, now)
		case rtcp.TypeTransportFeedback:
			p.onTransportFeedback(it.Packet, now)
		case rtcp.TypePayloadFeedback:
			p.onPayloadFeedback(it.Packet, now)
		case rtcp.TypeBYE:
			p.onGoodbye(it.Packet, now)
		case rtcp.TypeXR:
			p.onExtendedReport(it.Packet, now)
		case rtcp.TypeSDES:
			// the answer has said who it is
		default:
			r.Counters.IgnoredRTCP++
		}
	}
	if it.Malformed() {
		r.Counters.MalformedRTCP++
	}
	if r.hasFeedback {
		p.applyFeedback(now)
	}
}

func (p *Peer) onSenderReport(pkt rtcp.Packet, now mono.Time) {
	sr, ok := rtcp.ParseSenderReport(pkt)
	if !ok {
		p.router.Counters.MalformedRTCP++
		return
	}
	if l := p.layer(sr.SSRC); l != nil {
		l.reception.SenderReport(sr.NTP, sr.RTPTime, now)
		p.clock.compare(sr.NTP, p.router.readNTP(now))
		for _, m := range l.track.mirrors {
			m.report(l)
		}
		if x := l.track.tap; x != nil {
			x.report(l)
		}
	}
	p.onReportBlocks(sr.Blocks, now)
}

func (p *Peer) onReceiverReport(pkt rtcp.Packet, now mono.Time) {
	rr, ok := rtcp.ParseReceiverReport(pkt)
	if !ok {
		p.router.Counters.MalformedRTCP++
		return
	}
	p.onReportBlocks(rr.Blocks, now)
}

// layer finds the layer of a media stream.
func (p *Peer) layer(ssrc uint32) *Layer {
	for i := range p.in {
		if in := &p.in[i]; in.ssrc == ssrc && !in.repair && in.layer.bound {
			return in.layer
		}
	}
	return nil
}

// leg finds the leg that sends the stream ssrc.
func (p *Peer) leg(ssrc uint32) *Leg {
	for _, l := range p.legs {
		if l.rewriter.ssrc == ssrc {
			return l
		}
	}
	return nil
}

func (p *Peer) onReportBlocks(blocks rtcp.ReportBlocks, now mono.Time) {
	for b := range blocks.All {
		l := p.leg(b.SSRC)
		if l == nil {
			continue
		}
		l.fractionLost, l.lost, l.jitter = b.FractionLost, b.CumulativeLost, b.Jitter
		if l.kind == rtp.KindAudio && p.out.brake.checkOverload(l, b, now) {
			l.lossyUntil = 0
		} else if b.FractionLost >= redFraction && (l.kind == rtp.KindAudio || !l.peer.out.overflowedRecently(now)) {
			l.lossyUntil = now.Add(redPatience)
		}
		if l.kind == rtp.KindAudio && l.track != nil && (!l.canSendRED || now >= l.lossyUntil) {
			l.track.noteListenerLoss(b.FractionLost, now)
		}
		if l.kind == rtp.KindVideo {
			n := int(l.rewriter.packets - l.packetsAtReport)
			l.packetsAtReport = l.rewriter.packets
			p.out.videoLoss.packets += n
			p.out.videoLoss.lost += n * int(b.FractionLost)
		}
		if b.LastSR != 0 && b.LastSR == l.srMid {
			delay := measureTicks(int64(b.DelaySinceLastSR), compactNTPRate)
			if rtt := p.sess.Arrived().Sub(l.srAt) - delay; rtt >= 0 && rtt < 10*time.Second {
				l.rtt, p.rtt = rtt, rtt
			}
		}
	}
	lost, ok := p.out.videoLoss.takeFraction()
	if !ok || p.out.est == nil || !p.out.est.ReceiverReport(lost, now) {
		return
	}
	p.router.hasFeedback, p.out.lastDrainingAt = true, now
	for _, l := range p.legs {
		if l.kind == rtp.KindVideo {
			l.lossyUntil = 0 // to send more is no answer to that
		}
	}
}

func (p *Peer) onTransportFeedback(pkt rtcp.Packet, now mono.Time) {
	r := p.router
	switch pkt.Format() {
	case rtcp.FormatNACK:
		nack, ok := rtcp.ParseNACK(pkt)
		if !ok {
			r.Counters.MalformedRTCP++
			return
		}
		l := p.leg(nack.MediaSSRC)
		if l == nil {
			r.Counters.IgnoredRTCP++
			return
		}
		for seq := range nack.Seqs {
			r.Counters.NACKsIn++
			if r.budget--; r.budget >= 0 {
				l.handleNACK(seq, now)
			}
		}
	case rtcp.FormatTWCC:
		r.Counters.FeedbackIn++
		f, ok := rtcp.ParseTWCC(pkt)
		if !ok {
			r.Counters.MalformedRTCP++
			return
		}
		if r.fates -= int(f.StatusCount) + fatesAlone; r.fates < 0 {
			r.Counters.IgnoredRTCP++
			return
		}
		p.onFeedback(f, now)
	case rtcp.FormatCCFB:
		r.Counters.FeedbackIn++
		f, ok := rtcp.ParseCCFB(pkt)
		if !ok {
			r.Counters.MalformedRTCP++
			return
		}
		p.onStreamFeedback(f, now)
	default:
		r.Counters.IgnoredRTCP++
	}
}

func (p *Peer) onPayloadFeedback(pkt rtcp.Packet, now mono.Time) {
	r := p.router
	switch pkt.Format() {
	case rtcp.FormatPLI:
		r.Counters.KeyRequestsIn++
		p.onKeyRequest(pkt.MediaSSRC(), now)
	case rtcp.FormatFIR:
		fir, ok := rtcp.ParseFIR(pkt)
		if !ok {
			r.Counters.MalformedRTCP++
			return
		}
		for ssrc := range fir.Entries {
			r.Counters.KeyRequestsIn++
			p.onKeyRequest(ssrc, now)
		}
	case rtcp.FormatREMB:
		if remb, ok := rtcp.ParseREMB(pkt); ok {
			r.Counters.ReceiverEstimates++
			p.ensureEstimator().REMB(bwe.Bitrate(remb.BitsPerSecond), now)
			r.hasFeedback = true
		} else {
			r.Counters.IgnoredRTCP++
		}
	default:
		r.Counters.IgnoredRTCP++
	}
}

// onKeyRequest asks for a key frame of the layer that the leg shows. Requests of many legs become one.
func (p *Peer) onKeyRequest(ssrc uint32, now mono.Time) {
	l := p.leg(ssrc)
	if l == nil || l.track == nil {
		return
	}
	if l.keyRequests++; l.awaitsScreenKey() {
		return
	}
	if at := l.rewriter.seq.layer; at != nil && l.rewriter.isForwarding(at) {
		at.requestKeyFrame(now)
		return
	}
	l.track.RequestKey(now)
}

// onExtendedReport notes the reference time of a receiver, to be answered with the next report. libwebrtc names one SSRC for all it
// receives; should another name many, the latest are answered.
func (p *Peer) onExtendedReport(pkt rtcp.Packet, now mono.Time) {
	t, ok := rtcp.ParseReferenceTime(pkt)
	if !ok {
		p.router.Counters.IgnoredRTCP++
		return
	}
	at := 0
	for i := range p.asked {
		if a := &p.asked[i]; a.at != 0 && a.ssrc == t.SSRC {
			at = i
			break
		}
		if p.asked[i].at < p.asked[at].at {
			at = i
		}
	}
	p.asked[at] = reference{ssrc: t.SSRC, middle: rtcp.NTPMiddle(t.NTP), at: max(p.sess.Arrived(), 1)}
}

// reference is a receiver's reference time (RFC 3611 §4.4) that waits for an answer; at 0: none does.
type reference struct {
	ssrc   uint32
	middle uint32
	at     mono.Time // when it came
}

// appendAnswers appends the answers to what receivers asked since the last report.
func (p *Peer) appendAnswers(b []byte, now mono.Time) []byte {
	var list [len(p.asked)]rtcp.DelaySinceRRTR
	n := 0
	for i := range p.asked {
		if a := &p.asked[i]; a.at != 0 {
			list[n] = rtcp.DelaySinceRRTR{SSRC: a.ssrc, Last: a.middle, Delay: now.Sub(a.at)}
			n++
			*a = reference{}
		}
	}
	return rtcp.AppendDelaysSinceRRTR(b, p.localSSRC, list[:n])
}

// onGoodbye takes layers for stopped at once: libwebrtc says goodbye to a simulcast layer that it pauses. Legs that show them go on
// with the best one left, from its key frame, which is asked for. The publication is its owner's to end.
func (p *Peer) onGoodbye(pkt rtcp.Packet, now mono.Time) {
	bye, ok := rtcp.ParseBYE(pkt)
	if !ok {
		p.router.Counters.MalformedRTCP++
		return
	}
	for ssrc := range bye.SSRCs {
		l := p.layer(ssrc)
		if l == nil {
			continue
		}
		l.stop(now)
		for _, m := range l.track.mirrors {
			m.stopped(l)
		}
	}
}

// stop takes the layer for one that is not received, until a newer packet comes.
func (l *Layer) stop(now mono.Time) {
	l.lastAt, l.keyWanted = 0, false
	for _, leg := range l.track.legs {
		if leg.rewriter.isForwarding(l) {
			l.track.RequestKey(now)
			return
		}
	}
}

// sendFeedback reports the arrival of the peer's packets.
func (p *Peer) sendFeedback() {
	r := p.router
	media := uint32(0)
	if len(p.in) > 0 {
		media = p.in[0].ssrc
	}
	for p.twcc.Pending() {
		r.scratch = p.twcc.Append(r.scratch[:0], p.localSSRC, media, maxRTCP)
		if len(r.scratch) > 0 && p.send(r.scratch) {
			r.Counters.FeedbackOut++
		}
	}
}

// sendReports sends a sender report for each leg in use, and reception reports for what the peer sends. Of what has been silent since
// the report before the last nothing is said (RFC 3550 §6.4). It returns whether there was something.
func (p *Peer) sendReports(now mono.Time) bool {
	if !p.ready() {
		return false
	}
	some := false
	r := p.router
	b := r.scratch[:0]
	for _, l := range p.legs {
		l.rewriter.seq.releaseEndedLayers()
		ntp, ts, ok := l.clockNow(now)
		if !ok || l.silence.goesOn(uint64(l.rewriter.packets)) {
			continue
		}
		if some = true; now < l.queue.lateUntil {
			ntp = 0 // no wallclock (RFC 3550 §6.4.1), or a browser would delay the paired speech to match the screen
		}
		l.srMid, l.srAt = rtcp.NTPMiddle(ntp), now
		b = rtcp.AppendSenderReport(b, rtcp.SenderReport{SSRC: l.rewriter.ssrc, NTP: ntp, RTPTime: ts, Packets: l.rewriter.packets, Octets: l.rewriter.octets}, nil)
		b = rtcp.AppendSDESCNAME(b, l.rewriter.ssrc, p.cname)
		r.Counters.ReportsOut++
		if len(b) > maxRTCP-maxReport {
			p.send(b)
			b = b[:0]
		}
	}
	var blocks [31]rtcp.ReportBlock
	n := 0
	for i := range p.in {
		if in := &p.in[i]; !in.repair && in.layer.bound && n < len(blocks) && !in.layer.silence.goesOn(in.layer.packets) {
			blocks[n] = in.layer.reception.Block(now)
			blocks[n].FractionLost = max(blocks[n].FractionLost, in.layer.track.listenerLoss.getFraction(now))
			n++
		}
	}
	if n > 0 {
		if len(b)+24*n > maxRTCP-maxReport {
			p.send(b)
			b = b[:0]
		}
		b = rtcp.AppendReceiverReport(b, p.localSSRC, blocks[:n])
		b = rtcp.AppendSDESCNAME(b, p.localSSRC, p.cname)
		r.Counters.ReportsOut++
	}
	if len(b) > 0 {
		p.send(p.appendAnswers(b, now))
	}
	r.scratch = b[:0]
	return some || n > 0
}

// silence tells whether a stream has been silent for two reports.
type silence struct {
	count   uint64 // packets at the last one
	reports uint8
}

// goesOn takes the packets of the stream so far.
func (s *silence) goesOn(count uint64) bool {
	if count != s.count {
		*s = silence{count: count}
	} else if s.reports < 2 {
		s.reports++
	}
	return s.reports == 2
}

// clockNow returns the NTP time and the leg's timestamp of this moment, by the publisher's last sender report: receivers align sound
// and picture of one publisher by it.
func (l *Leg) clockNow(now mono.Time) (ntp uint64, ts uint32, ok bool) {
	if l.rewriter.seq.layer == nil || !l.rewriter.isForwarding(l.rewriter.seq.layer) || l.rewriter.packets == 0 {
		return 0, 0, false
	}
	rc, c := &l.rewriter.seq.layer.reception, &l.rewriter.seq.layer.peer.clock
	if !rc.HasReport || !c.known {
		return 0, 0, false
	}
	gap := now.Sub(rc.SenderAt)
	ntp = rc.SenderNTP + c.offset + ntpOf(gap)
	ts = rc.SenderRTP + uint32(countTicks(gap, l.rewriter.clockRate)) + l.rewriter.seq.ts
	return ntp, ts, true
}

// Stats are a leg's figures, as its receiver reports them.
type Stats struct {
	Packets, Octets uint32
	Lost            int32 // negative when duplicates came
	FractionLost    uint8
	Jitter          uint32 // in units of the codec's clock
	RoundTrip       time.Duration
	Sends           layer.Target // the layers that are sent; layer.None: nothing is
}

// Stats returns the figures of the leg.
func (l *Leg) Stats() Stats {
	return Stats{
		Packets: l.rewriter.packets, Octets: l.rewriter.octets, Lost: l.lost, FractionLost: l.fractionLost, Jitter: l.jitter, RoundTrip: l.rtt, Sends: l.selection.Current(),
	}
}
