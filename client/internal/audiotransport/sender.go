package audiotransport

import (
	"math/rand/v2"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// reportInterval is the time between sender reports, in units of the RTP timestamp (RFC 3550 §6.2).
const reportInterval = 5 * 48000

// sender is the outgoing RTP stream.
type sender struct {
	ssrc    uint32
	levelID uint8
	index   uint64 // of the last SRTP packet
	origin  uint32 // of the timestamps
	report  rtcp.SenderReport
	buffer  []byte
}

// newSender starts in the lower half of the sequence numbers, so that losing the first packets cannot
// desynchronize the rollover counter (RFC 3711 §3.3.1).
func newSender() sender {
	return sender{index: rand.Uint64N(1 << 15), origin: rand.Uint32()}
}

func (s *sender) sendFrame(keys *srtp.Context, f audioport.OutgoingFrame, send func([]byte)) error {
	stream, err := keys.Stream(s.ssrc, s.index)
	if err != nil {
		return err
	}
	s.index++
	timestamp := s.origin + f.Timestamp
	header := rtp.AppendHeader(s.buffer[:0], f.Marker, opusPayloadType, uint16(s.index), timestamp, s.ssrc, s.levelID != 0)
	if s.levelID != 0 {
		if f.Voice {
			f.Level |= 0x80
		}
		extensions := rtp.BeginExtensions(header)
		extensions.Add(s.levelID, []byte{f.Level})
		header = extensions.End()
	}
	if s.buffer, err = keys.SealRTP(stream, s.index, header, f.Data); err != nil {
		return err
	}
	send(s.buffer)

	r := &s.report
	r.Packets++
	r.Octets += uint32(len(f.Data))
	if r.Packets > 1 && timestamp-r.RTPTime < reportInterval {
		return nil
	}
	r.SSRC, r.NTP, r.RTPTime = s.ssrc, rtcp.NTP(time.Now()), timestamp
	report := rtcp.AppendSenderReport(s.buffer[:0], *r, nil)
	if s.buffer, err = keys.SealRTCP(report[:0], report); err == nil {
		send(s.buffer)
	}
	return err
}
