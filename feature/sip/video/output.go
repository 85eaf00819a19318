package video

import (
	_ "embed"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	maxPayloadBytes = 1200
	// maxSingleNALBytes fits an Ethernet frame with IPv6 and SRTP.
	maxSingleNALBytes  = 1400
	vp8DescriptorBytes = 4
)

// A dark key frame that fits H.264 level 1. Each is the output of ffmpeg -f lavfi -i color=0x202020:s=176x100 -frames 1,
// with -c:v libvpx -f rawvideo, or with -c:v libx264 -profile baseline -level 1 -bsf:v filter_units=remove_types=6.
var (
	//go:embed blank.vp8
	blankVP8 []byte
	//go:embed blank.h264
	blankH264 []byte
)

// frameSender is the sending side of an rtpleg.Video.
type frameSender interface {
	Clock() uint32
	SendFrame(codec rtp.Codec, timestamp uint32, payloads [][]byte) bool
}

// progress describes the frames of an output's current source.
type progress struct {
	sentAt   time.Time // zero until a frame has been sent
	oversize int       // the macroblocks of the last key frame, if it was too large
}

// output joins the frames of changing sources into one stream. It is safe for concurrent use.
type output struct {
	sender         frameSender
	keyFrameWanted atomic.Bool

	mu         sync.Mutex
	terms      rtpleg.VideoTerms
	pictureID  uint16
	timeline   timeline
	continuous bool // the endpoint has got every frame since a key frame of the source
	progress   progress
}

func (o *output) applyTerms(terms rtpleg.VideoTerms) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.terms = terms
}

// resetSource makes the output wait for a key frame.
func (o *output) resetSource() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.continuous, o.progress = false, progress{}
}

func (o *output) readProgress() progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.progress
}

func (o *output) forwardFrame(f encodedFrame, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	format, ok := findFormat(o.terms, f.codec)
	if !ok || len(f.data) == 0 {
		return
	}
	if f.isKeyFrame() {
		o.keyFrameWanted.Store(false)
		if o.continuous, o.progress.oversize = true, 0; f.macroblocks > format.Macroblocks {
			o.continuous, o.progress.oversize = false, f.macroblocks
		}
	}
	if o.continuous = o.continuous && o.sendFrame(f, format); o.continuous {
		o.progress.sentAt = now
	} else if o.progress.oversize == 0 {
		o.keyFrameWanted.Store(true)
	}
}

// sendBlankFrame clears the endpoint's screen, unless the source has started.
func (o *output) sendBlankFrame() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.terms.Formats) == 0 || o.continuous {
		return
	}
	f := encodedFrame{codec: o.terms.Formats[0].Codec, data: blankVP8, timestamp: o.sender.Clock()}
	if f.codec == rtp.H264 {
		f.data = blankH264
	}
	o.sendFrame(f, o.terms.Formats[0])
}

func (o *output) sendFrame(f encodedFrame, format rtpleg.VideoFormat) bool {
	var payloads [][]byte
	if f.codec == rtp.VP8 {
		payloads = packetizeVP8(f.data, o.pictureID)
	} else {
		payloads = packetizeH264(f.data, format.SingleNAL)
	}
	sent := o.sender.SendFrame(f.codec, o.timeline.mapTimestamp(f.timestamp, o.sender.Clock()), payloads)
	if sent {
		o.pictureID++
	}
	return sent
}

// packetizeVP8 gives every packet a picture ID of 15 bits (RFC 7741 §4.2). Pion's payloader varies its
// length and omits the ID 0.
func packetizeVP8(data []byte, pictureID uint16) (payloads [][]byte) {
	const extended, start, hasPictureID, long = 0x80, 0x10, 0x80, 0x80
	descriptor := [vp8DescriptorBytes]byte{extended | start, hasPictureID, long | byte(pictureID>>8), byte(pictureID)}
	for part := range slices.Chunk(data, maxPayloadBytes-vp8DescriptorBytes) {
		payloads = append(payloads, slices.Concat(descriptor[:], part))
		descriptor[0] = extended
	}
	return payloads
}

// packetizeH264 makes no aggregation packets, which some decoders lack. Contrary to RFC 6184 §6.2, it
// fragments a unit that exceeds the MTU even in mode 0: browsers do not limit their slices, and endpoints
// such as pjsip and linphone truncate large datagrams.
func packetizeH264(data []byte, singleNAL bool) (payloads [][]byte) {
	for _, unit := range splitNALUnits(data) {
		if len(unit) <= maxPayloadBytes || singleNAL && len(unit) <= maxSingleNALBytes {
			payloads = append(payloads, unit)
		} else {
			payloads = append(payloads, new(codecs.H264Payloader).Payload(maxPayloadBytes, unit)...)
		}
	}
	return payloads
}
