package e2ee

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The media of the meeting scenario of `sotto bench sfu`.
const (
	meetingBitrate  = 1_000_000
	framesPerSecond = 30
	videoInterval   = time.Second / framesPerSecond
	audioInterval   = 20 * time.Millisecond
	audioFrameSize  = 90
	opusPayloadType = 111
)

var (
	microphone = client.Publication{Source: wire.Microphone}
	camera     = client.Publication{Source: wire.Camera}
)

// frameHeaders holds the start of a key frame and of a delta frame, as far as packetizers, the
// frame encryption and the SFU parse them.
var frameHeaders = map[string]struct{ key, delta string }{
	"opus": {"\x78", "\x78"},
	"vp8":  {"\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00", "\x11\x02\x00"},
	"vp9":  {"\x82\x49\x83\x42\x00\x13\xf0\x0b\x36", "\x86\x00\x40\x92"},
	"h264": {"\x00\x00\x00\x01\x67\x42\xe0\x1f\x8d\x00\x00\x00\x01\x68\xce\x3c\x80\x00\x00\x00\x01\x65\xb8\x04", "\x00\x00\x00\x01\x41\xe0\x04"},
	"av1":  {"\x0a\x03\x00\x00\x00\x30\x10", "\x30\x30"}, // the OBU_FRAME has no size field
}

// buildFrame returns a frame of the given size.
func buildFrame(codec string, key bool, size int) []byte {
	data := bytes.Repeat([]byte{0xaa}, size)
	if key {
		copy(data, frameHeaders[codec].key)
	} else {
		copy(data, frameHeaders[codec].delta)
	}
	return data
}

// readFrameNumber returns the number of a frame from sendVideo.
func readFrameNumber(data []byte) int64 { return int64(binary.BigEndian.Uint64(data[len(data)-8:])) }

// sendFrames writes the frames that build returns until the meeting ends. The first one is a key
// frame, as is the one after each request.
func (m *meeting) sendFrames(track *client.LocalTrack, interval time.Duration, build func(key bool) []byte) error {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for key := true; ; {
		select {
		case <-m.ctx.Done():
			return nil
		case <-track.KeyFrames():
			key = true
		case <-ticker.C:
			if m.paused.Load() {
				continue
			}
			if err := track.WriteFrame(build(key), interval); err != nil {
				return err
			}
			key = false
		}
	}
}

func (m *meeting) sendAudio(track *client.LocalTrack) error {
	return m.sendFrames(track, audioInterval, func(bool) []byte { return buildFrame("opus", false, audioFrameSize) })
}

// sendVideo sends VP8 frames that end with consecutive numbers.
func (m *meeting) sendVideo(track *client.LocalTrack, bitrate int) error {
	var number uint64
	return m.sendFrames(track, videoInterval, func(key bool) []byte {
		number++
		return binary.BigEndian.AppendUint64(buildFrame("vp8", key, bitrate/8/framesPerSecond-8), number)
	})
}
