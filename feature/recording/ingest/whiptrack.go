package ingest

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const keyFrameRequestInterval = 500 * time.Millisecond

// forwardTrack publishes the frames of a WHIP track as they are, and returns why it has ended.
func forwardTrack(e *encoder, pc *webrtc.PeerConnection, remote *webrtc.TrackRemote, receiver *webrtc.RTPReceiver) error {
	_, name, _ := strings.Cut(strings.ToLower(remote.Codec().MimeType), "/")
	codec := rtp.ParseCodec(name)
	if codec == rtp.Unknown || codec == rtp.RED {
		return fmt.Errorf("the codec %s is not supported", name)
	}
	var (
		out         *track
		assembler   rtpframe.Assembler
		frames      []rtpframe.Frame
		sets        = parseParameterSets(remote.Codec().SDPFmtpLine)
		decodable   = codec == rtp.Opus
		requestedAt time.Time
	)
	for wanted := isBestLayer(remote.RID(), receiver); ; {
		packet, _, err := remote.ReadRTP()
		if err != nil {
			return errDisconnected
		} else if !wanted {
			continue
		}
		if out == nil && e.isAdmitted() {
			out, err = e.publish(name)
			if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.Conflict { // a second track of its kind
				wanted = false
				continue
			} else if err != nil {
				return err
			}
		}
		now := time.Now()
		frames = assembler.Add(assembler.Flush(frames[:0], now), rtpframe.Packet{
			Codec: codec, SequenceNumber: packet.SequenceNumber, Timestamp: packet.Timestamp, Marker: packet.Marker, Payload: packet.Payload, Arrived: now,
		})
		for _, f := range frames {
			if codec == rtp.H264 {
				f.Data = sets.complete(f.Data, f.KeyFrame)
			}
			if out == nil {
				continue
			}
			if decodable = codec == rtp.Opus || f.KeyFrame || decodable && !f.AfterLoss; decodable {
				if err := out.write(f.Data, f.Timestamp); err != nil {
					return err
				}
			}
		}
		if out != nil && now.Sub(requestedAt) > keyFrameRequestInterval && (takeKeyFrameRequest(out) || !decodable) {
			requestedAt = now
			_ = pc.WriteRTCP([]rtcp.Packet{&rtcp.PictureLossIndication{MediaSSRC: uint32(remote.SSRC())}}) // a failure also ends ReadRTP
		}
	}
}

func takeKeyFrameRequest(t *track) bool {
	select {
	case <-t.KeyFrames():
		return true
	default:
		return false
	}
}

// isBestLayer selects one simulcast layer: by a usual name, or else the first (RFC 8853 §5.2).
func isBestLayer(rid string, receiver *webrtc.RTPReceiver) bool {
	var rids []string
	for _, t := range receiver.Tracks() {
		rids = append(rids, t.RID())
	}
	for _, name := range []string{"f", "full", "h", "high"} {
		if slices.Contains(rids, name) {
			return rid == name
		}
	}
	return len(rids) == 0 || rid == rids[0]
}

// parameterSets are the latest SPS and PPS of an H.264 stream, in Annex B format. Some encoders send
// them once, before a host has admitted them, or only in the offer.
type parameterSets struct{ sps, pps []byte }

var startCode = []byte{0, 0, 0, 1}

// parseParameterSets reads sprop-parameter-sets (RFC 6184 §8.1).
func parseParameterSets(fmtp string) *parameterSets {
	sets := new(parameterSets)
	_, list, _ := strings.Cut(fmtp, "sprop-parameter-sets=")
	list, _, _ = strings.Cut(list, ";")
	for text := range strings.SplitSeq(list, ",") {
		if unit, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "=")); err == nil {
			sets.complete(unit, false)
		}
	}
	return sets
}

// complete remembers the parameter sets of an access unit, and adds them to a key frame that lacks one.
func (s *parameterSets) complete(accessUnit []byte, isKeyFrame bool) []byte {
	var sps, pps []byte
	for unit := range bytes.SplitSeq(accessUnit, startCode) {
		switch {
		case len(unit) == 0:
		case unit[0]&0x1f == 7:
			sps = slices.Concat(sps, startCode, unit)
			s.sps = sps
		case unit[0]&0x1f == 8:
			pps = slices.Concat(pps, startCode, unit)
			s.pps = pps
		}
	}
	if isKeyFrame && (sps == nil || pps == nil) {
		return slices.Concat(s.sps, s.pps, accessUnit)
	}
	return accessUnit
}
