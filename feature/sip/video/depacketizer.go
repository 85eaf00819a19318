package video

import (
	"time"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
)

const (
	// reorderTimeout is the wait for a missing packet that will not be retransmitted.
	reorderTimeout = 60 * time.Millisecond
	// maxBurstBytes is how far an endpoint may get ahead of rtpleg.MaxVideoBitrate, and so bounds a frame.
	maxBurstBytes = 1 << 20
)

var accessUnitDelimiter = []byte{0x09, 0xf0}

// depacketizer turns the packets of one of an endpoint's streams into decodable frames.
type depacketizer struct {
	codec     rtp.Codec
	stream    uint64
	assembler rtpframe.Assembler
	parser    frameParser
	decodable bool // nothing has been dropped since the last key frame
}

func (d *depacketizer) addPacket(p rtpleg.VideoPacket, now time.Time) []encodedFrame {
	if d.codec == rtp.H264 && len(p.Payload) > 0 {
		if d.parser.loadParameterSets(p.ParameterSets); !d.extractParameterSets(p.Payload) {
			// Only its marker counts. It may have a timestamp of its own, or a reserved type (RFC 6184 §5.4).
			if p.Payload = nil; p.Marker {
				p.Payload = accessUnitDelimiter
			}
		}
	}
	d.assembler.MarkerOptional = d.codec == rtp.H264
	if d.assembler.Timeout = reorderTimeout; p.Repairable {
		d.assembler.Timeout = 0
	}
	packet := rtpframe.Packet{Codec: p.Codec, SequenceNumber: p.Sequence, Timestamp: p.Timestamp, Marker: p.Marker, Payload: p.Payload, Arrived: now}
	return d.selectDecodable(d.assembler.Add(nil, packet))
}

// skipOverduePackets notices a loss while the endpoint sends nothing, as during a still presentation.
func (d *depacketizer) skipOverduePackets(now time.Time) []encodedFrame {
	return d.selectDecodable(d.assembler.Flush(nil, now))
}

func (d *depacketizer) selectDecodable(assembled []rtpframe.Frame) (frames []encodedFrame) {
	for _, in := range assembled {
		f := d.parser.parseFrame(d.codec, in.Data, in.Timestamp)
		if d.decodable = f.isKeyFrame() || d.decodable && !in.AfterLoss; d.decodable && len(f.data) > 0 {
			frames = append(frames, f)
		}
	}
	d.decodable = d.decodable && !d.assembler.Lost()
	return frames
}

// extractParameterSets reports whether the payload also has a slice or a fragment.
func (d *depacketizer) extractParameterSets(payload []byte) bool {
	coded := isFragment(payload)
	reader := rtp.NewH264Reader(payload)
	for u, ok := reader.Next(); ok; u, ok = reader.Next() {
		d.parser.storeParameterSet(u)
		coded = coded || u.Type == rtp.H264Slice || u.Type == rtp.H264IDR
	}
	return coded
}

// isFragment reports whether an H.264 payload is an FU-A (RFC 6184 §5.8).
func isFragment(payload []byte) bool { return len(payload) > 0 && payload[0]&0x1f == 28 }
