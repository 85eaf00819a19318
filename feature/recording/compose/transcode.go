package compose

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strconv"
	"time"
)

const (
	opusFrameDuration = 20 * time.Millisecond
	opusBitrate       = 128_000 // constant, so that packets need no framing
	opusPacketBytes   = opusBitrate / 8 / int(time.Second/opusFrameDuration)

	ivfHeaderBytes      = 32
	ivfFrameHeaderBytes = 12
	maxVP8FrameBytes    = 8 << 20
)

// Transcoder converts one track of an FLV stream to what every browser plays: Opus, or VP8 of at most
// 1280×720 and about 30 frames per second with a key frame every two seconds. Encoders default to
// AAC, B-frames and long key frame intervals, none of which suits WebRTC. The colors become those of
// Rec. 601, VP8's only matrix (RFC 6386 §9.2). The size stays that of the first frame.
type Transcoder struct {
	// Input takes the FLV stream.
	Input io.WriteCloser

	decoder *decoder
	isVideo bool
	frames  int // read so far
}

// StartTranscoder starts a Transcoder, which the caller closes.
func (f *FFmpeg) StartTranscoder(ctx context.Context, isVideo bool) (*Transcoder, error) {
	input, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	output := []string{
		"-map", "0:a:0", "-af", "aresample=async=1", "-ar", "48000", "-ac", "2",
		"-c:a", "libopus", "-vbr", "off", "-b:a", strconv.Itoa(opusBitrate), "-frame_duration", "20", "-f", "data",
	}
	if isVideo {
		output = []string{
			"-map", "0:v:0", "-fps_mode", "passthrough", "-enc_time_base", "1:1000", "-vf",
			"select='isnan(prev_selected_t)+gte(t-prev_selected_t,0.025)'," +
				"scale='min(1280,iw)':'min(720,ih)':force_original_aspect_ratio=decrease:force_divisible_by=2:" +
				"out_color_matrix=bt601:out_range=tv,format=yuv420p",
			"-c:v", "libvpx", "-deadline", "realtime", "-cpu-used", "-8", "-lag-in-frames", "0", "-crf", "10", "-b:v", "1500k", "-bufsize", "1500k",
			"-force_key_frames", "expr:isnan(prev_forced_t)+gte(t,prev_forced_t+2)", "-f", "ivf",
		}
	}
	d, err := f.startDecoder(ctx, input, "flv", append(output, "-flush_packets", "1", "pipe:1")...)
	if err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return &Transcoder{Input: w, decoder: d, isVideo: isVideo}, nil
}

// ReadFrame returns the next frame and its time since the first one.
func (t *Transcoder) ReadFrame() (data []byte, at time.Duration, err error) {
	size, at := opusPacketBytes, time.Duration(t.frames)*opusFrameDuration
	if t.isVideo {
		header := make([]byte, ivfFrameHeaderBytes, ivfHeaderBytes+ivfFrameHeaderBytes)
		if t.frames == 0 {
			header = header[:cap(header)]
		}
		if _, err := io.ReadFull(t.decoder.data, header); err != nil {
			return nil, 0, err
		}
		header = header[len(header)-ivfFrameHeaderBytes:]
		size, at = int(binary.LittleEndian.Uint32(header)), time.Duration(binary.LittleEndian.Uint64(header[4:]))*time.Millisecond
	}
	if size > maxVP8FrameBytes {
		return nil, 0, errors.New("ffmpeg wrote an oversized frame")
	}
	t.frames++
	data = make([]byte, size)
	_, err = io.ReadFull(t.decoder.data, data)
	return data, at, err
}

// Close ends ffmpeg, and returns its last message as an error.
func (t *Transcoder) Close() error {
	t.decoder.cancel()
	return errors.Join(wait(t.decoder.cmd), t.decoder.timestamps.Close(), t.Input.Close())
}
