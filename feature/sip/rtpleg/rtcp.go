package rtpleg

import (
	"crypto/rand"
	mathrand "math/rand/v2"
	"time"

	"github.com/pion/rtcp"
)

const (
	reportIntervalTicks = 5 * ticksPerSecond
	// ntpEpochOffset is the number of seconds from 1900 to 1970.
	ntpEpochOffset = 2208988800
	// maxRoundTrip is the longest plausible round-trip time.
	maxRoundTrip = 10 * time.Second
)

// reporter is the RTCP state of a leg (RFC 3550 §6).
type reporter struct {
	cname        string
	dueAt        tick
	reportedSent int64 // sender.total at the last report

	// The peer's last sender report: its SSRC, the middle of its NTP time, and its arrival.
	peerSSRC, peerNTP uint32
	peerReportNs      int64

	roundTrip      time.Duration
	remoteLost     int64
	remoteFraction int // lost since the peer's previous report, in 1/256
}

// isReportDue randomizes the interval (RFC 3550 §6.2).
func (r *reporter) isReportDue(now tick) bool {
	if r.dueAt == 0 {
		r.dueAt = now + reportIntervalTicks/4 + mathrand.N(reportIntervalTicks/2)
	}
	if now < r.dueAt {
		return false
	}
	r.dueAt = now + reportIntervalTicks/2 + mathrand.N(reportIntervalTicks)
	return true
}

// handleReport reports whether a compound packet is valid. It skips packet types that it does not use.
func (r *reporter) handleReport(compound []byte, ownSSRC uint32, arrivedNs int64) bool {
	for len(compound) > 0 {
		var h rtcp.Header
		if h.Unmarshal(compound) != nil || 4*(int(h.Length)+1) > len(compound) {
			return false
		}
		packet := compound[:4*(int(h.Length)+1)]
		compound = compound[len(packet):]
		switch h.Type {
		case rtcp.TypeSenderReport:
			var report rtcp.SenderReport
			if report.Unmarshal(packet) != nil {
				return false
			}
			r.peerSSRC, r.peerNTP, r.peerReportNs = report.SSRC, uint32(report.NTPTime>>16), arrivedNs
			r.handleBlocks(report.Reports, ownSSRC, arrivedNs)
		case rtcp.TypeReceiverReport:
			var report rtcp.ReceiverReport
			if report.Unmarshal(packet) != nil {
				return false
			}
			r.handleBlocks(report.Reports, ownSSRC, arrivedNs)
		}
	}
	return true
}

func (r *reporter) handleBlocks(blocks []rtcp.ReceptionReport, ownSSRC uint32, arrivedNs int64) {
	for _, b := range blocks {
		if b.SSRC != ownSSRC {
			continue
		}
		r.remoteLost = int64(max(0, int32(b.TotalLost<<8)>>8)) // a signed 24-bit field
		r.remoteFraction = int(b.FractionLost)
		units := uint32(convertToNTP(arrivedNs)>>16) - b.LastSenderReport - b.Delay
		if roundTrip := time.Duration(units) * time.Second >> 16; b.LastSenderReport != 0 && roundTrip < maxRoundTrip {
			r.roundTrip = roundTrip
		}
	}
}

// buildReport returns a sender or receiver report and the CNAME.
func (r *reporter) buildReport(s *sender, in *receiver, nowNs int64) []rtcp.Packet {
	var blocks []rtcp.ReceptionReport
	if stream := &in.stream; stream.started {
		b := rtcp.ReceptionReport{
			SSRC: stream.ssrc, FractionLost: stream.takeFractionLost(), TotalLost: uint32(min(stream.countLost(), 1<<23-1)),
			LastSequenceNumber: uint32(stream.highest), Jitter: uint32(stream.jitter * time.Duration(in.format.clockRate) / time.Second),
		}
		if r.peerReportNs != 0 && r.peerSSRC == stream.ssrc {
			b.LastSenderReport, b.Delay = r.peerNTP, uint32((convertToNTP(nowNs)-convertToNTP(r.peerReportNs))>>16)
		}
		blocks = append(blocks, b)
	}
	var report rtcp.Packet = &rtcp.ReceiverReport{SSRC: s.ssrc, Reports: blocks}
	if s.total != r.reportedSent {
		r.reportedSent = s.total
		report = &rtcp.SenderReport{
			SSRC: s.ssrc, NTPTime: convertToNTP(nowNs), RTPTime: s.timestamp, PacketCount: s.packets, OctetCount: s.octets, Reports: blocks,
		}
	}
	if r.cname == "" {
		r.cname = rand.Text() // RFC 7022 §4.2
	}
	return []rtcp.Packet{report, rtcp.NewCNAMESourceDescription(s.ssrc, r.cname)}
}

func convertToNTP(unixNs int64) uint64 {
	return uint64(unixNs/1e9+ntpEpochOffset)<<32 | uint64(unixNs%1e9)<<32/1e9
}

// sendReport sends a compound RTCP packet, which ends with BYE if the leg is closing.
func (l *Leg) sendReport(closing bool) {
	a, c := l.negotiator.current, &l.rtcp
	if a.rtcpMux {
		c = &l.rtp
	}
	if !c.canSend() || a.rtp.Addr().IsUnspecified() {
		return
	}
	packets := l.reporter.buildReport(&l.sender, &l.receiver, time.Now().UnixNano())
	if closing {
		packets = append(packets, &rtcp.Goodbye{Sources: []uint32{l.sender.ssrc}})
	}
	if compound, err := rtcp.Marshal(packets); err == nil {
		c.sendPacket(compound, true)
	}
}
