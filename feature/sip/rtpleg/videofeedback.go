package rtpleg

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

const (
	videoReportInterval = time.Second
	// audioLag is how much longer audio typically takes through the gateway, in units of the video's clock:
	// 60 ms of jitter buffer and mixing.
	audioLag = 60 * VideoClockRate / 1000

	typeLegacyFIR            = 192  // RFC 2032 §5.2.1
	formatTMMBR, formatTMMBN = 3, 4 // RFC 5104 §4.2
)

// RequestKeyFrame sends FIR and PLI, as negotiated. It reports false if it could send neither.
func (v *Video) RequestKeyFrame() bool {
	v.ports.mu.Lock()
	defer v.ports.mu.Unlock()
	var request []byte
	if slices.Contains(v.feedback, feedbackFIR) {
		v.firNumber++
		request = rtcp.AppendFIR(request, v.out.ssrc, v.reception.SSRC, v.firNumber)
	}
	if slices.Contains(v.feedback, feedbackPLI) {
		request = rtcp.AppendPLI(request, v.out.ssrc, v.reception.SSRC)
	}
	return request != nil && v.reception.Started && v.sendCompound(nil, request)
}

func (v *Video) sendDueFeedback(now time.Time) {
	if v.terms.Receive && slices.Contains(v.feedback, feedbackNACK) && v.nacks.Next() <= mono.Time(now.UnixNano()) {
		if missing := v.nacks.Missing(mono.Time(now.UnixNano()), v.ports.reporter.roundTrip, make([]uint16, 0, 128)); len(missing) > 0 {
			v.sendCompound(nil, rtcp.AppendNACK(nil, v.out.ssrc, v.reception.SSRC, missing))
		}
	}
	if now.Sub(v.reportAt) < videoReportInterval {
		return
	}
	var blocks []rtcp.ReportBlock
	if v.reportAt = now; v.reception.Started {
		blocks = append(blocks, v.reception.Block(mono.Time(now.UnixNano())))
	}
	v.sendCompound(blocks, nil)
}

// sendCompound sends a report, the CNAME and feedback (RFC 4585 §3.1).
func (v *Video) sendCompound(blocks []rtcp.ReportBlock, feedback []byte) bool {
	p := v.ports
	a, c, s := p.negotiator.current, &p.rtcp, &p.sender
	if a.rtcpMux {
		c = &p.rtp
	}
	if !c.canSend() || a.rtp.Addr().IsUnspecified() {
		return false
	}
	report := rtcp.AppendReceiverReport(nil, s.ssrc, blocks)
	if s.packets > 0 && v.terms.Send {
		report = rtcp.AppendSenderReport(nil, rtcp.SenderReport{
			SSRC: s.ssrc, NTP: rtcp.NTP(time.Now()), RTPTime: s.timestamp + v.Clock() - audioLag, Packets: s.packets, Octets: s.octets,
		}, blocks)
	}
	return c.sendPacket(append(rtcp.AppendSDESCNAME(report, s.ssrc, p.reporter.cname), feedback...), true)
}

// handleFeedback reports whether a compound packet is valid. A request for a key frame may name any SSRC,
// since a peer that has received nothing does not know the right one.
func (v *Video) handleFeedback(compound []byte, arrivedNs int64) bool {
	r := &v.ports.reporter
	if r.remoteFraction = -1; !r.handleReport(compound, v.out.ssrc, arrivedNs) {
		return false
	}
	if r.remoteFraction >= 0 {
		v.out.estimate.addReport(float64(r.remoteFraction)/256, arrivedNs, v.terms.Bitrate)
	}
	for it := rtcp.NewIterator(compound); it.Next(); {
		packet := it.Packet
		_, isPLI := rtcp.ParsePLI(packet)
		if _, isFIR := rtcp.ParseFIR(packet); isPLI || isFIR || packet.Type() == typeLegacyFIR {
			notify(v.keyRequests)
		} else if report, ok := rtcp.ParseSenderReport(packet); ok && report.SSRC == v.reception.SSRC {
			v.reception.SenderReport(report.NTP, report.RTPTime, mono.Time(arrivedNs))
		} else if nack, ok := rtcp.ParseNACK(packet); ok {
			for sequence := range nack.Seqs {
				v.retransmitPacket(sequence)
			}
		} else if packet.Type() == rtcp.TypeTransportFeedback && packet.Format() == formatTMMBR {
			v.handleBitrateRequest(packet.Body())
		}
	}
	return true
}

// lossEstimate derives a bit rate from the peer's loss reports. It weights them by time: those that come
// with NACKs cover a few packets each, while regular ones may be five seconds apart.
type lossEstimate struct {
	bitrate              int
	reportedNs           int64
	seconds, lostSeconds float64 // since the last adjustment
}

func (e *lossEstimate) addReport(fractionLost float64, arrivedNs int64, limit int) {
	const minSeconds, maxSeconds, highLoss, lowLoss, growthPerSecond = 1, 5, 0.1, 0.05, 1.1
	elapsed := min(max(0, time.Duration(arrivedNs-e.reportedNs).Seconds()), maxSeconds)
	e.reportedNs, e.seconds, e.lostSeconds = arrivedNs, e.seconds+elapsed, e.lostSeconds+elapsed*fractionLost
	switch {
	case e.seconds < minSeconds:
		return
	case e.lostSeconds > highLoss*e.seconds:
		e.bitrate = max(minVideoBitrate, e.bitrate*2/3)
	case e.lostSeconds < lowLoss*e.seconds:
		e.bitrate = min(limit, int(float64(e.bitrate)*math.Pow(growthPerSecond, e.seconds)))
	}
	e.seconds, e.lostSeconds = 0, 0
}

// handleBitrateRequest applies and acknowledges the first entry of a TMMBR (RFC 5104 §4.2.1.1).
func (v *Video) handleBitrateRequest(body []byte) {
	if len(body) < 16 {
		return
	}
	owner, limit := body[:4], body[12:16]
	fields := binary.BigEndian.Uint32(limit)
	v.out.requested = int(min(MaxVideoBitrate, math.Ldexp(float64(fields>>9&0x1ffff), int(fields>>26))))
	header := binary.BigEndian.AppendUint32([]byte{0x80 | formatTMMBN, byte(rtcp.TypeTransportFeedback), 0, 4}, v.out.ssrc)
	v.sendCompound(nil, slices.Concat(header, make([]byte, 4), owner, limit))
}
